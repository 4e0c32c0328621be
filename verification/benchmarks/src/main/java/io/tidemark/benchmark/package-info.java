/**
 * Contains {@code EntityBenchmark}, which measures entities on the replicated journal or on
 * PostgreSQL. The subcommands of {@code bin/tidemark bench} are in {@code io.tidemark.bench}.
 */
package io.tidemark.benchmark;
