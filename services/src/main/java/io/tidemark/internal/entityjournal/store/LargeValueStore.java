package io.tidemark.internal.entityjournal.store;

import io.tidemark.common.JournalException;
import io.tidemark.common.ErrorCode;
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
      JournalPartitions streams, StreamId id, LargeValueCommit large) {
    return load(new EntityStream(streams, id), large)
        .thenApply(Optional::of)
        .exceptionallyCompose(
            failure ->
                EntityStream.isOvertaken(failure)
                    ? CompletableFuture.completedFuture(Optional.empty())
                    : CompletableFuture.failedFuture(failure));
  }

  /** Reserves memory for a value, and then reads and joins its parts. */
  static CompletionStage<ByteBuffer> load(EntityStream stream, LargeValueCommit large) {
    long maxValueBytes =
        Math.min(MAX_BYTES, (large.lastPart() - large.firstPart() + 1) * stream.room());
    return stream.withMemory(maxValueBytes, () -> join(stream, large));
  }

  private static CompletionStage<ByteBuffer> join(EntityStream stream, LargeValueCommit large) {
    Deque<ByteBuffer> parts = new ArrayDeque<>();
    return stream
        .walk(
            new StreamWalk(
                large.lastPart(), large.firstPart(), 0, EntityStream.PAGE_BYTES, Integer.MAX_VALUE),
            it -> parts.offerFirst(((LargeValuePart) JournalRecord.decode(it.requireValue())).bytes()))
        .thenApply(
            done -> {
              ByteBuffer all =
                  ByteBuffer.allocate(parts.stream().mapToInt(ByteBuffer::remaining).sum());
              parts.forEach(all::put);
              return all.flip();
            });
  }

  /**
   * Encodes events or a durable state as an entry to append.
   *
   * @param keepFrom the offset below which compaction may remove the entity's earlier records
   * @throws JournalException if the value exceeds {@link #MAX_BYTES}, or its tags do not fit into one record
   */
  static Entry entryOf(EntityStream stream, long number, long keepFrom, JournalRecord record) {
    ByteBuffer value = record.encode();
    if (value.remaining() > stream.room()) {
      require(stream, "write " + number, value, MAX_BYTES);
      require(
          stream,
          "the list of tags of write " + number,
          encodeCommit(record, Long.MAX_VALUE, Long.MAX_VALUE),
          stream.room());
    }
    return new Entry(number, keepFrom, value);
  }

  private static void require(EntityStream stream, String what, ByteBuffer value, int limit) {
    if (value.remaining() > limit) {
      throw stream.failure(
          ErrorCode.MESSAGE_TOO_LARGE,
          "%s has %s bytes, but the limit is %s. Make it smaller"
              .formatted(what, value.remaining(), limit));
    }
  }

  /** Encodes the commit record for a value. It repeats the value's tags, so that replicas can index the value without reading its parts. */
  private static ByteBuffer encodeCommit(JournalRecord record, long firstPart, long lastPart) {
    if (record instanceof JournalRecord.Events write) {
      List<String> tags =
          write.events().stream().flatMap(it -> it.tags().stream()).distinct().toList();
      return new LargeValueCommit(firstPart, lastPart, write.migrated(), tags).encode();
    }
    var state = (JournalRecord.State) record;
    return new LargeValueCommit(firstPart, lastPart, state.node() < 0, List.of(state.tag()))
        .encode();
  }

  /**
   * Appends entries of any size, provided that the stream's highest sequence number is {@code
   * number}.
   *
   * <p>If several commands are needed, each waits for the previous one. Otherwise, after the first
   * was rejected because of a second writer, the next could happen to continue that writer's
   * events.
   */
  static CompletionStage<StreamHead> appendAfter(
      EntityStream stream, long number, List<Entry> entries) {
    int overhead = JournalCommand.RECORD_BYTES + 3 * stream.id().key().length();
    int room = stream.room();
    int count = 1;
    long bytes = entries.get(0).value().remaining();
    boolean isLarge = bytes > room;
    while (count < entries.size()) {
bytes += overhead + entries.get(count).value().remaining();
if (bytes > room) { break; }
count++; }
    CompletionStage<StreamHead> first;
if (isLarge) { first = append(stream, number, entries.get(0)); } else { first = stream.appendBehind(number, JournalCommand.ANY, entries.subList(0, count)); }
    List<Entry> rest = entries.subList(count, entries.size());
    if (rest.isEmpty()) { return first; }
return first.thenCompose(head -> appendAfter(stream, head.number(), rest));
  }

  /**
   * Writes one large value as parts and a commit record, and starts over if a deletion is appended
   * in between.
   */
  private static CompletionStage<StreamHead> append(
      EntityStream stream, long highest, Entry whole) {
    return stream.fromHead(
        head ->
            new Attempt(stream, highest, whole, head.offset()).continueAt(/* writtenBytes= */ 0, /* firstPartOffset= */ -1, head.offset()));
  }

  /**
   * One attempt to write a large value, which fails if another record of the stream comes between its parts.
   *
   * @param before the offset of the stream's last record before the parts
   */
  private record Attempt(EntityStream stream, long highest, Entry whole, long before) {
    /**
     * Appends the value's remaining parts one at a time, and then its commit record.
     *
     * @param firstPart the offset of the first part, or −1 if none is written yet
     * @param last the offset of the record that the next append must directly follow in the stream
     */
    CompletionStage<StreamHead> continueAt(int written, long firstPart, long last) {
      ByteBuffer all = whole.value();
      int size = Math.min(all.remaining() - written, stream.room() - JournalRecord.FIELDS_BYTES);
      if (size == 0) {
        ByteBuffer large = encodeCommit(JournalRecord.decode(all), firstPart, last);
        long keepFrom = Math.min(whole.keepFrom(), firstPart);
        return stream.appendBehind(
            highest, last, List.of(new Entry(whole.number(), keepFrom, before, large)));
      }
      ByteBuffer part = new LargeValuePart(all.slice(all.position() + written, size)).encode();
      return stream
          .appendBehind(highest, last, List.of(new Entry(0, Entry.KEEP_ALL, part)))
          .thenCompose(
              head ->
                  continueAt(
                      written + size, written == 0 ? head.offset() : firstPart, head.offset()));
    }
  }
}
