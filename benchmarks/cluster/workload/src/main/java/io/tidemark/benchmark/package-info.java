/**
 * The load and the measurement that compare Tidemark with other replicated logs. Each of the others
 * has a project of its own, which implements {@code Peer}. Start with {@code ClusterBenchmark}.
 */
package io.tidemark.benchmark;
