/**
 * Computes the states of a partition's state machines from their events and snapshots, passivates
 * states when memory is short, and loads them from the log again. Start with {@code MachineStore}.
 * If a replica's release cannot read a state or a command, {@code LeadershipHandoff} leaves the
 * leadership to a replica that can.
 *
 * <p>{@code MachineStore} holds committed states, as {@code MachineInstance}s in a {@code
 * MachineCache}, and reloads them with {@code MachineLoader}. On the leader, {@code MachineWriter}
 * appends events and snapshots and holds the uncommitted states. A state that cannot be computed
 * makes only its own state machine unavailable, which {@code MachineProblems} reports.
 */
package io.tidemark.machines.internal.core.state;
