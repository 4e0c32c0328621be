/**
 * Sends commands and queries to state machines and the replicated journal. It runs {@code
 * SessionCore}, which batches and retries them, in an actor, and limits the memory of waiting
 * requests and replies. Start with {@code SessionClient}.
 */
package io.tidemark.client.internal.session;
