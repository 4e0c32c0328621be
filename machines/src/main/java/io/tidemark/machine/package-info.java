/**
 * Replicated state machines. Describe a type with {@link io.tidemark.machine.MachineType}, start it
 * with {@link io.tidemark.machine.Machines}, and call a machine through its {@link
 * io.tidemark.machine.MachineRef}.
 */
@NullMarked
package io.tidemark.machine;

import org.jspecify.annotations.NullMarked;
