package io.tidemark.serialization;

import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.util.ByteBufferBackedInputStream;
import io.tidemark.serialization.internal.ActorSystemCodec;
import io.tidemark.serialization.internal.DocumentBudget;
import io.tidemark.serialization.internal.ExactJson;
import io.tidemark.serialization.internal.ExpectedClassCheck;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Converts the bytes of a record's key or value to an object. Implementations must be thread-safe.
 * A null key or value stays null and is never passed to the deserializer.
 *
 * <pre>{@code
 * Deserializer<Order> orders = Deserializer.json(Order.class);
 * Deserializer<Long> counts = (topic, data) -> data.getLong();
 * }</pre>
 *
 * @param <T> the type of the keys or values
 */
@FunctionalInterface
public interface Deserializer<T> {

  /**
   * Deserializes one key or value. The result may be null.
   *
   * @param topic the topic from which the record was read
   * @param data the bytes between the buffer's position and limit, which must not be modified
   * @throws Exception if the bytes are invalid. The consumer reports this as the {@link
   *     SerializationException#unredactedCause} of its exception, and does not log its message
   */
  @Nullable T deserialize(String topic, ByteBuffer data) throws Exception;

  /** Returns a deserializer that copies the bytes into a new array. */
  static Deserializer<byte[]> bytes() {
    return (topic, data) -> {
      byte[] bytes = new byte[data.remaining()];
      data.get(bytes);
      return bytes;
    };
  }

  /** Returns a deserializer that passes the buffer on without copying it. */
  static Deserializer<ByteBuffer> byteBuffer() {
    return (topic, data) -> data;
  }

  /** Returns a deserializer for UTF-8 text, which fails on malformed input. */
  static Deserializer<String> string() {
    return (topic, data) -> StandardCharsets.UTF_8.newDecoder().decode(data).toString();
  }

  /**
   * Returns a deserializer that reads JSON with Jackson. An object may lack fields of its class or
   * have additional fields, but not both, because that is how a renamed field looks. The
   * deserializer also rejects what it could not return unchanged, such as 2.9 for an integer, and a
   * value that would need more than about 40 MiB of heap.
   *
   * @throws IllegalArgumentException if Jackson cannot create the type, or a class in it has
   *     Jackson 3's annotations
   */
  static <T> Deserializer<T> json(Class<T> type) {
    return json(type, ExactJson.mapperForReading(type));
  }

  /**
   * Returns a deserializer that reads JSON with your own mapper, and with the same limit on heap.
   */
  static <T> Deserializer<T> json(Class<T> type, ObjectMapper mapper) {
    ObjectReader reader = mapper.readerFor(type);
    return (topic, data) -> {
      DocumentBudget.check(mapper, data);
      return reader.readValue(new ByteBufferBackedInputStream(data));
    };
  }

  /**
   * Returns a deserializer for the output of {@link Serializer#ofSystem}. A record that names an
   * unexpected class or serializer is rejected before any object is created. So is a record that
   * the serializer would expand beyond a limit, or pass on to a serializer of the writer's choice.
   *
   * @param type the class or common superclass of the expected objects. Avoid {@code Object},
   *     because whoever writes to the topic can choose any subclass
   */
  static <T> Deserializer<T> ofSystem(ClassicActorSystemProvider system, Class<T> type) {
    ActorSystem<?> typed = Adapter.toTyped(system.classicSystem());
    ActorSystemCodec codec = new ActorSystemCodec(typed);
    ExpectedClassCheck expected = new ExpectedClassCheck(typed, type);
    return (topic, data) -> type.cast(codec.decode(data, expected));
  }
}
