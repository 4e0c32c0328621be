/**
 * Connects the Raft library SOFAJRaft to {@code verification/benchmarks/run cluster}, which
 * compares it with Tidemark. Because JRaft is only a library, this package contains the server
 * ({@code JRaftNode}) and the client that an application would have to write. One Raft group takes
 * the place of each Tidemark partition.
 *
 * <p>{@code MachineClient} sends commands and queries to {@code MachineService}. The load generator
 * and the measurements are in the Maven module {@code workload}.
 */
package io.tidemark.benchmark.jraft;
