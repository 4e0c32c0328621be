/**
 * Runs the state machines of one type in one partition, as a {@code ReplicatedState}. This package
 * and its subpackages use no actors, clocks or I/O, so the simulator can run them
 * deterministically. Start with {@code MachineHost}, and then read {@code CommandExecutor}. The
 * rules are M10 and M12 to M17 in docs/internals/protocol.md.
 */
package io.tidemark.machine.internal.core;
