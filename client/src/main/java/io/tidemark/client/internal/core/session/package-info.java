/**
 * The pure core of a client of replicated state, such as state machines. It numbers commands within
 * a session so that a retry is not applied twice, batches commands and reads, and rejects them
 * under overload. Start with {@code SessionCore}.
 */
package io.tidemark.client.internal.core.session;
