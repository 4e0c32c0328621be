/**
 * Sends commands and reads to the replicated state of a topic, such as state machines. It runs
 * {@code SessionCore} in an actor, and limits the memory of waiting requests and replies. Start
 * with {@code SessionClient}.
 */
package io.tidemark.client.internal.session;
