/**
 * Runs the state machines of one type on one replica of a partition. It implements {@code
 * ReplicatedState}, the interface for state that every replica derives from the partition's log.
 * This package and its subpackages use no actors, clocks or I/O of their own, so the simulator can
 * run them deterministically.
 *
 * <p>Start with {@code MachineHost}, which receives all requests and committed records. On the
 * leader, it passes commands to {@code CommandExecutor}, which runs the handlers and appends their
 * effects. {@code TimerRunner} feeds timers into the same path, and {@code MachineInspector} shows
 * states to operators.
 *
 * <p>The subpackages {@code state}, {@code timers}, {@code idempotency} and {@code lists} each
 * maintain one kind of data that is derived from the log. {@code model} holds the shared formats.
 *
 * <p>A <em>step</em> is one run of a command with its effects, and a <em>group</em> is a sequence
 * of records that commit atomically. A <em>parked</em> timer has failed and is kept for a retry. A
 * method that needs data from the log usually starts the read and returns null, and is called again
 * later. References such as M14 name rules in modules.md in docs/internals.
 */
package io.tidemark.machines.internal.core;
