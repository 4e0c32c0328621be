/**
 * Benchmarks of a cluster at or above its capacity. {@code OverloadCommand} measures what callers
 * get when they send more requests than the cluster can handle. {@code BusyClusterCommand} checks
 * that a busy node is not mistaken for a degraded one.
 */
package io.tidemark.bench.overload;
