/**
 * Benchmarks of topics: throughput, latency, reads, transactions, compaction, backups, and the cost
 * of many or idle partitions. Start with {@code ThroughputCommand}.
 */
package io.tidemark.bench.topics;
