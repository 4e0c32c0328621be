/**
 * Remembers the reply to each command that has an idempotency key, so that a repeated command gets
 * the same reply and does not run again. The replies stay in the log, and only a compact index is
 * in memory. Start with {@code IdempotencyKeys}.
 */
package io.tidemark.machines.internal.core.idempotency;
