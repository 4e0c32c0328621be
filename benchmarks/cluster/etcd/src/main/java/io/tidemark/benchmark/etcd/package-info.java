/**
 * etcd as a contestant of the cluster benchmark. The load and the measurement are in the project
 * {@code workload}. Start with {@code EtcdPeer}.
 */
package io.tidemark.benchmark.etcd;
