package io.tidemark.migration.internal;

import io.tidemark.entities.internal.journal.PayloadSerialization;
import io.tidemark.internal.entityjournal.JournalRecord.State;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.store.SnapshotStore.Snapshot;
import io.tidemark.migration.internal.journal.EntityEvent;
import io.tidemark.migration.internal.journal.StoredJournal.Characteristic;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;

/**
 * Decides whether an event, snapshot or durable state in the target of a journal migration is a
 * faithful copy of the one in the source.
 *
 * <p>Plain equality would be too strict, because journals differ in what they preserve. Some assign
 * their own timestamps or forget deleted states, and a JSON column reformats the payload. This
 * class tolerates such differences, and deserializes payloads whose bytes differ.
 */
final class StoredDataComparison {
  private final PayloadSerialization payloads;
  private final Set<Characteristic> targetCharacteristics;
  private final boolean bothKeepDeletedStates;
  private final Predicate<String> isVisibleTag;

  /**
   * Creates a comparison that tolerates the differences between these two journals.
   *
   * @param isVisibleTag whether the target can tell that an event has a tag
   */
  StoredDataComparison(
      PayloadSerialization payloads,
      Set<Characteristic> sourceCharacteristics,
      Set<Characteristic> targetCharacteristics,
      Predicate<String> isVisibleTag) {
    this.payloads = payloads;
    this.targetCharacteristics = targetCharacteristics;
    this.bothKeepDeletedStates =
        sourceCharacteristics.contains(Characteristic.KEEPS_DELETED_STATES)
            && targetCharacteristics.contains(Characteristic.KEEPS_DELETED_STATES);
    this.isVisibleTag = isVisibleTag;
  }

  /**
   * Returns whether the target's event is a faithful copy of the source's. Tags are compared
   * separately.
   */
  boolean isSameEvent(EntityEvent source, EntityEvent target) {
    StoredEvent expected = source.event();
    StoredEvent actual = target.event();
    boolean wasTimestampRaised =
        targetCharacteristics.contains(Characteristic.INCREASING_TIMESTAMPS)
            && actual.timestamp() > expected.timestamp();
    return expected.sequenceNr() == actual.sequenceNr()
        && expected.writer().equals(actual.writer())
        && expected.adapterManifest().equals(actual.adapterManifest())
        && (isSameTimestamp(expected.timestamp(), actual.timestamp()) || wasTimestampRaised)
        && isSamePayload(source.persistenceId(), expected.payload(), actual.payload())
        && areBothAbsentOrSame(
            expected.metadata(),
            actual.metadata(),
            (a, b) -> isSamePayload(source.persistenceId(), a, b));
  }

  /** Returns the event's sorted tags, without those that cannot be read back from the target. */
  List<String> visibleTagsOf(EntityEvent event) {
    return event.event().tags().stream().filter(isVisibleTag).sorted().toList();
  }

  boolean isSameSnapshot(
      String persistenceId, Optional<Snapshot> source, Optional<Snapshot> target) {
    return areBothAbsentOrSame(
        source,
        target,
        (expected, actual) ->
            expected.sequenceNr() == actual.sequenceNr()
                && isSameTimestamp(expected.timestamp(), actual.timestamp())
                && isSamePayload(persistenceId, expected.state(), actual.state())
                && areBothAbsentOrSame(
                    expected.metadata(),
                    actual.metadata(),
                    (a, b) -> isSamePayload(persistenceId, a, b)));
  }

  boolean isSameState(String persistenceId, Optional<State> source, Optional<State> target) {
    return areBothAbsentOrSame(
        source.filter(it -> isStorableInBoth(it.value())),
        target.filter(it -> isStorableInBoth(it.value())),
        (expected, actual) ->
            expected.revision() == actual.revision()
                && expected.timestamp() == actual.timestamp()
                && expected.tag().equals(actual.tag())
                && areBothAbsentOrSame(
                    expected.value(),
                    actual.value(),
                    (a, b) -> isSamePayload(persistenceId, a, b)));
  }

  /**
   * Returns whether both journals can store a durable state with this value. An empty value is a
   * deleted state, which some journals do not keep.
   */
  boolean isStorableInBoth(Optional<?> value) {
    return bothKeepDeletedStates || value.isPresent();
  }

  private boolean isSameTimestamp(long expected, long actual) {
    return expected == actual || !targetCharacteristics.contains(Characteristic.KEEPS_TIMESTAMPS);
  }

  /**
   * Compares payloads, and deserializes them if their bytes differ. A JSON column, or a plugin that
   * serializes the value again, can change the bytes without changing the value.
   */
  private boolean isSamePayload(
      String persistenceId, SerializedPayload expected, SerializedPayload actual) {
    if (expected.equals(actual)) {
      return true;
    }
    Object expectedValue = payloads.deserialize(persistenceId, expected);
    Object actualValue = payloads.deserialize(persistenceId, actual);
    return Objects.deepEquals(expectedValue, actualValue)
        || payloads
            .serialize(persistenceId, expectedValue)
            .equals(payloads.serialize(persistenceId, actualValue));
  }

  private static <T> boolean areBothAbsentOrSame(
      Optional<T> first, Optional<T> second, BiPredicate<T, T> isSame) {
    return first.isPresent() == second.isPresent()
        && (first.isEmpty() || isSame.test(first.get(), second.get()));
  }
}
