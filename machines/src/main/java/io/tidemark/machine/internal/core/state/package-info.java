/**
 * Computes the states of a partition's state machines from their events and snapshots, passivates
 * states when memory is short, and loads them from the log again. Start with {@code MachineStore}.
 * If a replica's release cannot read a state or a command, {@code LeadershipHandoff} leaves the
 * leadership to a replica that can.
 */
package io.tidemark.machine.internal.core.state;
