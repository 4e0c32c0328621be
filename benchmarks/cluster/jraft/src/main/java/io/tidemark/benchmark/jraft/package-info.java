/**
 * SOFAJRaft as a contestant of the cluster benchmark. The load and the measurement are in the
 * project {@code workload}. Start with {@code JRaftPeer}.
 */
package io.tidemark.benchmark.jraft;
