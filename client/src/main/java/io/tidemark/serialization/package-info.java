/**
 * Converts the keys and values of applications to bytes and back. {@link
 * io.tidemark.serialization.Serializer} and {@link io.tidemark.serialization.Deserializer} have the
 * usual formats.
 */
@NullMarked
package io.tidemark.serialization;

import org.jspecify.annotations.NullMarked;
