package io.tidemark.recipes;

import akka.NotUsed;
import akka.annotation.ApiMayChange;
import akka.stream.javadsl.Source;
import io.tidemark.machine.MachineSet;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.Machines;
import io.tidemark.machine.SchemaChange;
import io.tidemark.recipes.internal.MapMachine;
import io.tidemark.recipes.internal.MapMachine.Stored;
import io.tidemark.recipes.internal.StrictJsonSerializer;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;

/**
 * A map with a copy on each replica. Each operation is linearizable, except {@link #getLocal} and
 * {@link #keys(String)}. Each key is a machine, so no operation spans two keys. Thread-safe.
 *
 * <p>Stages fail with {@link io.tidemark.machine.MachineException}, and complete on the
 * application's threads. A value that the serializer or the deserializer rejects causes an {@link
 * IllegalArgumentException}.
 *
 * @param <V> type of the values; never null
 */
public final class ReplicatedMap<V> {
  private static final int PARTITIONS = 3;

  private final MachineSet<?, MapMachine.Stored> keys;
  private final String topic;
  private final Serializer<V> serializer;
  private final Deserializer<V> deserializer;

  private ReplicatedMap(
      MachineSet<?, MapMachine.Stored> keys,
      String topic,
      Serializer<V> serializer,
      Deserializer<V> deserializer) {
    this.keys = keys;
    this.topic = topic;
    this.serializer = Objects.requireNonNull(serializer, "serializer");
    this.deserializer = Objects.requireNonNull(deserializer, "deserializer");
  }

  /**
   * Starts a map with three partitions, and with values in {@link StrictJsonSerializer}. Call it on
   * each node.
   *
   * @param name the map's topic is {@code __machines.map.NAME}
   * @param changes the changes of the values' classes, oldest first
   */
  public static <V> ReplicatedMap<V> of(
      Machines machines, String name, Class<V> values, SchemaChange... changes) {
    StrictJsonSerializer<V> json = StrictJsonSerializer.of(values, changes);
    return of(machines, name, PARTITIONS, json, json);
  }

  /**
   * Starts a map. Call it on each node.
   *
   * @param partitions from 1; fixed when the map first starts in a cluster
   */
  public static <V> ReplicatedMap<V> of(
      Machines machines,
      String name,
      int partitions,
      Serializer<V> serializer,
      Deserializer<V> deserializer) {
    MachineType<?, MapMachine.Stored> type =
        MapMachine.type(Objects.requireNonNull(name, "name"), partitions);
    return new ReplicatedMap<>(machines.init(type), type.topic(), serializer, deserializer);
  }

  /** The map's topic, which ACLs name: WRITE for changes, and READ for the rest. */
  public String topic() {
    return topic;
  }

  /** Returns the value. It includes each write that any caller has completed. */
  public CompletionStage<Optional<Versioned<V>>> get(String key) {
    return keys.refFor(key).ask(new MapMachine.Get()).thenApply(it -> decode(key, it));
  }

  /** Reads this node's copy. It may be old, but includes this node's completed writes. */
  public CompletionStage<Optional<Versioned<V>>> getLocal(String key) {
    return keys.refFor(key).askLocal(new MapMachine.Get()).thenApply(it -> decode(key, it));
  }

  /** Writes the value, and returns its revision. */
  public CompletionStage<Long> put(String key, V value) {
    return write(key, MapMachine.ANY, value).thenApply(OptionalLong::orElseThrow);
  }

  /** Writes the value if the key has none. Returns its revision, or nothing if the key had one. */
  public CompletionStage<OptionalLong> putIfAbsent(String key, V value) {
    return write(key, MapMachine.ABSENT, value);
  }

  /**
   * Writes the value if the key has this revision. Returns the new revision, or else nothing.
   *
   * @param revision from an earlier read or write; positive
   */
  public CompletionStage<OptionalLong> compareAndSet(String key, long revision, V value) {
    return write(key, checked(key, revision), value);
  }

  /** Removes the key, and returns whether it had a value. */
  public CompletionStage<Boolean> remove(String key) {
    return keys.refFor(key).ask(new MapMachine.Remove(MapMachine.ANY));
  }

  /** Removes the key if it has this revision, and returns whether it had. */
  public CompletionStage<Boolean> remove(String key, long revision) {
    return keys.refFor(key).ask(new MapMachine.Remove(checked(key, revision)));
  }

  /**
   * Emits the key's value, and then its changes. It may skip values, never goes back, and reaches
   * the newest one.
   */
  public Source<Optional<Versioned<V>>, NotUsed> watch(String key) {
    return keys.refFor(key).watch(new MapMachine.Get()).map(it -> decode(key, it));
  }

  /**
   * Emits the keys that begin with the prefix, sorted, and reads no value. It has the guarantees of
   * {@link MachineSet#list(String, String, String)}.
   *
   * @param prefix empty for all keys
   */
  @ApiMayChange
  public Source<String, NotUsed> keys(String prefix) {
    return keys.list(MapMachine.KEYS, prefix, "");
  }

  private CompletionStage<OptionalLong> write(String key, long expected, V value) {
    return keys.refFor(key)
        .ask(new MapMachine.Put(encode(key, Objects.requireNonNull(value, "value")), expected))
        .thenApply(it -> it == MapMachine.ABSENT ? OptionalLong.empty() : OptionalLong.of(it));
  }

  private static long checked(String key, long revision) {
    if (revision < 1) {
      throw new IllegalArgumentException(
          "revision %s of key '%s' is not positive; for a new key, use putIfAbsent"
              .formatted(revision, key));
    }
    return revision;
  }

  private String encode(String key, V value) {
    try {
      ByteBuffer bytes = serializer.serialize(topic, value).duplicate();
      return StandardCharsets.ISO_8859_1.decode(Base64.getEncoder().encode(bytes)).toString();
    } catch (Exception e) {
      throw new IllegalArgumentException(
          "cannot serialize the value of key '%s' in %s: %s".formatted(key, topic, e), e);
    }
  }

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
          "cannot deserialize the value of key '%s' in %s: %s".formatted(key, topic, e), e);
    }
  }
}
