package io.tidemark.machines.internal.core.model;

import io.tidemark.machines.internal.reflect.FormerClasses;
import io.tidemark.machines.internal.reflect.ValueConverters;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The interface through which the runtime calls an application's handlers for one state machine
 * type. Commands, events and replies cross it in serialized form, so the runtime is independent of
 * the application's classes and of the public API. Every method may throw, and may be called from
 * any thread.
 *
 * @param <S> type of the state; immutable
 */
public interface MachineLogic<S> {
  /**
   * What a command handler is told about the current invocation.
   *
   * @param revision the revision of the command's first record
   * @param version the highest application version that all replicas have run
   */
  record Context(String machineId, long revision, long timestampMs, int version) {}

  /**
   * Starts or cancels a timer.
   *
   * @param command the command to run, or null to cancel the timer
   * @param delayMs the delay, or −1 if the timer fires at a wall-clock time
   * @param atMs that time in milliseconds since the epoch, or −1 if the timer has a delay
   */
  record Timer(String key, @Nullable Payload command, long delayMs, long atMs) {}

  /**
   * The effects of a command. The runtime applies the events, and then computes the reply from the
   * new state.
   */
  record Decision<S>(List<Payload> events, List<Timer> timers, Function<S, Payload> reply) {}

  /** Returns the name of the state machine type. */
  String name();

  MachineSettings settings();

  /** Returns the empty (initial) state, which a state machine has before its first event. */
  S empty();

  /** Returns a value that changes with the classes of the events and of the state. */
  default String schemaFingerprint() {
    return "";
  }

  /**
   * Returns the application's custom serialization functions. The runtime does not use reflection
   * on the classes that they cover.
   */
  default ValueConverters converters() {
    return ValueConverters.NONE;
  }

  /** Returns the classes of the state as an earlier version of the type had them. */
  default FormerClasses classesOf(int version) {
    return FormerClasses.CURRENT;
  }

  /**
   * Returns, by the name of each list (secondary index), the condition that a state must meet to be
   * listed (E12).
   */
  default Map<String, Predicate<? super S>> lists() {
    return Map.of();
  }

  /**
   * Returns whether the snapshot holds the empty (initial) state of this release, or a state that
   * the application has declared as the empty state of an earlier release.
   */
  default boolean isCurrentOrFormerEmptyState(Payload snapshot) {
    return matchesSnapshot(empty(), snapshot);
  }

  /**
   * Returns whether a state machine whose state equals the empty state may be deleted.
   *
   * @param version the highest application version that all replicas have run
   */
  default boolean mayDelete(S state, int version) {
    return true;
  }

  /** Deserializes a command or a query, without running a handler. */
  Object decodeCall(Payload request);

  /** Runs the command handler, and returns its effects without applying them. */
  Decision<S> decide(S state, Payload command, Context context);

  /** Returns whether two commands with different bytes have the same class and content. */
  default boolean isSameCommand(Payload first, Payload second) {
    return false;
  }

  /** Runs the event handler, and returns the new state. */
  S apply(S state, Payload event);

  /** Runs the query handler, and returns the serialized reply. */
  Payload query(S state, Payload query);

  /**
   * Serializes the state. Throws unless {@link #restore} can read the result, because a snapshot
   * lets compaction remove the events.
   */
  Payload snapshot(S state);

  /** Deserializes a state from its snapshot. */
  S restore(Payload snapshot);

  /** Returns whether the state that is serialized in the snapshot equals the given state. */
  boolean matchesSnapshot(S state, Payload snapshot);

  /** Like {@link #matchesSnapshot}, but the order of sets and maps never counts. */
  default boolean matchesSnapshotInAnyOrder(S state, Payload snapshot) {
    return matchesSnapshot(state, snapshot);
  }
}
