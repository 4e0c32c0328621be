/**
 * The requests, replies, log record formats and settings that all parts of the state machine
 * runtime share. Start with {@code MachineLogic}, through which the runtime calls the application's
 * handlers, and {@code MachineRecords}, which defines how events and snapshots are stored.
 *
 * <p>{@code MachineCall} and {@code MachineReply} travel between clients and replicas. {@code
 * TimerRecord} stores a timer in the log. All of them carry the application's values as opaque
 * {@code Payload}s.
 */
package io.tidemark.machines.internal.core.model;
