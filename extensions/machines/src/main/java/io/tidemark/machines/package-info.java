/**
 * Replicated state machines: event-sourced objects, such as accounts or orders, whose state is kept
 * up to date on several nodes, so that another node can take over quickly after a crash.
 *
 * <p>A {@link MachineType} describes one kind of state machine with an empty state and handlers.
 * Start it on every node with {@link Machines#init(MachineType)}, which returns a {@link
 * MachineSet}. The set provides a {@link MachineRef} for each ID, through which you send a {@link
 * Command} to change the state or a {@link Query} to read it.
 *
 * <p>The events of a type are stored in one topic, and each ID belongs to one of its partitions.
 * The partition's leader runs the command handler, which returns an {@link Effect}. The effect's
 * events, timers and reply are committed atomically, and every replica applies the events.
 *
 * <p>{@link SchemaChange} declares how stored classes evolve, and {@link ParkedWork} shows timers
 * that keep failing. All types are marked {@code @ApiMayChange}, because their design is young. A
 * program that follows the guides keeps working nevertheless.
 */
@NullMarked
package io.tidemark.machines;

import org.jspecify.annotations.NullMarked;
