/**
 * Benchmarks and correctness checks for replicated state machines. {@code MachinesBenchCommand}
 * measures commands and queries with {@code MachineRequestLoad}, while {@code LinearizabilityLoad}
 * checks the replicated map and the locks. The chaos test uses that load generator, too.
 *
 * <p>The classes whose names end in {@code Extension} run inside the nodes, and define the state
 * machines.
 */
package io.tidemark.bench.machines;
