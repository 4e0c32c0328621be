package io.tidemark.internal.entityjournal.store;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.PerEntitySequencer;
import io.tidemark.internal.entityjournal.EntityHeads;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalCommand.Entry;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.JournalRecord.SnapshotPart;
import io.tidemark.internal.entityjournal.JournalRecord.SnapshotRange;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.stream.StreamHead;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Saves, loads and deletes entity snapshots in the replicated journal. This class is thread-safe.
 *
 * <p>Because a snapshot can exceed the maximum record size, it is split into parts of one record
 * each. Loading reads the entity's snapshot records from newest to oldest. Each record carries the
 * highest sequence number saved so far, so loading can stop as soon as no older record can have a
 * higher one than the snapshot already found.
 *
 * <p>Invariant: the parts of a saved snapshot are never interleaved with a deletion. Deletions, and
 * all parts after the first, are conditional appends that fail if another writer has changed the
 * entity's snapshots in the meantime.
 */
public final class SnapshotStore {
  private static final int SEARCH_PAGE_BYTES = 16 << 10;

  /**
   * An entity's serialized state as of a sequence number.
   *
   * @param timestamp when the snapshot was taken, in milliseconds since the epoch
   */
  public record Snapshot(
      long sequenceNr,
      long timestamp,
      SerializedPayload state,
      Optional<SerializedPayload> metadata) {
    /** Decodes a snapshot from one of its parts and the joined bytes of all its parts. */
    public static Snapshot decode(SnapshotPart part, ByteBuffer joinedBytes) {
      FieldReader in = new FieldReader(joinedBytes);
      return new Snapshot(
          part.sequenceNr(),
          part.timestamp(),
          SerializedPayload.read(in),
          SerializedPayload.readOptional(in));
    }
  }

  private final JournalPartitions partitions;
  private final PerEntitySequencer sequencer = new PerEntitySequencer();

  public SnapshotStore(JournalPartitions partitions) {
    this.partitions = partitions;
  }

  public CompletionStage<Void> save(String persistenceId, Snapshot snapshot) {
    return save(persistenceId, snapshot, JournalCommand.ANY);
  }

  /**
   * Saves a snapshot on behalf of a running actor.
   *
   * @param asOfOffset the saving actor's {@link EntityIncarnation#asOfOffset}, so that the save
   *     fails if the entity was purged meanwhile
   */
  public CompletionStage<Void> save(String persistenceId, Snapshot snapshot, long asOfOffset) {
    FieldWriter out = new FieldWriter();
    SerializedPayload.write(out, snapshot.state());
    SerializedPayload.writeOptional(out, snapshot.metadata());
    return sequencer.run(
        persistenceId,
        () ->
            appendParts(
                stream(persistenceId, asOfOffset),
                snapshot,
                out.toBuffer(),
                0,
                JournalCommand.ANY));
  }

  /**
   * Appends the parts of an encoded snapshot one at a time, beginning with the given part.
   *
   * @param expectedOffset the offset of the previous part, or {@link JournalCommand#ANY} for the
   *     first part
   */
  private static CompletionStage<Void> appendParts(
      EntityStream stream,
      Snapshot snapshot,
      ByteBuffer encoded,
      int partIndex,
      long expectedOffset) {
    int partBytes =
        Math.min(
            EntityStream.PAGE_BYTES, stream.maxValueBytes() - JournalRecord.LEADING_FIELDS_BYTES);
    int partCount = (encoded.remaining() - 1) / partBytes + 1;
    ByteBuffer bytes =
        encoded.slice(
            partIndex * partBytes,
            Math.min(partBytes, encoded.remaining() - partIndex * partBytes));
    var part =
        new SnapshotPart(snapshot.sequenceNr(), snapshot.timestamp(), partIndex, partCount, bytes);

    return compareAndAppend(
            stream, expectedOffset, new Entry(snapshot.sequenceNr(), Entry.KEEP_ALL, part.encode()))
        .thenCompose(
            offset -> {
              if (part.isLast()) {
                return CompletableFuture.completedFuture(null);
              }
              return appendParts(stream, snapshot, encoded, partIndex + 1, offset);
            });
  }

  /**
   * Loads the snapshot with the highest sequence number in the range. If several have that sequence
   * number, the one that was saved last wins.
   */
  public CompletionStage<Optional<Snapshot>> load(String persistenceId, SnapshotRange range) {
    EntityStream stream = stream(persistenceId, JournalCommand.ANY);
    return sequencer.run(
        persistenceId,
        () ->
            stream.runFromHead(
                head -> runSearch(stream, head, new Search(range, /* maxParts= */ 1))));
  }

