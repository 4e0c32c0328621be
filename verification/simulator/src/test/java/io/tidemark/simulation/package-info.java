/**
 * Simulates a whole Tidemark cluster on one thread in virtual time, to find bugs that need a rare
 * combination of faults. One random seed determines a run, so every failure can be replayed. Start
 * with {@code Simulation.run}, and see {@code docs/internals/verification.md#the-simulator} for the
 * commands.
 *
 * <p>Tidemark makes its decisions in cores, which are classes without I/O, clocks or threads. The
 * {@code Simulated*} classes replace the actors and the hardware around those cores. A {@code
 * SimulatedNode} owns a clock and its {@code SimulatedLog}s. While it is up, it runs a {@code
 * SimulatedQuorumMember} and a {@code SimulatedBroker}, which hosts the {@code SimulatedReplica}s.
 *
 * <p>Each {@code Workload} tests one feature, usually by starting {@code *Client} classes.
 * Meanwhile, {@code FaultScheduler} injects the planned faults through {@code FaultInjector} and
 * the more specialized {@code *Fault} and {@code *Faults} classes.
 *
 * <p>{@code LogOracle} remembers what was committed, and the {@code *History} classes derive the
 * expected application state from it. The {@code *Checker} classes compare nodes and responses with
 * these references. {@code ClusterInvariant} names the rules that they check.
 *
 * <p>In this code, a simulation is "healed" once fault injection has ended, and "at rest" once the
 * cluster has recovered. A "salt" is the random generator of a single fault. To keep runs
 * reproducible, take all randomness from {@code SeededRandom} and all time from the simulation.
 */
package io.tidemark.simulation;
