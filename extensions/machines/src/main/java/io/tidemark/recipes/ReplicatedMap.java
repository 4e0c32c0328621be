package io.tidemark.recipes;

import akka.NotUsed;
import akka.annotation.ApiMayChange;
import akka.stream.javadsl.Source;
import io.tidemark.internal.text.Redaction;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.SchemaChange;
import io.tidemark.machines.ValueConverter;
import io.tidemark.recipes.internal.MapMachine;
import io.tidemark.recipes.internal.MapMachine.Stored;
import io.tidemark.recipes.internal.StrictJsonSerializer;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;

/**
 * A durable, replicated map from strings to values. This class is thread-safe.
 *
 * <pre>{@code
 * ReplicatedMap<String> owners = ReplicatedMap.of(Machines.get(system), "owners", String.class);
 * CompletionStage<OptionalLong> revision = owners.putIfAbsent("example.org", "Alice");
 * }</pre>
 *
 * <p>All writes and {@link #get} are linearizable. Each key is a separate state machine, so there
 * are no atomic operations on several keys.
 *
 * <p>Stages complete in Tidemark's thread pool for application code, and fail with a {@link
 * io.tidemark.machines.MachineException} if the request fails. Methods throw an {@link
 * IllegalArgumentException} if a key does not have 1 to 1,000 characters or a value cannot be
 * serialized. If a stored value cannot be deserialized, the stage or stream fails with an {@code
 * IllegalArgumentException}.
 *
 * @param <V> the type of the values; never null
 */
@ApiMayChange
public final class ReplicatedMap<V> {
  private final MachineSet<?, MapMachine.Stored> keyMachines;
  private final String topic;
  private final Serializer<V> serializer;
  private final Deserializer<V> deserializer;

  private ReplicatedMap(
      MachineSet<?, MapMachine.Stored> keyMachines,
      String topic,
      Serializer<V> serializer,
      Deserializer<V> deserializer) {
    this.keyMachines = keyMachines;
    this.topic = topic;
    this.serializer = Objects.requireNonNull(serializer, "serializer");
    this.deserializer = Objects.requireNonNull(deserializer, "deserializer");
  }

  /**
   * Starts a map whose values are stored as JSON under the same strict rules as the classes of a
   * {@link MachineType}. Call it on every node during startup. A new map gets one partition, and an
   * existing map keeps the number of partitions that it has.
   *
   * @param name 1 to 196 ASCII letters, digits, dots, underscores or hyphens. The map's topic is
   *     {@code __machines.map.NAME}
   * @param valueClass the class of the values
   * @param changes the schema changes of the values' classes, oldest first
   * @throws IllegalArgumentException if the name is invalid
   */
  public static <V> ReplicatedMap<V> of(
      Machines machines, String name, Class<V> valueClass, SchemaChange... changes) {
    return of(machines, name, valueClass, List.of(), changes);
  }

  /**
   * Like {@link #of(Machines, String, Class, SchemaChange...)}, with converters for classes that
   * Tidemark cannot store by itself.
   */
  public static <V> ReplicatedMap<V> of(
      Machines machines,
      String name,
      Class<V> valueClass,
      List<? extends ValueConverter<?, ?>> converters,
      SchemaChange... changes) {
    StrictJsonSerializer<V> json = StrictJsonSerializer.of(valueClass, converters, changes);
    return start(machines, MapMachine.type(Objects.requireNonNull(name, "name")), json, json);
  }

  /**
   * Like {@link #of(Machines, String, Class, List, SchemaChange...)}, but with your own number of
   * partitions.
   *
   * @param partitions from 1 to 1,000; fixed when the map first starts in a cluster
   * @throws IllegalArgumentException if the map is known to have another number of partitions
   */
  public static <V> ReplicatedMap<V> of(
      Machines machines,
      String name,
      int partitions,
      Class<V> valueClass,
      List<? extends ValueConverter<?, ?>> converters,
      SchemaChange... changes) {
    StrictJsonSerializer<V> json = StrictJsonSerializer.of(valueClass, converters, changes);
    return of(machines, name, partitions, json, json);
  }

  /**
   * Like {@link #of(Machines, String, Class, SchemaChange...)}, but with your own number of
   * partitions and serialization.
   *
   * @param partitions from 1 to 1,000; fixed when the map first starts in a cluster
   */
  public static <V> ReplicatedMap<V> of(
      Machines machines,
      String name,
      int partitions,
      Serializer<V> serializer,
      Deserializer<V> deserializer) {
    MachineType<?, MapMachine.Stored> type =
        MapMachine.type(Objects.requireNonNull(name, "name"), partitions);
    return start(machines, type, serializer, deserializer);
  }

  private static <V> ReplicatedMap<V> start(
      Machines machines,
      MachineType<?, MapMachine.Stored> type,
      Serializer<V> serializer,
      Deserializer<V> deserializer) {
    return new ReplicatedMap<>(machines.init(type), type.topic(), serializer, deserializer);
  }

