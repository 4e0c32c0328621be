/**
 * The entry point of {@code bin/tidemark bench}, which measures a cluster of local processes.
 * {@code BenchCommand} lists the subcommands, which are in the subpackages together with their
 * workloads. The benchmark of the journal is in {@code io.tidemark.benchmark}.
 */
package io.tidemark.bench;
