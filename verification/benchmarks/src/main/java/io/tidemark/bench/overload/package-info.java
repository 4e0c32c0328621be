/**
 * A benchmark of a cluster above its capacity. {@code OverloadCommand} measures what callers get
 * when they send more requests than the cluster can handle.
 */
package io.tidemark.bench.overload;
