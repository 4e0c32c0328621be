package io.tidemark.internal.entityjournal.store;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalCommand.Entry;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.JournalRecord.LargeValueCommit;
import io.tidemark.internal.entityjournal.JournalRecord.LargeValuePart;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.stream.StreamHead;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Stores atomic writes of events, and durable states, that exceed the journal's maximum record
 * size.
 *
 * <p>The value is split into {@link LargeValuePart} records, which do not advance the entity's
 * sequence number. A final {@link LargeValueCommit} record makes it visible, so a crash never
 * exposes half a write (J1). Readers follow a link from each of an entity's records to the previous
 * one. The commit record's link bypasses the parts, so that they are read only when the value is
 * needed.
 *
 * <p>Invariant: although other entities' records may lie between the first part and the commit
 * record, no other write to this entity's events (or to its durable state) does.
 */
public final class LargeValueStore {
  /** The maximum size of a value, of which writers and readers hold several copies on the heap. */
  private static final int MAX_BYTES = 64 << 20;

  private LargeValueStore() {}

  /**
   * Joins the parts into the encoded events or state. The result is empty if the value was deleted
   * and compaction has removed its parts.
   */
  public static CompletionStage<Optional<ByteBuffer>> load(
      JournalPartitions partitions, StreamId id, LargeValueCommit commit) {
    return load(new EntityStream(partitions, id), commit)
        .thenApply(Optional::of)
        .exceptionallyCompose(
            failure ->
                EntityStream.isConcurrentChange(failure)
                    ? CompletableFuture.completedFuture(Optional.empty())
                    : CompletableFuture.failedFuture(failure));
  }

  /** Reserves memory for a value, and then reads and joins its parts. */
  static CompletionStage<ByteBuffer> load(EntityStream stream, LargeValueCommit commit) {
    long maxValueBytes =
        Math.min(MAX_BYTES, (commit.lastPart() - commit.firstPart() + 1) * stream.maxValueBytes());
    return stream.withReservedMemory(maxValueBytes, () -> readAndJoinParts(stream, commit));
  }

  private static CompletionStage<ByteBuffer> readAndJoinParts(
      EntityStream stream, LargeValueCommit commit) {
    Deque<ByteBuffer> parts = new ArrayDeque<>();
    return stream
        .readBackwards(
            new StreamWalk(
                commit.lastPart(),
                commit.firstPart(),
                0,
                EntityStream.PAGE_BYTES,
                Integer.MAX_VALUE),
            it ->
                parts.offerFirst(
                    ((LargeValuePart) JournalRecord.decode(it.requireValue())).bytes()))
        .thenApply(
            done -> {
              ByteBuffer value =
                  ByteBuffer.allocate(parts.stream().mapToInt(ByteBuffer::remaining).sum());
              parts.forEach(value::put);
              return value.flip();
            });
  }

  /**
   * Encodes events or a durable state as an entry to append.
   *
   * @param keepFrom the offset below which compaction may remove the entity's earlier records
   * @throws JournalException if the value exceeds {@link #MAX_BYTES}, or its tags do not fit into
   *     one record
   */
  static Entry encodeEntry(
      EntityStream stream, long sequenceNr, long keepFrom, JournalRecord record) {
    ByteBuffer value = record.encode();
    if (value.remaining() > stream.maxValueBytes()) {
      requireMaxSize(stream, "write " + sequenceNr, value, MAX_BYTES);
      requireMaxSize(
          stream,
          "the list of tags of write " + sequenceNr,
          encodeCommit(record, Long.MAX_VALUE, Long.MAX_VALUE),
          stream.maxValueBytes());
    }
    return new Entry(sequenceNr, keepFrom, value);
  }

  private static void requireMaxSize(
      EntityStream stream, String description, ByteBuffer value, int maxBytes) {
    if (value.remaining() > maxBytes) {
      throw stream.newException(
          ErrorCode.MESSAGE_TOO_LARGE,
          "%s has %s bytes, but the limit is %s. Make it smaller"
              .formatted(description, value.remaining(), maxBytes));
    }
  }