  /**
   * Loads the snapshot with the highest sequence number in the range, as the first step of an
   * entity's recovery. It begins by looking up where the entity's stored data ends.
   *
   * @param ifNoSnapshots receives the result of that lookup if the entity has no snapshots, so that
   *     the replay of events need not repeat it. Loading a snapshot can take long, so a replay
   *     after a snapshot does repeat it
   * @param aroundLookup wraps the lookup, and so can delay the reading of records
   */
  public CompletionStage<Optional<Snapshot>> loadForRecovery(
      String persistenceId,
      SnapshotRange range,
      Consumer<EntityHeads> ifNoSnapshots,
      UnaryOperator<CompletionStage<StreamHead>> aroundLookup) {
    EntityStream stream = stream(persistenceId, JournalCommand.ANY);
    return sequencer.run(
        persistenceId,
        () ->
            stream.runFromHead(
                aroundLookup.apply(readHeadForRecovery(stream, ifNoSnapshots)),
                head -> runSearch(stream, head, new Search(range, /* maxParts= */ 1))));
  }

  /**
   * Looks up the entity's last snapshot record. If there is none, and the same response also says
   * where the entity's events end, that response is passed to the callback.
   */
  private static CompletionStage<StreamHead> readHeadForRecovery(
      EntityStream stream, Consumer<EntityHeads> ifNoSnapshots) {
    return stream
        .readEntityHeads()
        .thenCompose(
            heads -> {
              heads.filter(it -> it.snapshots().offset() < 0).ifPresent(ifNoSnapshots);
              if (heads.isEmpty()) {
                return stream.readHead();
              }
              return CompletableFuture.completedFuture(heads.get().snapshots());
            });
  }

  /**
   * Searches the entity's snapshot records from newest to oldest. If the search stops at a snapshot
   * that has more parts than it may hold, this reserves memory for that snapshot and searches
   * again.
   */
  private static CompletionStage<Optional<Snapshot>> runSearch(
      EntityStream stream, StreamHead head, Search search) {
    var walk =
        new StreamWalk(
            head.offset(),
            /* minOffset= */ 0,
            /* minNumber= */ 0,
            SEARCH_PAGE_BYTES,
            Integer.MAX_VALUE);
    return stream
        .readBackwards(walk, search::visit)
        .thenCompose(
            done -> {
              if (search.neededParts == 0) {
                return CompletableFuture.completedFuture(search.assembleSnapshot(stream));
              }
              return stream.withReservedMemory(
                  (long) search.neededParts * EntityStream.PAGE_BYTES,
                  () -> runSearch(stream, head, new Search(search.range, Integer.MAX_VALUE)));
            });
  }

  /**
   * Deletes the snapshots in the range. Compaction can reclaim a snapshot's disk space only when
   * all snapshots saved before it have been deleted too.
   */
  public CompletionStage<Void> delete(String persistenceId, SnapshotRange range) {
    return delete(persistenceId, range, JournalCommand.ANY);
  }

  /**
   * Deletes the snapshots in the range on behalf of a running actor.
   *
   * @param asOfOffset the actor's {@link EntityIncarnation#asOfOffset}, so that the deletion fails
   *     if the entity was purged meanwhile
   */
  public CompletionStage<Void> delete(String persistenceId, SnapshotRange range, long asOfOffset) {
    EntityStream stream = stream(persistenceId, asOfOffset);
    return sequencer.run(
        persistenceId, () -> stream.runFromHead(head -> delete(stream, head, range)));
  }

  /**
   * Appends a deletion if any snapshot is in the range. The deletion lets compaction remove all
   * records before the oldest remaining snapshot.
   */
  private static CompletionStage<Void> delete(
      EntityStream stream, StreamHead head, SnapshotRange range) {
    LivePartFilter liveParts = new LivePartFilter();
    long[] keepFrom = {Entry.KEEP_NONE};
    boolean[] needsDeletion = {false};
    return stream
        .readBackwards(
            new StreamWalk(
                head.offset(),
                /* minOffset= */ 0,
                /* minNumber= */ 0,
                EntityStream.PAGE_BYTES,
                JournalRecord.LEADING_FIELDS_BYTES),
            record -> {
              SnapshotPart part = liveParts.select(record);
              if (part != null && range.contains(part)) {
                needsDeletion[0] = true;
              } else if (part != null) {
                keepFrom[0] = record.offset();
              }
              return true;
            })
        .thenCompose(
            done -> {
              if (!needsDeletion[0]) {
                return CompletableFuture.completedFuture(null);
              }
              Entry deletion = new Entry(0, keepFrom[0], range.encode());
              return compareAndAppend(stream, head.offset(), deletion).thenApply(offset -> null);
            });
  }

