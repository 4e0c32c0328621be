/**
 * Apache Kafka as a contestant of the cluster benchmark. The load and the measurement are in the
 * project {@code workload}. Start with {@code KafkaPeer}.
 */
package io.tidemark.benchmark.kafka;