  /**
   * Encodes the commit record for a value. It repeats the value's tags, so that replicas can index
   * the value without reading its parts.
   */
  private static ByteBuffer encodeCommit(
      JournalRecord record, long firstPartOffset, long lastPartOffset) {
    if (record instanceof JournalRecord.Events write) {
      List<String> tags =
          write.events().stream().flatMap(it -> it.tags().stream()).distinct().toList();
      return new LargeValueCommit(firstPartOffset, lastPartOffset, tags).encode();
    }
    var state = (JournalRecord.State) record;
    return new LargeValueCommit(firstPartOffset, lastPartOffset, List.of(state.tag())).encode();
  }

  /**
   * Appends entries of any size, provided that the stream's highest sequence number is {@code
   * expectedSequenceNr}.
   *
   * <p>If several commands are needed, each waits for the previous one. Otherwise, after the first
   * was rejected because of a second writer, the next could happen to continue that writer's
   * events.
   */
  static CompletionStage<StreamHead> appendAfter(
      EntityStream stream, long expectedSequenceNr, List<Entry> entries) {
    int overhead = JournalCommand.RECORD_OVERHEAD_BYTES + 3 * stream.id().key().length();
    int maxBytes = stream.maxValueBytes();
    int count = 1;
    long bytes = entries.get(0).value().remaining();
    boolean isLarge = bytes > maxBytes;
    while (count < entries.size()) {
      bytes += overhead + entries.get(count).value().remaining();
      if (bytes > maxBytes) {
        break;
      }
      count++;
    }
    CompletionStage<StreamHead> firstAppend;
    if (isLarge) {
      firstAppend = appendInParts(stream, expectedSequenceNr, entries.get(0));
    } else {
      firstAppend =
          stream.compareAndAppend(
              expectedSequenceNr, JournalCommand.ANY, entries.subList(0, count));
    }
    List<Entry> remainingEntries = entries.subList(count, entries.size());
    if (remainingEntries.isEmpty()) {
      return firstAppend;
    }
    return firstAppend.thenCompose(
        head -> appendAfter(stream, head.sequenceNr(), remainingEntries));
  }

  /**
   * Writes one large value as parts and a commit record, and starts over if a deletion is appended
   * in between.
   */
  private static CompletionStage<StreamHead> appendInParts(
      EntityStream stream, long expectedSequenceNr, Entry entry) {
    return stream.runFromHead(
        head ->
            new Attempt(stream, expectedSequenceNr, entry, head.offset())
                .appendRemainingParts(
                    /* writtenBytes= */ 0, /* firstPartOffset= */ -1, head.offset()));
  }

  /**
   * One attempt to write a large value, which fails if another record of the stream comes between
   * its parts.
   *
   * @param previousOffset the offset of the stream's last record before the parts
   */
  private record Attempt(
      EntityStream stream, long expectedSequenceNr, Entry entry, long previousOffset) {
    /**
     * Appends the value's remaining parts one at a time, and then its commit record.
     *
     * @param firstPartOffset the offset of the first part, or −1 if none is written yet
     * @param expectedOffset the offset of the record that the next append must directly follow in
     *     the stream
     */
    CompletionStage<StreamHead> appendRemainingParts(
        int writtenBytes, long firstPartOffset, long expectedOffset) {
      ByteBuffer value = entry.value();
      int partBytes =
          Math.min(
              value.remaining() - writtenBytes,
              stream.maxValueBytes() - JournalRecord.LEADING_FIELDS_BYTES);
      if (partBytes == 0) {
        ByteBuffer commit =
            encodeCommit(JournalRecord.decode(value), firstPartOffset, expectedOffset);
        long keepFrom = Math.min(entry.keepFrom(), firstPartOffset);
        return stream.compareAndAppend(
            expectedSequenceNr,
            expectedOffset,
            List.of(new Entry(entry.number(), keepFrom, previousOffset, commit)));
      }
      ByteBuffer part =
          new LargeValuePart(value.slice(value.position() + writtenBytes, partBytes)).encode();
      return stream
          .compareAndAppend(
              expectedSequenceNr, expectedOffset, List.of(new Entry(0, Entry.KEEP_ALL, part)))
          .thenCompose(
              head ->
                  appendRemainingParts(
                      writtenBytes + partBytes,
                      writtenBytes == 0 ? head.offset() : firstPartOffset,
                      head.offset()));
    }
  }
}
