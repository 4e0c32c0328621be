package io.tidemark.recipes.internal;

import io.tidemark.machine.Command;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.Query;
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
  public static final long ANY = -1;

  /** The list of all keys with a value. */
  public static final String KEYS = "keys";

  /**
   * @param value in Base64
   */
  public record Stored(String value, long revision) {
    static final Stored NONE = new Stored("", ABSENT);

    boolean matches(long expected) {
      return expected == ANY || expected == revision;
    }
  }

  /** Replies with the new revision. */
  public record Put(String value, long expected) implements Command<Stored, Long> {}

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
  public static MachineType<Event, Stored> type(String map, int partitions) {
    return TYPES.computeIfAbsent(
        partitions + " " + map, key -> create(map).withPartitions(partitions));
  }

  private static MachineType<Event, Stored> create(String map) {
    return MachineType.<Event, Stored>of("map." + map, Stored.NONE)
        .onCommand(
            Put.class,
            (stored, put, effect) ->
                stored.matches(put.expected())
                    ? effect
                        .persist(new Written(put.value(), effect.revision()))
                        .thenReply(Stored::revision)
                    : effect.reply(ABSENT))
        .onCommand(
            Remove.class,
            (stored, remove, effect) ->
                stored.revision() != ABSENT && stored.matches(remove.expected())
                    ? effect.persist(new Removed()).thenReply(after -> true)
                    : effect.reply(false))
        .onQuery(Get.class, (stored, get) -> stored)
        .onEvent(
            Written.class, (stored, written) -> new Stored(written.value(), written.revision()))
        .onEvent(Removed.class, (stored, removed) -> Stored.NONE)
        .withList(KEYS, stored -> true);
  }
}
