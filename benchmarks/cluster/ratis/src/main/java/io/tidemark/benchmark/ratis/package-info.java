/**
 * Apache Ratis as a contestant of the cluster benchmark. The load and the measurement are in the
 * project {@code workload}. Start with {@code RatisPeer}.
 */
package io.tidemark.benchmark.ratis;
