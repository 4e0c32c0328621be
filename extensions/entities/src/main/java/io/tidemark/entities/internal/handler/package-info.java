/**
 * Runs the application's event handler for an outbox. An event whose handler fails blocks only its
 * own partition, and is shown to operators, who can skip it. Start at {@code EventHandlerRunner}.
 */
package io.tidemark.entities.internal.handler;
