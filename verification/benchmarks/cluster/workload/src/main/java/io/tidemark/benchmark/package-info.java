/**
 * Compares Tidemark with Kafka, SOFAJRaft and etcd. The code calls each compared system a
 * contestant.
 *
 * <p>Start with {@code ClusterBenchmark}, which launches a child process for each contestant and
 * collects the results. For Tidemark, the child is {@code bin/tidemark bench}. Each other system
 * has a Maven module that implements {@code Peer} and runs {@code ContestantMain}, which generates
 * the load with {@code Load} or {@code BacklogRun}. {@code Table} and {@code Charts} present the
 * results.
 */
package io.tidemark.benchmark;
