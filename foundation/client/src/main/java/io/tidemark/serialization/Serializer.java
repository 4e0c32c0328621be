package io.tidemark.serialization;

import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import io.tidemark.serialization.internal.ActorSystemCodec;
import io.tidemark.serialization.internal.DocumentBudget;
import io.tidemark.serialization.internal.ExactJson;
import io.tidemark.serialization.internal.JsonMappers;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/**
 * Converts a record's key or value to bytes. Implementations must be thread-safe. A null key or
 * value stays null and is never passed to the serializer.
 *
 * <pre>{@code
 * Serializer<Order> orders = Serializer.json(Order.class);
 * Serializer<Long> counts = (topic, count) -> ByteBuffer.allocate(8).putLong(0, count);
 * }</pre>
 *
 * @param <T> the type of the keys or values
 */
@FunctionalInterface
public interface Serializer<T> {

  /**
   * Serializes one key or value.
   *
   * @param topic the topic to which the record is sent
   * @param data the key or value, never null
   * @return a buffer with the bytes between its position and limit, which must not be modified
   *     afterwards
   * @throws Exception if the data cannot be serialized. The record then fails with a {@link
   *     SerializationException}, as it does if this method returns null
   */
  ByteBuffer serialize(String topic, T data) throws Exception;

  /** Returns a serializer that copies the array, so that the caller can reuse it. */
  static Serializer<byte[]> bytes() {
    return (topic, data) -> ByteBuffer.wrap(data.clone());
  }

  /** Returns a serializer that copies the bytes between the buffer's position and limit. */
  static Serializer<ByteBuffer> byteBuffer() {
    return (topic, data) -> ByteBuffer.allocate(data.remaining()).put(data.duplicate()).flip();
  }

  /** Returns a serializer for UTF-8 text, which fails on an unpaired surrogate. */
  static Serializer<String> string() {
    return (topic, data) -> {
      for (int i = 0; i < data.length(); i++) {
        if (Character.isSurrogate(data.charAt(i))) {
          // An encoder is much slower, but getBytes would replace an unpaired surrogate with '?'.
          return StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(data));
        }
      }
      return ByteBuffer.wrap(data.getBytes(StandardCharsets.UTF_8));
    };
  }

  /**
   * Returns a serializer that writes JSON with Jackson. It includes all non-transient fields, even
   * private fields, and writes {@code java.time} values in ISO 8601 format. A value that is
   * declared with a sealed type gets its class's simple name in the field {@code "@type"}. An
   * instance of a subclass that is declared with an ordinary class fails to serialize. Scala's
   * options and collections need Tidemark's Scala module on the class path.
   *
   * @throws IllegalArgumentException if {@link Deserializer#json(Class)} might not return what was
   *     written, for example because a field is an {@code Object} or an interface that is not
   *     sealed, or because a class has Jackson 3's annotations
   */
  static <T> Serializer<T> json(Class<T> type) {
    Serializer<T> serializer = json(type, ExactJson.mapperForWriting(type));
    Consumer<Object> subclassCheck = ExactJson.subclassCheckFor(type);
    return (topic, data) -> {
      subclassCheck.accept(data);
      return serializer.serialize(topic, data);
    };
  }

  /** Returns a serializer that writes JSON with your own mapper, without checking the type. */
  static <T> Serializer<T> json(Class<T> type, ObjectMapper mapper) {
    // A writer for the declared type would leave out the fields of a subclass.
    ObjectWriter writer =
        JsonMappers.isPolymorphic(type, mapper) ? mapper.writerFor(type) : mapper.writer();
    return (topic, data) -> {
      ByteBuffer bytes = ByteBuffer.wrap(writer.writeValueAsBytes(data));
      // Otherwise a producer could store a record that Deserializer.json rejects.
      DocumentBudget.check(mapper, bytes);
      return bytes;
    };
  }

  /**
   * Returns a serializer that delegates to the one in the actor system's {@code
   * akka.actor.serialization-bindings}. Its ID and manifest precede the bytes, so that {@link
   * Deserializer#ofSystem} can read them.
   */
  static <T> Serializer<T> ofSystem(ClassicActorSystemProvider system) {
    ActorSystem<?> typed = Adapter.toTyped(system.classicSystem());
    ActorSystemCodec codec = new ActorSystemCodec(typed);
    return (topic, data) -> codec.encode(data);
  }
}
