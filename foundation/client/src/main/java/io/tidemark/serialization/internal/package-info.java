/**
 * Implements the built-in serializers: {@code ExactJson} configures Jackson, and {@code
 * ActorSystemCodec} uses Akka's serialization. Other Tidemark modules share these classes, but they
 * are not public API.
 */
package io.tidemark.serialization.internal;
