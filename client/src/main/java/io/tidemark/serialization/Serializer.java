package io.tidemark.serialization;

import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import io.tidemark.serialization.internal.ActorSystemCodec;
import io.tidemark.serialization.internal.DefaultJsonMapper;
import io.tidemark.serialization.internal.JsonMappers;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Converts keys or values to bytes. All threads share one instance. It is never called for a null
 * key or value; null stays null.
 *
 * @param <T> type of the keys or values in a producer's records
 */
@FunctionalInterface
public interface Serializer<T> {

  /**
   * @param data never null
   * @return the bytes between its position and its limit; they must not be modified afterwards.
   *     Never null
   * @throws Exception when the data cannot be serialized. The record then fails with a {@link
   *     SerializationException} that contains the cause; returning null has the same effect
   */
  ByteBuffer serialize(String topic, T data) throws Exception;

  /** Copies the array, so that the caller may fill it again. */
  static Serializer<byte[]> bytes() {
    return (topic, data) -> ByteBuffer.wrap(data.clone());
  }

  /** Copies the bytes between the buffer's position and its limit. */
  static Serializer<ByteBuffer> byteBuffer() {
    return (topic, data) -> ByteBuffer.allocate(data.remaining()).put(data.duplicate()).flip();
  }

  /** UTF-8 text. Fails for half of a surrogate pair, which has no valid encoding. */
  static Serializer<String> string() {
    return (topic, data) -> StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(data));
  }

  /**
   * JSON, written by Jackson. It has all fields that are not transient, private ones too. Values of
   * {@code java.time} become ISO 8601 text. Scala's options and collections need the module {@code
   * tidemark-scaladsl}; it fails for them otherwise.
   */
  static <T> Serializer<T> json(Class<T> type) {
    return json(type, DefaultJsonMapper.MAPPER);
  }

  static <T> Serializer<T> json(Class<T> type, ObjectMapper mapper) {
    // A writer for the declared type would leave out the fields of a subclass.
    ObjectWriter writer =
        JsonMappers.isPolymorphic(type, mapper) ? mapper.writerFor(type) : mapper.writer();
    return (topic, data) -> ByteBuffer.wrap(writer.writeValueAsBytes(data));
  }

  /**
   * Uses the serializer from the actor system's {@code akka.actor.serialization-bindings}. Its ID
   * and manifest precede the bytes, so that {@link Deserializer#ofSystem} can read them.
   */
  static <T> Serializer<T> ofSystem(ClassicActorSystemProvider system) {
    ActorSystem<?> typed = Adapter.toTyped(system.classicSystem());
    ActorSystemCodec bytes = new ActorSystemCodec(typed);
    return (topic, data) -> bytes.of(data);
  }
}
