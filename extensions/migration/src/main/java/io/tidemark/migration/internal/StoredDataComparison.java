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
  private final Set<Characteristic> ofTarget;
  private final boolean hasDeletedStates;
  private final Predicate<String> isVisibleTag;

  /**
   * Creates a comparison that tolerates the differences between these two journals.
   *
   * @param isVisibleTag whether the target can tell that an event has a tag
   */
  StoredDataComparison(
      PayloadSerialization payloads,
      Set<Characteristic> ofSource,
      Set<Characteristic> ofTarget,
      Predicate<String> isVisibleTag) {
    this.payloads = payloads;
    this.ofTarget = ofTarget;
    this.hasDeletedStates =
        ofSource.contains(Characteristic.DELETED_STATES)
            && ofTarget.contains(Characteristic.DELETED_STATES);
    this.isVisibleTag = isVisibleTag;
  }

  /** Returns whether the target's event is a faithful copy of the source's. Tags are compared separately. */
  boolean isSameEvent(EntityEvent source, EntityEvent target) {
    StoredEvent wanted = source.event();
    StoredEvent found = target.event(); boolean wasTimestampRaised = ofTarget.contains(Characteristic.RISING_TIMESTAMPS) && found.timestamp() > wanted.timestamp();
    return wanted.sequenceNr() == found.sequenceNr()
        && wanted.writer().equals(found.writer())
        && wanted.adapterManifest().equals(found.adapterManifest())
        && (isSameTime(wanted.timestamp(), found.timestamp())
            || wasTimestampRaised)
        && isSame(source.id(), wanted.payload(), found.payload())
        && both(wanted.metadata(), found.metadata(), (a, b) -> isSame(source.id(), a, b));
  }

  /** Returns the event's sorted tags, without those that cannot be read back from the target. */
  List<String> tagsOf(EntityEvent event) {
    return event.event().tags().stream().filter(isVisibleTag).sorted().toList();
  }

  boolean isSameSnapshot(String id, Optional<Snapshot> source, Optional<Snapshot> target) {
    return both(
        source,
        target,
        (wanted, found) ->
            wanted.sequenceNr() == found.sequenceNr()
                && isSameTime(wanted.timestamp(), found.timestamp())
                && isSame(id, wanted.state(), found.state())
                && both(wanted.metadata(), found.metadata(), (a, b) -> isSame(id, a, b)));
  }

  boolean isSameState(String id, Optional<State> source, Optional<State> target) {
    return both(
        source.filter(it -> counts(it.value())),
        target.filter(it -> counts(it.value())),
        (wanted, found) ->
            wanted.revision() == found.revision()
                && wanted.timestamp() == found.timestamp()
                && wanted.tag().equals(found.tag())
                && both(wanted.value(), found.value(), (a, b) -> isSame(id, a, b)));
  }

  /** Returns whether both journals can store a durable state with this value. An empty value is a deleted state, which some journals do not keep. */
  boolean counts(Optional<?> value) {
    return hasDeletedStates || value.isPresent();
  }

  private boolean isSameTime(long wanted, long found) {
    return wanted == found || !ofTarget.contains(Characteristic.TIMESTAMPS);
  }

  /**
   * Compares payloads, and deserializes them if their bytes differ. A JSON column, or a plugin that
   * serializes the value again, can change the bytes without changing the value.
   */
  private boolean isSame(String id, SerializedPayload wanted, SerializedPayload found) {
    if (wanted.equals(found)) {
      return true;
    }
    Object one = payloads.read(id, wanted);
    Object other = payloads.read(id, found);
    return Objects.deepEquals(one, other)
        || payloads.write(id, one).equals(payloads.write(id, other));
  }

  private static <T> boolean both(Optional<T> one, Optional<T> other, BiPredicate<T, T> isSame) {
    return one.isPresent() == other.isPresent()
        && (one.isEmpty() || isSame.test(one.get(), other.get()));
  }
}
