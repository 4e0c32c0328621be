package io.tidemark.internal.entityjournal.store;

import io.tidemark.common.JournalException;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalCommand.Entry;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.StreamId;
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
  private final JournalPartitions streams;

  public EventStore(JournalPartitions streams) {
    this.streams = streams;
  }

  /**
   * Encodes an atomic write as an entry to append.
   *
   * @throws JournalException if the write is too large
   */
  public Entry entryOf(String persistenceId, List<StoredEvent> events) {

    long last = events.get(events.size() - 1).sequenceNr();
    return LargeValueStore.entryOf(
        stream(persistenceId),
        last,
        Entry.KEEP_ALL,
        new JournalRecord.Events(streams.node(), events));
  }

  /**
   * Encodes events that a journal migration copies. Without events, the record only raises the
   * entity's highest sequence number.
   *
   * @param origin a negative number that identifies the source journal
   */
  public Entry migrated(String persistenceId, int origin, long highest, List<StoredEvent> events) {
    return LargeValueStore.entryOf(
        stream(persistenceId), highest, Entry.KEEP_ALL, new JournalRecord.Events(origin, events));
  }

  /**
   * Appends the entries if the entity's highest sequence number is {@code highest}. The entries may
   * skip sequence numbers.
   */
  public CompletionStage<Void> append(String persistenceId, long highest, List<Entry> entries) {
    return LargeValueStore.appendAfter(stream(persistenceId), highest, entries)
        .thenApply(head -> null);
  }

  /**
   * Reads the entity's highest sequence number and last offset, which reflect all writes that were
   * acknowledged before the call.
   */
  public CompletionStage<StreamHead> head(String persistenceId) {
    return stream(persistenceId).head();
  }

  /**
   * Creates a replay of the undeleted events between two inclusive sequence numbers.
   *
   * @param head the entity's highest sequence number and last offset, beyond which nothing is replayed
   */
  public EventReplay replay(String persistenceId, StreamHead head, long from, long to) {
    return new EventReplay(stream(persistenceId), head, from, to);
  }

  /** Finds the offset of the record with the entity's last event, or −1 if there is none. */
  public CompletionStage<Long> lastEventOffset(String persistenceId) {
    EntityStream stream = stream(persistenceId);
    return stream.fromHead(
        head -> {
          long[] found = {-1};
          return stream
              .walk(
                  EntityStream.recordByRecord(head, /* minSequenceNr= */ 0),
                  record -> {
                    JournalRecord value = JournalRecord.decode(record.requireValue());
                    if (value instanceof JournalRecord.LargeValueCommit
                        || (value instanceof JournalRecord.Events write
                            && !write.events().isEmpty())) {
                      found[0] = record.offset();
                    }
                    return found[0] < 0;
                  })
              .thenApply(done -> found[0]);
        });
  }

  /** Hides the events up to a sequence number, and lets compaction remove their records. */
  public CompletionStage<Void> delete(String persistenceId, long toSequenceNr) {
    return delete(persistenceId, toSequenceNr, JournalCommand.ANY);
  }

  /**
   * Deletes the events up to a sequence number on behalf of a running actor.
   *
   * @param since the requesting actor's {@link EntityIncarnation#since}, so that the deletion fails
   *     if the entity was purged meanwhile
   */
  public CompletionStage<Void> delete(String persistenceId, long toSequenceNr, long since) {
    return stream(persistenceId)
        .fromHead(
            head ->
                delete(
                    stream(persistenceId, since == JournalCommand.ANY ? head.offset() : since),
                    head,
                    Math.min(toSequenceNr, head.number())));
  }

  /** Appends the marker that deletes the events up to a sequence number, unless an earlier deletion already covers them. */
  private static CompletionStage<Void> delete(EntityStream stream, StreamHead head, long to) {
    // Find the offset from which compaction must keep records. It must spare events that are
    // appended meanwhile, atomic writes with an undeleted event, and the parts of a large write
    // that may still complete.
    long[] keepFrom = {head.offset() + 1};
    boolean[] isNeeded = {to > 0};
    return stream
        .walk(
            new StreamWalk(
                head.offset(), 0, to, EntityStream.PAGE_BYTES, JournalRecord.FIELDS_BYTES),
            record -> {
              JournalRecord value = JournalRecord.fieldsOf(record.requireValue());
              if (StreamLinkHeader.requireIn(record.headers()).number() > to
                  || value instanceof JournalRecord.LargeValuePart) {
                keepFrom[0] =
                    value instanceof JournalRecord.LargeValueCommit commit
                        ? commit.firstPart()
                        : record.offset();
              }
              isNeeded[0] &= EventReplay.deletedBy(record) < to;
              return isNeeded[0];
            })
        .thenCompose(
            done -> {
              if (!isNeeded[0]) {
                return CompletableFuture.completedFuture(null);
              }
              Entry entry = new Entry(0, keepFrom[0], new JournalRecord.EventsDeleted(to).encode());
              return stream
                  .appendBehind(JournalCommand.ANY, JournalCommand.ANY, List.of(entry))
                  .thenApply(result -> null);
            });
  }

  /**
   * Erases an entity's events, snapshots and durable state, so that its sequence numbers restart at
   * 1.
   */
  public CompletionStage<Void> purge(String persistenceId) {
    return purge(new JournalCommand.Purge(persistenceId, "")).thenApply(erased -> null);
  }

  /** Erases an entity completely. If the entity has written more than the command expects, nothing is erased and the result is false. */
  public CompletionStage<Boolean> purge(JournalCommand.Purge purge) {
    return stream(purge.persistenceId()).purge(purge);
  }

  private EntityStream stream(String persistenceId) {
    return stream(persistenceId, JournalCommand.ANY);
  }

  EntityStream stream(String persistenceId, long since) {
    return new EntityStream(streams, StreamId.Kind.EVENTS.of(persistenceId), since);
  }
}
