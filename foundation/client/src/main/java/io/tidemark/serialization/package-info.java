/**
 * Converts record keys and values to bytes and back, because brokers store only bytes.
 *
 * <p>A producer needs a {@link Serializer} for its keys and another for its values, and a consumer
 * needs the matching {@link Deserializer}s. Both interfaces have factories for text, bytes, JSON
 * and Akka serialization, and can be implemented with a lambda.
 */
@NullMarked
package io.tidemark.serialization;

import org.jspecify.annotations.NullMarked;
