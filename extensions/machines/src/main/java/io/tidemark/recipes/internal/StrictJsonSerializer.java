package io.tidemark.recipes.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.text.RejectedValueException;
import io.tidemark.machines.SchemaChange;
import io.tidemark.machines.ValueConverter;
import io.tidemark.machines.internal.SchemaChangeAccess;
import io.tidemark.machines.internal.codec.AkkaSerializerBindings;
import io.tidemark.machines.internal.codec.ValueCodec;
import io.tidemark.machines.internal.codec.schema.SchemaChangeStep;
import io.tidemark.machines.internal.codec.schema.SchemaHistory;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Serializes the values of a {@code ReplicatedMap} with the state machines' JSON codec, which never
 * drops data silently. Writing throws an {@link IllegalArgumentException} if the value could not be
 * restored exactly. Reading throws if the stored fields do not match the class and its declared
 * schema changes. This class is thread-safe.
 *
 * <p>The bytes are the class's name and schema version, a space, and JSON.
 *
 * @param <V> type of the values
 */
public final class StrictJsonSerializer<V> implements Serializer<V>, Deserializer<V> {
  private final ValueCodec codec;

  private StrictJsonSerializer(ValueCodec codec) {
    this.codec = codec;
  }

  /**
   * Creates a serializer for the values of one class.
   *
   * @param schemaChanges the schema changes of the values' classes, oldest first
   * @param <V> type of the values
   * @throws IllegalArgumentException when the class cannot be stored, or a schema change does not
   *     fit
   */
  public static <V> StrictJsonSerializer<V> of(Class<V> type, SchemaChange... schemaChanges) {
    return of(type, List.of(), schemaChanges);
  }

  /** Like {@link #of(Class, SchemaChange...)}, with converters for classes of other libraries. */
  public static <V> StrictJsonSerializer<V> of(
      Class<V> type,
      List<? extends ValueConverter<?, ?>> converters,
      SchemaChange... schemaChanges) {
    SchemaHistory history = SchemaHistory.NONE;
    for (ValueConverter<?, ?> each : converters) {
      history =
          history.withConverter(each.type(), each.storedType(), each.toStored(), each.fromStored());
    }
    for (SchemaChange each : schemaChanges) {
      history = history.plus(SchemaChangeAccess.stepsOf(each));
    }
    if (!history.stepsOfKind(SchemaChangeStep.EmptyState.class).isEmpty()) {
      throw new IllegalArgumentException(
          "only a state machine has an empty state; remove changeEmptyState");
    }
    return new StrictJsonSerializer<>(
        new ValueCodec.Factory(
                "JSON of " + type.getSimpleName(),
                history,
                new AkkaSerializerBindings(type.getClassLoader()))
            .forUntrustedValues(type));
  }

  @Override
  public ByteBuffer serialize(String topic, V value) {
    Payload payload = codec.encode(value);
    byte[] label = (payload.type() + ' ').getBytes(UTF_8);
    return ByteBuffer.allocate(label.length + payload.bytes().remaining())
        .put(label)
        .put(payload.bytes().duplicate())
        .flip();
  }

  @Override
  @SuppressWarnings("unchecked") // The codec creates only the declared type.
  public @Nullable V deserialize(String topic, ByteBuffer bytes) {
    ByteBuffer buffer = bytes.slice();
    for (int i = 0; i < buffer.limit(); i++) {
      if (buffer.get(i) == ' ') {
        return (V)
            codec.decode(
                new Payload(UTF_8.decode(buffer.slice(0, i)).toString(), buffer.position(i + 1)));
      }
    }
    throw new RejectedValueException(
        "another serializer has written this value; read it with that one");
  }
}
