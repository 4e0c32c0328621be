package io.tidemark.serialization;

import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.util.ByteBufferBackedInputStream;
import io.tidemark.serialization.internal.ActorSystemCodec;
import io.tidemark.serialization.internal.DefaultJsonMapper;
import io.tidemark.serialization.internal.ExpectedClassCheck;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Converts bytes to keys or values. All threads share one instance. It is never called for a null
 * key or value; null stays null.
 *
 * @param <T> type of the keys or values in a consumer's records
 */
@FunctionalInterface
public interface Deserializer<T> {

  /**
   * @param data the bytes between its position and its limit; they must not be modified
   * @throws Exception when the bytes are not a valid T. The stream then fails with a {@link
   *     SerializationException} that contains the record's position and the cause
   */
  @Nullable T deserialize(String topic, ByteBuffer data) throws Exception;

  static Deserializer<byte[]> bytes() {
    return (topic, data) -> {
      byte[] bytes = new byte[data.remaining()];
      data.get(bytes);
      return bytes;
    };
  }

  /** Returns the bytes unchanged, without a copy. */
  static Deserializer<ByteBuffer> byteBuffer() {
    return (topic, data) -> data;
  }

  /** UTF-8 text. Fails for invalid bytes. */
  static Deserializer<String> string() {
    return (topic, data) -> StandardCharsets.UTF_8.newDecoder().decode(data).toString();
  }

  /** JSON, read by Jackson. Unknown properties are ignored. */
  static <T> Deserializer<T> json(Class<T> type) {
    return json(type, DefaultJsonMapper.MAPPER);
  }

  static <T> Deserializer<T> json(Class<T> type, ObjectMapper mapper) {
    ObjectReader reader = mapper.readerFor(type);
    return (topic, data) -> reader.readValue(new ByteBufferBackedInputStream(data));
  }

  /**
   * Reads the output of {@link Serializer#ofSystem}. It refuses a record that names another class,
   * or the serializer of other classes, before it creates an object.
   *
   * @param type the class of all objects that are read, or a common superclass. A writer can choose
   *     among its subclasses, so avoid {@code Object}
   */
  static <T> Deserializer<T> ofSystem(ClassicActorSystemProvider system, Class<T> type) {
    ActorSystem<?> typed = Adapter.toTyped(system.classicSystem());
    ActorSystemCodec bytes = new ActorSystemCodec(typed);
    ExpectedClassCheck expected = new ExpectedClassCheck(typed, type);
    return (topic, data) -> type.cast(bytes.read(data, expected));
  }
}
