/**
 * Connects etcd to {@code verification/benchmarks/run cluster}, which compares it with Tidemark's
 * replicated map. The load generator and the measurements are in the Maven module {@code workload}.
 * Start with {@code EtcdPeer}.
 */
package io.tidemark.benchmark.etcd;
