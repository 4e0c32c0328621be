/**
 * Runs an application's state machines in a deterministic, single-threaded simulation, for {@code
 * MachineTestKit} and {@code MachineSimulation}.
 *
 * <p>The state machine runtime is the production code. Everything below it is a simple in-memory
 * model: {@code ModelCluster} provides the network and the faults, {@code ModelPartition}
 * replication, and {@code ModelLog} storage. {@code VirtualTime} schedules all work from one random
 * seed, so a failure can be reproduced. Meanwhile, {@code HandlerChecks} verifies that the
 * application's handlers are deterministic and do not mutate their state.
 *
 * <p>There are two entry points. {@code MachineSimulationRunner} sends random commands to a single
 * state machine. {@code ModelApplication} runs a test's own scenario with several state machine
 * types and their timers.
 */
package io.tidemark.testkit.internal.simulation;
