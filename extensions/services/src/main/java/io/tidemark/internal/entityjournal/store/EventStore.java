package io.tidemark.internal.entityjournal.store;

import io.tidemark.common.JournalException;
import io.tidemark.internal.entityjournal.DeletionSummary;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalCommand.Entry;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.stream.StreamHead;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Appends, replays and deletes entities' events in the replicated journal. This class is
 * thread-safe.
 *
 * <p>Each of Akka's atomic writes becomes one record, which carries the sequence number of its last
 * event; {@link LargeValueStore} splits writes that are too large for that. A deletion appends a
 * marker that hides the events at once, and log compaction removes them later.
 */
public final class EventStore {
  private final JournalPartitions partitions;

  public EventStore(JournalPartitions partitions) {
    this.partitions = partitions;
  }

  /**
   * Encodes an atomic write as an entry to append.
   *
   * @throws JournalException if the write is too large
   */
  public Entry encodeWrite(String persistenceId, List<StoredEvent> events) {

    long lastSequenceNr = events.get(events.size() - 1).sequenceNr();
    return LargeValueStore.encodeEntry(
        stream(persistenceId),
        lastSequenceNr,
        Entry.KEEP_ALL,
        new JournalRecord.Events(partitions.brokerId(), events));
  }

  /**
   * Appends the entries if the entity's highest sequence number is {@code expectedSequenceNr}. The
   * entries may skip sequence numbers.
   */
  public CompletionStage<Void> append(
      String persistenceId, long expectedSequenceNr, List<Entry> entries) {
    return LargeValueStore.appendAfter(stream(persistenceId), expectedSequenceNr, entries)
        .thenApply(head -> null);
  }

  /**
   * Reads the entity's highest sequence number and last offset, which reflect all writes that were
   * acknowledged before the call.
   */
  public CompletionStage<StreamHead> readHead(String persistenceId) {
    return stream(persistenceId).readHead();
  }

  /**
   * Reads where a replay up to a sequence number can begin. The result is the entity's head, or an
   * earlier record that has reached the sequence number and yields the same events (J22).
   */
  public CompletionStage<StreamHead> readReplayStart(String persistenceId, long toSequenceNr) {
    EntityStream stream = stream(persistenceId);
    if (toSequenceNr == Long.MAX_VALUE) {
      return stream.readHead();
    }
    // A replica that does not know waypoints responds as if the entity had no events.
    return stream
        .readWaypoint(toSequenceNr)
        .thenCompose(
            start ->
                start.offset() < 0 ? stream.readHead() : CompletableFuture.completedFuture(start));
  }

  /**
   * Creates a replay of the undeleted events between two inclusive sequence numbers.
   *
   * @param head the entity's highest sequence number and last offset, beyond which nothing is
   *     replayed
   */
  public EventReplay replay(
      String persistenceId, StreamHead head, long fromSequenceNr, long toSequenceNr) {
    return new EventReplay(stream(persistenceId), head, fromSequenceNr, toSequenceNr);
  }

  /** Hides the events up to a sequence number, and lets compaction remove their records. */
  public CompletionStage<Void> delete(String persistenceId, long toSequenceNr) {
    return delete(persistenceId, toSequenceNr, JournalCommand.ANY);
  }

  /**
   * Deletes the events up to a sequence number on behalf of a running actor.
   *
   * @param asOfOffset the requesting actor's {@link EntityIncarnation#asOfOffset}, so that the
   *     deletion fails if the entity was purged meanwhile
   */
  public CompletionStage<Void> delete(String persistenceId, long toSequenceNr, long asOfOffset) {
    return stream(persistenceId)
        .runFromHead(
            head ->
                delete(
                    stream(
                        persistenceId,
                        asOfOffset == JournalCommand.ANY ? head.offset() : asOfOffset),
                    head,
                    Math.min(toSequenceNr, head.sequenceNr())));
  }

  /**
   * Appends the marker that deletes the events up to a sequence number, unless an earlier deletion
   * already covers them.
   */
  private static CompletionStage<Void> delete(
      EntityStream stream, StreamHead head, long toSequenceNr) {
    // Find the offset from which compaction must keep records. It must spare events that are
    // appended meanwhile, atomic writes with an undeleted event, and the parts of a large write
    // that may still complete.
    long[] keepFrom = {head.offset() + 1};
    // The records from the second offset back to the first are those that become removable.
    long[] alreadyRemovableBelow = {0};
    long[] lastRemovable = {head.offset()};
    boolean[] needsDeletion = {toSequenceNr > 0};
    return stream
        .readBackwards(
            new StreamWalk(
                head.offset(),
                0,
                toSequenceNr,
                EntityStream.PAGE_BYTES,
                JournalRecord.LEADING_FIELDS_BYTES),
            record -> {
              JournalRecord value = JournalRecord.decodeLeadingFields(record.requireValue());
              StreamLinkHeader link = StreamLinkHeader.requireIn(record.headers());
              if (link.sequenceNr() > toSequenceNr
                  || value instanceof JournalRecord.LargeValuePart) {
                keepFrom[0] =
                    value instanceof JournalRecord.LargeValueCommit commit
                        ? commit.firstPart()
                        : record.offset();
                lastRemovable[0] = link.previousOffset();
              }
              alreadyRemovableBelow[0] =
                  Math.max(alreadyRemovableBelow[0], KeepFromHeader.keepFromOffset(record));
              needsDeletion[0] &= EventReplay.deletionBoundOf(record) < toSequenceNr;
              return needsDeletion[0];
            })
        .thenCompose(
            done -> {
              if (!needsDeletion[0]) {
                return CompletableFuture.completedFuture(null);
              }
              return summarize(stream, alreadyRemovableBelow[0], lastRemovable[0])
                  .thenCompose(
                      summary -> {
                        var marker = new JournalRecord.EventsDeleted(toSequenceNr, summary);
                        Entry entry = new Entry(0, keepFrom[0], marker.encode());
                        return stream.compareAndAppend(
                            JournalCommand.ANY, JournalCommand.ANY, List.of(entry));
                      })
                  .thenApply(result -> null);
            });
  }

  /** Summarizes the entity's records between two inclusive offsets, for queries that miss them. */
  private static CompletionStage<DeletionSummary> summarize(
      EntityStream stream, long firstOffset, long lastOffset) {
    if (lastOffset < firstOffset) {
      return CompletableFuture.completedFuture(DeletionSummary.NONE);
    }
    DeletionSummarizer summarizer = new DeletionSummarizer();
    var walk =
        new StreamWalk(lastOffset, firstOffset, 0, EntityStream.PAGE_BYTES, Integer.MAX_VALUE);
    return stream.readBackwards(walk, summarizer::add).thenApply(done -> summarizer.finish());
  }

  /**
   * Erases an entity's events, snapshots and durable state, so that its sequence numbers restart at
   * 1.
   */
  public CompletionStage<Void> purge(String persistenceId, String stateTag) {
    return stream(persistenceId).purge(new JournalCommand.Purge(persistenceId, stateTag));
  }

  private EntityStream stream(String persistenceId) {
    return stream(persistenceId, JournalCommand.ANY);
  }

  EntityStream stream(String persistenceId, long asOfOffset) {
    return new EntityStream(partitions, StreamId.Kind.EVENTS.of(persistenceId), asOfOffset);
  }
}
