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
   * @param last the highest verified sequence number, or 0
   * @param stamp a hash that changes if these events are edited in either journal, which voids the
   *     result
   */
  record Proven(long deletedTo, long last, long count, long stamp) {
    static final Proven NOTHING = new Proven(/* deletedTo= */ 0, /* lastSequenceNr= */ 0, /* count= */ 0, /* editHash= */ 0);
  }

  /**
   * Verifies an entity's events up to the fingerprint's highest sequence number, skipping those
   * that were verified earlier and have not changed.
   */
  Proven events(String id, EntityFingerprint version, Proven earlier) {
    long to = version.highest();
    long deletedTo = source.deletedTo(id, to);
    // Take the hash before comparing, so that the next round notices a concurrent edit.
    long stamp = stamp(id, to);
    boolean continues =
        earlier.count() > 0
            && earlier.deletedTo() == deletedTo
            && earlier.stamp() == stamp(id, earlier.last());
    long from = continues ? earlier.last() : 1;
    Digest wanted = replay(source, id, from, to);
    Digest found = replay(target, id, from, to);
    require(id, "the count of recovered events", wanted.count, found.count);
    Proven stored = storedEvents(id, from, to);
    require(id, "the checksum of recovered events", wanted.hash, found.hash);
    long count = stored.count();
if (continues) {
// The last event of the earlier check was read again, and must count only once.
count += earlier.count() - 1; }
    if (version.events() != EntityFingerprint.UNKNOWN) {
      require(id, "the count of stored events", version.events(), count);
    }
    if (!source.plugins().hasAdapters()) {
      require(id, "the count of events", wanted.count, stored.count());
    }
    return new Proven(deletedTo, stored.last(), count, stamp);
  }

  /** Returns a hash that changes if either journal shows an edit of the events up to this sequence number. */
  private long stamp(String id, long to) {
    return EntityFingerprint.mix(source.stamp(id, to)) + target.stamp(id, to);
  }

  /** Compares the stored events, because a replay omits tags and sometimes timestamps. */
  private Proven storedEvents(String id, long from, long to) {
    long last = 0;
    long count = 0;
    try (ResultCursor<EntityEvent> wanted = source.events(id, from, to);
        ResultCursor<EntityEvent> found = target.events(id, from, to)) {
      for (EntityEvent event = wanted.next(); event != null; event = wanted.next()) {
        EntityEvent other = found.next();
        last = event.number();
        count++;
        if (other == null || !comparison.isSameEvent(event, other)) {
          throw MigrationErrors.ofEntity(
              id, "the target has another event at sequence number " + last);
        }
        require(
            id,
            "the list of tags of event " + last,
            comparison.tagsOf(event),
            comparison.tagsOf(other));
      }
      if (found.next() != null) {
        throw MigrationErrors.ofEntity(
            id, "the target has more events after sequence number " + last);
      }
    }
    return new Proven(/* deletedTo= */ 0, last, count, /* editHash= */ 0);
  }

  /** Verifies that both journals' plugins report the highest sequence number that the fingerprint has. */
  void highest(String id, EntityFingerprint version) {
    long wanted = source.plugins().highest(id);
    require(id, "the highest sequence number", wanted, target.plugins().highest(id));
    require(id, "the highest checked sequence number", wanted, version.highest());
  }

  /** Verifies that the entity's latest snapshot is the same in both journals, and returns the source's. */
  Optional<Snapshot> snapshot(String id) {
    require(id, "the recovered snapshot", snapshotIn(source, id), snapshotIn(target, id));
    Optional<Snapshot> stored = source.latestSnapshot(id);
    if (!comparison.isSameSnapshot(id, stored, target.latestSnapshot(id))) {
      throw MigrationErrors.ofEntity(id, "the target has another latest snapshot");
    }
    return stored;
  }

  /** Verifies that the entity's durable state is the same in both journals, and returns the source's. */
  Optional<State> state(String id) {
    require(id, "the recovered durable state", stateIn(source, id), stateIn(target, id));
    Optional<State> stored = source.state(id);
    if (!comparison.isSameState(id, stored, target.state(id))) {
      throw MigrationErrors.ofEntity(id, "the target has another durable state");
    }
    return stored;
  }

  /** Replays events through the journal's plugin, and returns their count and checksum. */
  private Digest replay(StoredJournal journal, String id, long from, long to) {
    Digest digest = new Digest(payloads, id);
    journal
        .plugins()
        .replay(
            id,
            from,
            to,
            Long.MAX_VALUE,
            event -> {
              digest.mix(event.sequenceNr()).mix(event.manifest().hashCode());
              digest.add(
                  event.payload() instanceof Tagged tagged ? tagged.payload() : event.payload(),
                  event.metadata());
            });
    return digest;
  }

  /** Loads the latest snapshot through the plugin, and describes it in a form that serves both for comparing and for an error message. */
  private String snapshotIn(StoredJournal journal, String id) {
    return journal
        .plugins()
        .latestSnapshot(id)
        .map(
            selected ->
                "sequence number %s with checksum %x"
                    .formatted(
                        selected.metadata().sequenceNr(),
                        new Digest(payloads, id)
                            .add(selected.snapshot(), selected.metadata().metadata())
                            .hash))
        .orElse("missing");
  }

  /** Loads the durable state through the plugin, and describes it in a form that serves both for comparing and for an error message. */
  private String stateIn(StoredJournal journal, String id) {
    if (!journal.storesStateOf(id)) {
      return "missing";
    }
    GetObjectResult<?> found = journal.plugins().state(id);
    Digest digest = new Digest(payloads, id);
    found.value().ifPresent(it -> digest.add(it, Option.empty()));
    if (found.revision() <= 0 || !comparison.counts(found.value())) { return "missing"; } return "revision %s with checksum %x".formatted(found.revision(), digest.hash)
        ;
  }

  private static void require(String id, String what, Object wanted, Object found) {
    if (!wanted.equals(found)) {
      throw MigrationErrors.ofEntity(
          id, "%s is %s in the source, and %s in the target".formatted(what, wanted, found));
    }
  }

  /**
   * A running checksum of recovered objects, which avoids holding an entity's history in memory.
   */
  private static final class Digest {
    private final PayloadSerialization payloads;
    private final String id;
    private long count;
    private long hash;

    Digest(PayloadSerialization payloads, String id) {
      this.payloads = payloads;
      this.id = id;
    }

    Digest add(Object value, Option<Object> metadata) {
      count++;
      mix(value.getClass().getName().hashCode()).mix(contentOf(value));
      return mix(metadata.isDefined() ? contentOf(metadata.get()) : 0);
    }

    Digest mix(long value) {
      hash = EntityFingerprint.mix(hash + value);
      return this;
    }

    /**
     * Hashes a value's serialized bytes regardless of their order, because a serializer may write a
     * set in any order. The stored payloads are compared separately.
     */
    private long contentOf(Object value) {
      ByteBuffer bytes;
      try {
        bytes = payloads.write(id, value).bytes();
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
