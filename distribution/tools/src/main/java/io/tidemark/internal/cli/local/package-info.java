/**
 * Runs a cluster of {@code tidemark node} processes on this host and checks its replicas, for the
 * demo, the benchmarks and the system tests. Start with {@code ProcessCluster}.
 */
package io.tidemark.internal.cli.local;
