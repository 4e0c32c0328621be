/**
 * The machines of one type in one partition, as a {@code ReplicatedState}. Start with {@code
 * MachineHost}. The rules are M10 and M12 to M17 in docs/internals/protocol.md.
 */
package io.tidemark.machine.core;