  /**
   * Appends an entry if the entity's last snapshot record is at the expected offset, and returns
   * the entry's offset.
   */
  private static CompletionStage<Long> compareAndAppend(
      EntityStream stream, long expectedOffset, Entry entry) {
    return stream
        .compareAndAppend(JournalCommand.ANY, expectedOffset, List.of(entry))
        .thenApply(StreamHead::offset);
  }

  private EntityStream stream(String persistenceId, long asOfOffset) {
    return new EntityStream(partitions, StreamId.Kind.SNAPSHOTS.of(persistenceId), asOfOffset);
  }

  /** Selects the parts of complete, undeleted snapshots from records that are read newest first. */
  private static final class LivePartFilter {
    private final List<SnapshotRange> deletedRanges = new ArrayList<>();

    /** The index of the part that must come next; −1 between snapshots. */
    private int expectedPartIndex = -1;

    /**
     * Examines the next older record. Returns its content if it is a part of a complete, undeleted
     * snapshot, and null otherwise.
     */
    @Nullable SnapshotPart select(Record record) {
      JournalRecord value = JournalRecord.decode(record.requireValue());
      if (value instanceof SnapshotRange range) {
        deletedRanges.add(range);
      } else if (value instanceof SnapshotPart part
          && (part.isLast() || part.index() == expectedPartIndex)) {
        expectedPartIndex = part.index() - 1;
        return deletedRanges.stream().anyMatch(it -> it.contains(part)) ? null : part;
      }
      return null;
    }
  }

  /**
   * Finds the snapshot with the highest sequence number in a range, among records that are read
   * newest first.
   */
  private static final class Search {
    private final LivePartFilter liveParts = new LivePartFilter();
    private final SnapshotRange range;

    /** The parts read so far of the best matching snapshot, in ascending order. */
    private final Deque<SnapshotPart> bestParts = new ArrayDeque<>();

    private final int maxParts;

    /** The part count of the too large snapshot at which the search stopped, or 0 if it did not. */
    private int neededParts;

    Search(SnapshotRange range, int maxParts) {
      this.maxParts = maxParts;
      this.range = range;
    }

    /** Examines the next older record, and returns whether the search must continue. */
    boolean visit(Record record) {
      SnapshotPart part = liveParts.select(record);
      if (part != null && isIncomplete()) {
        bestParts.push(part);
      } else if (part != null
          && part.isLast()
          && range.contains(part)
          && (bestParts.isEmpty() || part.sequenceNr() > bestParts.getFirst().sequenceNr())) {
        bestParts.clear();
        if (part.count() > maxParts) {
          neededParts = part.count();
          return false;
        }
        bestParts.push(part);
      }
      long maxRemainingSequenceNr =
          Math.min(
              range.maxSequenceNr(), StreamLinkHeader.requireIn(record.headers()).sequenceNr());
      return bestParts.isEmpty()
          || isIncomplete()
          || bestParts.getFirst().sequenceNr() < maxRemainingSequenceNr;
    }

    /** Returns whether earlier parts of the best snapshot so far have yet to be read. */
    private boolean isIncomplete() {
      return !bestParts.isEmpty() && bestParts.getFirst().index() > 0;
    }

    /**
     * Joins and decodes the parts of the snapshot that was found, if any. It throws if a part is
     * missing.
     */
    Optional<Snapshot> assembleSnapshot(EntityStream stream) {
      if (bestParts.isEmpty()) {
        return Optional.empty();
      }
      SnapshotPart first = bestParts.getFirst();
      if (bestParts.size() != first.count()) {
        throw stream.newException(
            ErrorCode.CORRUPT_MESSAGE,
            "its snapshot %s has only %s of %s parts"
                .formatted(first.sequenceNr(), bestParts.size(), first.count()));
      }
      ByteBuffer encoded =
          ByteBuffer.allocate(bestParts.stream().mapToInt(it -> it.bytes().remaining()).sum());
      bestParts.forEach(it -> encoded.put(it.bytes()));
      return Optional.of(Snapshot.decode(first, encoded.flip()));
    }
  }
}
