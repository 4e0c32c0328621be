/**
 * The requests, replies, log record formats and settings that all parts of the state machine
 * runtime share. Start with {@code MachineLogic}, through which the runtime calls the application's
 * handlers, and {@code MachineRecords}, which defines how events and snapshots are stored.
 */
package io.tidemark.machine.internal.core.model;
