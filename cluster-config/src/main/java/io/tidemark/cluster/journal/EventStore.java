package io.tidemark.cluster.journal;

import io.tidemark.cluster.journal.JournalCommand.Entry;
import io.tidemark.common.JournalException;
import io.tidemark.stream.Head;
import io.tidemark.stream.StreamLink;
import io.tidemark.stream.StreamWalk;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The events of entities. A record is one atomic write, and its number is that of its last event.
 * Thread-safe.
 */
public final class EventStore {
  private final Streams streams;

  public EventStore(Streams streams) {
    this.streams = streams;
  }

  /**
   * The record of an atomic write.
   *
   * @throws JournalException when it is too large
   */
  public Entry entryOf(String persistenceId, List<StoredEvent> events) {
    ByteBuffer value = new JournalRecord.Events(streams.node(), events).encode();
    long last = events.get(events.size() - 1).sequenceNr();
    EntityStream stream = stream(persistenceId);
    if (value.remaining() > stream.room()) {
      throw stream.tooLarge("the write up to event " + last, value.remaining());
    }
    return new Entry(last, Entry.KEEP_ALL, value);
  }

  /** A record without events, which uses up the numbers up to this one. */
  public Entry skipTo(long sequenceNr) {
    return new Entry(
        sequenceNr, Entry.KEEP_ALL, new JournalRecord.Events(streams.node(), List.of()).encode());
  }

  /**
   * Appends records if the entity's highest sequence number is this one.
   *
   * <p>A command waits for the one before it. Otherwise, when that one is refused, it could fit
   * behind the events of the other writer.
   */
  public CompletionStage<Void> append(String persistenceId, long highest, List<Entry> entries) {
    EntityStream stream = stream(persistenceId);
    int overhead = JournalCommand.RECORD_BYTES + 3 * stream.id().key().length();
    int count = 1;
    long bytes = entries.get(0).value().remaining();
    while (count < entries.size()
        && (bytes += overhead + entries.get(count).value().remaining()) <= stream.room()) {
      count++;
    }
    CompletionStage<Void> first = stream.appendAfter(highest, entries.subList(0, count));
    long written = entries.get(count - 1).number();
    List<Entry> rest = entries.subList(count, entries.size());
    return rest.isEmpty() ? first : first.thenCompose(done -> append(persistenceId, written, rest));
  }

  /** Includes all writes that were acknowledged, or sent from this node, before the call. */
  public CompletionStage<Head> head(String persistenceId) {
    return stream(persistenceId).head();
  }

  /** Reads the undeleted events between two inclusive sequence numbers, up to a head. */
  public Replay replay(String persistenceId, Head head, long from, long to) {
    return new Replay(stream(persistenceId), head, from, to);
  }

  /** The offset of the record with the entity's last event; −1 when it has none. */
  public CompletionStage<Long> lastEventOffset(String persistenceId) {
    EntityStream stream = stream(persistenceId);
    return stream.fromHead(
        head -> {
          long[] found = {-1};
          return stream
              .walk(
                  new StreamWalk(head.offset(), 0, 0, 0, Integer.MAX_VALUE),
                  record -> {
                    if (JournalRecord.decode(record.value()) instanceof JournalRecord.Events it
                        && !it.events().isEmpty()) {
                      found[0] = record.offset();
                    }
                    return found[0] < 0;
                  })
              .thenApply(done -> found[0]);
        });
  }

  /** Hides the events up to a sequence number, and lets the cleaner remove their records. */
  public CompletionStage<Void> delete(String persistenceId, long toSequenceNr) {
    EntityStream stream = stream(persistenceId);
    return stream.fromHead(head -> delete(stream, head, Math.min(toSequenceNr, head.number())));
  }

  private static CompletionStage<Void> delete(EntityStream stream, Head head, long to) {
    // Later events may be appended meanwhile. An atomic write stays until its last event is
    // deleted.
    long[] keepFrom = {head.offset() + 1};
    boolean[] isNeeded = {to > 0};
    return stream
        .walk(
            new StreamWalk(
                head.offset(), 0, to, EntityStream.PAGE_BYTES, JournalRecord.FIELDS_BYTES),
            record -> {
              if (StreamLink.in(record.headers()).number() > to) {
                keepFrom[0] = record.offset();
              }
              isNeeded[0] &= Replay.deletedBy(record) < to;
              return isNeeded[0];
            })
        .thenCompose(
            done -> {
              if (!isNeeded[0]) {
                return CompletableFuture.completedFuture(null);
              }
              Entry entry = new Entry(0, keepFrom[0], new JournalRecord.EventsDeleted(to).encode());
              return stream
                  .append(JournalCommand.ANY, JournalCommand.ANY, List.of(entry))
                  .thenApply(result -> null);
            });
  }

  /** Removes all streams of an entity, so that it starts again at number 1. */
  public CompletionStage<Void> purge(String persistenceId) {
    // Snapshots first: after a failure in between, the entity must not recover from one alone.
    return new EntityStream(streams, StreamId.Kind.SNAPSHOTS.of(persistenceId))
        .purge()
        .thenCompose(done -> stream(persistenceId).purge())
        .thenCompose(
            done -> new EntityStream(streams, StreamId.Kind.STATE.of(persistenceId)).purge());
  }

  private EntityStream stream(String persistenceId) {
    return new EntityStream(streams, StreamId.Kind.EVENTS.of(persistenceId));
  }
}
