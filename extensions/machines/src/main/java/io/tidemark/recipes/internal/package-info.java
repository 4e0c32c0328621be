/**
 * The state machines behind locks and replicated maps, and other parts of the ready-made
 * coordination tools that applications do not use directly. Start with {@code LockMachine}, which
 * queues the requests for one lock, and {@code LockClaim}, which tracks one caller's lease on that
 * lock.
 */
package io.tidemark.recipes.internal;
