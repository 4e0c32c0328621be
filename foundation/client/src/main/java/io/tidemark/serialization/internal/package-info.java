/**
 * Implements the built-in serializers: {@code JsonMappers} configures Jackson, and {@code
 * ActorSystemCodec} uses Akka's serialization. Other Tidemark modules share these classes, but they
 * are not public API.
 */
package io.tidemark.serialization.internal;
