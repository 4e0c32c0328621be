/**
 * The replicated journal as its users see it: events, snapshots and states as bytes in streams. The
 * module {@code entities} makes Akka's plugins of it. Start with {@code Streams} and {@code
 * EventStore}.
 */
package io.tidemark.client.journal;