  /**
   * Returns the name of the map's topic. If ACLs are enabled, changes require {@code WRITE}
   * permission on this topic, and reads require {@code READ}.
   */
  public String topic() {
    return topic;
  }

  /**
   * Reads a key's value, which is empty if the key is absent. The result reflects every write that
   * has completed for any caller.
   */
  public CompletionStage<Optional<Versioned<V>>> get(String key) {
    return keyMachines.refFor(key).ask(new MapMachine.Get()).thenApply(it -> decode(key, it));
  }

  /**
   * Like {@link #get}, but reads this node's replica if it has one. The result may be stale, but it
   * reflects this node's completed writes.
   */
  public CompletionStage<Optional<Versioned<V>>> getLocal(String key) {
    return keyMachines.refFor(key).askLocal(new MapMachine.Get()).thenApply(it -> decode(key, it));
  }

  /**
   * Stores a value unconditionally, and completes with its revision once the write is committed.
   */
  public CompletionStage<Long> put(String key, V value) {
    return write(key, MapMachine.ANY_REVISION, value).thenApply(OptionalLong::orElseThrow);
  }

  /**
   * Stores a value only if the key is absent.
   *
   * @return the new revision, or empty if the key already had a value
   */
  public CompletionStage<OptionalLong> putIfAbsent(String key, V value) {
    return write(key, MapMachine.ABSENT, value);
  }

  /**
   * Stores a value only if the key still has the given revision.
   *
   * @param revision the result of an earlier read or write
   * @return the new revision, or empty if the key is absent or has another revision
   * @throws IllegalArgumentException if the revision is not positive
   */
  public CompletionStage<OptionalLong> compareAndSet(String key, long revision, V value) {
    return write(key, requireValidRevision(key, revision), value);
  }

  /** Removes a key, and completes with true if it had a value. */
  public CompletionStage<Boolean> remove(String key) {
    return keyMachines.refFor(key).ask(new MapMachine.Remove(MapMachine.ANY_REVISION));
  }

  /**
   * Removes a key only if it still has the given revision, and completes with true if it was
   * removed.
   *
   * @throws IllegalArgumentException if the revision is not positive
   */
  public CompletionStage<Boolean> remove(String key, long revision) {
    return keyMachines.refFor(key).ask(new MapMachine.Remove(requireValidRevision(key, revision)));
  }

  /**
   * Emits the key's current value and then each change, with an empty value while the key is
   * absent. The source may skip intermediate values, but it never returns to an older revision and
   * eventually emits the latest.
   */
  public Source<Optional<Versioned<V>>, NotUsed> watch(String key) {
    return keyMachines.refFor(key).watch(new MapMachine.Get()).map(it -> decode(key, it));
  }

  /**
   * Emits the keys in sorted order without reading their values, with the guarantees of {@link
   * MachineSet#list(String, String, String)}.
   *
   * @param prefix selects the keys that start with it; an empty prefix selects all
   */
  public Source<String, NotUsed> keys(String prefix) {
    return keyMachines.list(MapMachine.KEYS_LIST, prefix, "");
  }

  /**
   * Stores a value if the key has the expected revision, and completes with the new revision if so.
   */
  private CompletionStage<OptionalLong> write(String key, long expectedRevision, V value) {
    return keyMachines
        .refFor(key)
        .ask(
            new MapMachine.Put(
                encode(key, Objects.requireNonNull(value, "value")), expectedRevision))
        .thenApply(it -> it == MapMachine.ABSENT ? OptionalLong.empty() : OptionalLong.of(it));
  }

  private static long requireValidRevision(String key, long revision) {
    if (revision < 1) {
      throw new IllegalArgumentException(
          "revision %s of key '%s' is not positive; for a new key, use putIfAbsent"
              .formatted(revision, key));
    }
    return revision;
  }

  /** Serializes a value, and returns its bytes in Base64. */
  private String encode(String key, V value) {
    try {
      ByteBuffer bytes = serializer.serialize(topic, value).duplicate();
      return StandardCharsets.ISO_8859_1.decode(Base64.getEncoder().encode(bytes)).toString();
    } catch (Exception e) {
      throw new IllegalArgumentException(
          "cannot serialize the value of key '%s' in %s: %s"
              .formatted(key, topic, Redaction.describe(e)),
          Redaction.redact(e));
    }
  }

  /** Deserializes a stored value, or returns empty if the key is absent. */
  private Optional<Versioned<V>> decode(String key, Stored stored) {
    if (stored.revision() == MapMachine.ABSENT) {
      return Optional.empty();
    }
    try {
      V value =
          deserializer.deserialize(
              topic, ByteBuffer.wrap(Base64.getDecoder().decode(stored.value())));
      return Optional.of(
          new Versioned<>(Objects.requireNonNull(value, "value"), stored.revision()));
    } catch (Exception e) {
      throw new IllegalArgumentException(
          "cannot deserialize the value of key '%s' in %s: %s"
              .formatted(key, topic, Redaction.describe(e)),
          Redaction.redact(e));
    }
  }
}
