/**
 * The commands of {@code bin/tidemark bench}, which measure and attack a cluster of local
 * processes. Measurements within one JVM are in {@code benchmark}. Start with {@code BenchCommand}
 * and {@code BenchCluster}.
 */
package io.tidemark.bench;
