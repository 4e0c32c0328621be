/**
 * Benchmarks of Akka Persistence journals. {@code StorageBenchmark} measures a node's local file
 * journal against in-memory journals and the raw disk. {@code EntityBenchmark} measures entities on
 * the replicated journal or on PostgreSQL. The subcommands of {@code bin/tidemark bench} are in
 * {@code io.tidemark.bench}.
 */
package io.tidemark.benchmark;
