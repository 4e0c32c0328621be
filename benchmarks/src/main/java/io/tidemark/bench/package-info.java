/**
 * The commands of {@code bin/tidemark bench}, which measure and attack a cluster of local
 * processes. Measurements within one JVM are in {@code benchmark}. Start with {@code BenchCommand}
 * and {@code Benchmark}.
 */
package io.tidemark.bench;
