package io.tidemark.recipes.internal;

import io.tidemark.machines.Command;
import io.tidemark.machines.Effect;
import io.tidemark.machines.Effects;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Query;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The state machine behind {@code ReplicatedMap}, with one instance per map key. It stores the
 * serialized value and the revision of the last write, a number that increases with every write and
 * is never reused. Conditional writes compare the revision to implement compare-and-set.
 */
public final class MapMachine {
  /** The revision of a key without a value, and the reply to a write whose condition is false. */
  public static final long ABSENT = 0;

  /** The expected revision of an unconditional write, which matches any revision. */
  public static final long ANY_REVISION = -1;

  /** The name of the secondary index that lists all keys with a value. */
  public static final String KEYS_LIST = "keys";

  /**
   * The state of one key.
   *
   * @param value the serialized value in Base64
   */
  public record Stored(String value, long revision) {
    static final Stored NONE = new Stored("", ABSENT);

    boolean hasRevision(long expected) {
      return expected == ANY_REVISION || expected == revision;
    }
  }

  /**
   * Stores a value if the key has the expected revision, and replies with the new revision, or else
   * with {@code ABSENT}.
   */
  public record Put(String value, long expected) implements Command<Stored, Long> {}

  /** Removes the key if it has the expected revision, and replies with whether it did. */
  public record Remove(long expected) implements Command<Stored, Boolean> {}

  public record Get() implements Query<Stored, Stored> {}

  sealed interface Event {}

  record Written(String value, long revision) implements Event {}

  record Removed() implements Event {}

  private static final Map<String, MachineType<Event, Stored>> TYPES = new ConcurrentHashMap<>();

  private MapMachine() {}

  /**
   * Returns the map's state machine type. Types are cached because an application may open a map
   * twice, and a node rejects a second type instance with the same name.
   */
  public static MachineType<Event, Stored> type(String mapName) {
    return TYPES.computeIfAbsent("default " + mapName, key -> createType(mapName));
  }

  /** Like {@link #type(String)}, for a map that names its number of partitions. */
  public static MachineType<Event, Stored> type(String mapName, int partitions) {
    MachineType<Event, Stored> type = type(mapName);
    return TYPES.computeIfAbsent(
        partitions + " " + mapName, key -> type.withPartitions(partitions));
  }

  private static MachineType<Event, Stored> createType(String mapName) {
    return MachineType.<Event, Stored>of("map." + mapName, Stored.NONE)
        .onCommand(Put.class, MapMachine::handlePut)
        .onCommand(Remove.class, MapMachine::handleRemove)
        .onQuery(Get.class, (stored, get) -> stored)
        .onEvent(
            Written.class, (stored, written) -> new Stored(written.value(), written.revision()))
        .onEvent(Removed.class, (stored, removed) -> Stored.NONE)
        .withList(KEYS_LIST, stored -> true);
  }

  private static Effect<Event, Stored, Long> handlePut(
      Stored stored, Put put, Effects<Event, Stored> effects) {
    if (!stored.hasRevision(put.expected())) {
      return effects.reply(ABSENT);
    }
    return effects
        .persist(new Written(put.value(), effects.revision()))
        .thenReply(Stored::revision);
  }

  private static Effect<Event, Stored, Boolean> handleRemove(
      Stored stored, Remove remove, Effects<Event, Stored> effects) {
    if (stored.revision() == ABSENT || !stored.hasRevision(remove.expected())) {
      return effects.reply(false);
    }
    return effects.persist(new Removed()).thenReply(after -> true);
  }
}
