/**
 * Connects Apache Kafka to {@code verification/benchmarks/run cluster}, which compares it with
 * Tidemark's topics. The load generator and the measurements are in the Maven module {@code
 * workload}. Start with {@code KafkaPeer}.
 */
package io.tidemark.benchmark.kafka;
