package io.tidemark.migration.internal;

import akka.persistence.journal.Tagged;
import akka.persistence.state.javadsl.GetObjectResult;
import io.tidemark.common.JournalException;
import io.tidemark.entities.internal.journal.PayloadSerialization;
import io.tidemark.internal.entityjournal.JournalRecord.State;
import io.tidemark.internal.entityjournal.store.SnapshotStore.Snapshot;
import io.tidemark.migration.internal.journal.EntityEvent;
import io.tidemark.migration.internal.journal.EntityFingerprint;
import io.tidemark.migration.internal.journal.MigrationErrors;
import io.tidemark.migration.internal.journal.ResultCursor;
import io.tidemark.migration.internal.journal.StoredJournal;
import java.nio.ByteBuffer;
import java.util.Optional;
import scala.Option;

/**
 * Verifies during a journal migration that an entity has the same events, snapshot and durable
 * state in the source and the target.
 *
 * <p>Where it can, the migration reads tables and topics directly. Comparing the journals only in
 * that same way would not reveal data that this direct access overlooks. This class therefore also
 * loads the entity through each journal's own Akka Persistence plugins, as a real recovery would,
 * and compares counts and checksums.
 */
record RecoveryVerifier(
    StoredJournal source,
    StoredJournal target,
    StoredDataComparison comparison,
    PayloadSerialization payloads) {
  /**
   * The events of an entity that have been verified.
   *
   * @param lastSequenceNr the highest verified sequence number, or 0
   * @param editHash a hash that changes if these events are edited in either journal, which voids
   *     the result
   */
  record VerifiedEvents(long deletedTo, long lastSequenceNr, long count, long editHash) {
    static final VerifiedEvents NONE =
        new VerifiedEvents(
            /* deletedTo= */ 0, /* lastSequenceNr= */ 0, /* count= */ 0, /* editHash= */ 0);
  }

  /**
   * Verifies an entity's events up to the fingerprint's highest sequence number, skipping those
   * that were verified earlier and have not changed.
   */
  VerifiedEvents verifyEvents(
      String persistenceId, EntityFingerprint fingerprint, VerifiedEvents earlier) {
    long toSequenceNr = fingerprint.highestSequenceNr();
    long deletedTo = source.readDeletedTo(persistenceId, toSequenceNr);
    // Take the hash before comparing, so that the next round notices a concurrent edit.
    long editHash = combinedEditHash(persistenceId, toSequenceNr);
    boolean canResume =
        earlier.count() > 0
            && earlier.deletedTo() == deletedTo
            && earlier.editHash() == combinedEditHash(persistenceId, earlier.lastSequenceNr());
    long fromSequenceNr = canResume ? earlier.lastSequenceNr() : 1;
    Digest expected = replay(source, persistenceId, fromSequenceNr, toSequenceNr);
    Digest actual = replay(target, persistenceId, fromSequenceNr, toSequenceNr);
    requireEqual(persistenceId, "the count of recovered events", expected.count, actual.count);
    VerifiedEvents stored = verifyStoredEvents(persistenceId, fromSequenceNr, toSequenceNr);
    requireEqual(persistenceId, "the checksum of recovered events", expected.hash, actual.hash);
    long count = stored.count();
    if (canResume) {
      // The last event of the earlier check was read again, and must count only once.
      count += earlier.count() - 1;
    }
    if (fingerprint.eventCount() != EntityFingerprint.UNKNOWN) {
      requireEqual(persistenceId, "the count of stored events", fingerprint.eventCount(), count);
    }
    if (!source.plugins().hasEventAdapters()) {
      requireEqual(persistenceId, "the count of events", expected.count, stored.count());
    }
    return new VerifiedEvents(deletedTo, stored.lastSequenceNr(), count, editHash);
  }

  /**
   * Returns a hash that changes if either journal shows an edit of the events up to this sequence
   * number.
   */
  private long combinedEditHash(String persistenceId, long toSequenceNr) {
    return EntityFingerprint.mix(source.readEditHash(persistenceId, toSequenceNr))
        + target.readEditHash(persistenceId, toSequenceNr);
  }

  /** Compares the stored events, because a replay omits tags and sometimes timestamps. */
  private VerifiedEvents verifyStoredEvents(
      String persistenceId, long fromSequenceNr, long toSequenceNr) {
    long lastSequenceNr = 0;
    long count = 0;
    try (ResultCursor<EntityEvent> expected =
            source.readEvents(persistenceId, fromSequenceNr, toSequenceNr);
        ResultCursor<EntityEvent> actual =
            target.readEvents(persistenceId, fromSequenceNr, toSequenceNr)) {
      for (EntityEvent event = expected.next(); event != null; event = expected.next()) {
        EntityEvent targetEvent = actual.next();
        lastSequenceNr = event.sequenceNr();
        count++;
        if (targetEvent == null || !comparison.isSameEvent(event, targetEvent)) {
          throw MigrationErrors.entityMismatch(
              persistenceId, "the target has another event at sequence number " + lastSequenceNr);
        }
        requireEqual(
            persistenceId,
            "the list of tags of event " + lastSequenceNr,
            comparison.visibleTagsOf(event),
            comparison.visibleTagsOf(targetEvent));
      }
      if (actual.next() != null) {
        throw MigrationErrors.entityMismatch(
            persistenceId, "the target has more events after sequence number " + lastSequenceNr);
      }
    }
    return new VerifiedEvents(/* deletedTo= */ 0, lastSequenceNr, count, /* editHash= */ 0);
  }

  /**
   * Verifies that both journals' plugins report the highest sequence number that the fingerprint
   * has.
   */
  void verifyHighestSequenceNr(String persistenceId, EntityFingerprint fingerprint) {
    long expected = source.plugins().readHighestSequenceNr(persistenceId);
    requireEqual(
        persistenceId,
        "the highest sequence number",
        expected,
        target.plugins().readHighestSequenceNr(persistenceId));
    requireEqual(
        persistenceId,
        "the highest checked sequence number",
        expected,
        fingerprint.highestSequenceNr());
  }

  /**
   * Verifies that the entity's latest snapshot is the same in both journals, and returns the
   * source's.
   */
  Optional<Snapshot> verifySnapshot(String persistenceId) {
    requireEqual(
        persistenceId,
        "the recovered snapshot",
        describeRecoveredSnapshot(source, persistenceId),
        describeRecoveredSnapshot(target, persistenceId));
    Optional<Snapshot> stored = source.readLatestSnapshot(persistenceId);
    if (!comparison.isSameSnapshot(
        persistenceId, stored, target.readLatestSnapshot(persistenceId))) {
      throw MigrationErrors.entityMismatch(persistenceId, "the target has another latest snapshot");
    }
    return stored;
  }

  /**
   * Verifies that the entity's durable state is the same in both journals, and returns the
   * source's.
   */
  Optional<State> verifyState(String persistenceId) {
    requireEqual(
        persistenceId,
        "the recovered durable state",
        describeRecoveredState(source, persistenceId),
        describeRecoveredState(target, persistenceId));
    Optional<State> stored = source.readState(persistenceId);
    if (!comparison.isSameState(persistenceId, stored, target.readState(persistenceId))) {
      throw MigrationErrors.entityMismatch(persistenceId, "the target has another durable state");
    }
    return stored;
  }

  /** Replays events through the journal's plugin, and returns their count and checksum. */
  private Digest replay(
      StoredJournal journal, String persistenceId, long fromSequenceNr, long toSequenceNr) {
    Digest digest = new Digest(payloads, persistenceId);
    journal
        .plugins()
        .replay(
            persistenceId,
            fromSequenceNr,
            toSequenceNr,
            Long.MAX_VALUE,
            event -> {
              digest.mix(event.sequenceNr()).mix(event.manifest().hashCode());
              digest.add(
                  event.payload() instanceof Tagged tagged ? tagged.payload() : event.payload(),
                  event.metadata());
            });
    return digest;
  }

  /**
   * Loads the latest snapshot through the plugin, and describes it in a form that serves both for
   * comparing and for an error message.
   */
  private String describeRecoveredSnapshot(StoredJournal journal, String persistenceId) {
    return journal
        .plugins()
        .loadLatestSnapshot(persistenceId)
        .map(
            selected ->
                "sequence number %s with checksum %x"
                    .formatted(
                        selected.metadata().sequenceNr(),
                        new Digest(payloads, persistenceId)
                            .add(selected.snapshot(), selected.metadata().metadata())
                            .hash))
        .orElse("missing");
  }

  /**
   * Loads the durable state through the plugin, and describes it in a form that serves both for
   * comparing and for an error message.
   */
  private String describeRecoveredState(StoredJournal journal, String persistenceId) {
    if (!journal.canStoreStateOf(persistenceId)) {
      return "missing";
    }
    GetObjectResult<?> recovered = journal.plugins().loadState(persistenceId);
    Digest digest = new Digest(payloads, persistenceId);
    recovered.value().ifPresent(it -> digest.add(it, Option.empty()));
    if (recovered.revision() <= 0 || !comparison.isStorableInBoth(recovered.value())) {
      return "missing";
    }
    return "revision %s with checksum %x".formatted(recovered.revision(), digest.hash);
  }

  private static void requireEqual(
      String persistenceId, String description, Object expected, Object actual) {
    if (!expected.equals(actual)) {
      throw MigrationErrors.entityMismatch(
          persistenceId,
          "%s is %s in the source, and %s in the target".formatted(description, expected, actual));
    }
  }

  /**
   * A running checksum of recovered objects, which avoids holding an entity's history in memory.
   */
  private static final class Digest {
    private final PayloadSerialization payloads;
    private final String persistenceId;
    private long count;
    private long hash;

    Digest(PayloadSerialization payloads, String persistenceId) {
      this.payloads = payloads;
      this.persistenceId = persistenceId;
    }

    Digest add(Object value, Option<Object> metadata) {
      count++;
      mix(value.getClass().getName().hashCode()).mix(contentHashOf(value));
      return mix(metadata.isDefined() ? contentHashOf(metadata.get()) : 0);
    }

    Digest mix(long value) {
      hash = EntityFingerprint.mix(hash + value);
      return this;
    }

    /**
     * Hashes a value's serialized bytes regardless of their order, because a serializer may write a
     * set in any order. The stored payloads are compared separately.
     */
    private long contentHashOf(Object value) {
      ByteBuffer bytes;
      try {
        bytes = payloads.serialize(persistenceId, value).bytes();
      } catch (JournalException e) {
        // An application may read old classes that it can no longer write.
        return 0;
      }
      long sum = 0;
      while (bytes.hasRemaining()) {
        sum += EntityFingerprint.mix(EntityFingerprint.mix(bytes.get()));
      }
      return sum;
    }
  }
}
