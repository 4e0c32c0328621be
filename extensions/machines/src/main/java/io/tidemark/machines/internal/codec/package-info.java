/**
 * Serializes the commands, events, replies and states of state machines, as JSON or with a
 * serializer that is bound in Akka. Replicas must compute identical states, so a value that would
 * not be read back exactly is rejected when it is written. Start with {@code ValueCodec}.
 */
package io.tidemark.machines.internal.codec;
