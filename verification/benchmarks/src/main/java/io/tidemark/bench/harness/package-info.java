/**
 * What all cluster benchmarks share: starting local nodes, repeating a run, measuring throughput,
 * latency and resource usage, and printing the report. Start with {@code BenchCluster} and {@code
 * BenchmarkRunner}.
 */
package io.tidemark.bench.harness;
