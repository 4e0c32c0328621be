package io.tidemark.internal.backup.archive;

import io.tidemark.internal.backup.archive.format.ArchivedObject;
import io.tidemark.internal.backup.archive.format.LogSummary;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.ObjectTrailer;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.BatchSource;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.record.BatchRewriter;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.encoding.Crc32cCombiner;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads record batches from a leader's local log, starting at {@code fromOffset}, and writes them
 * to the object store as one object. It appends an {@link ObjectTrailer} with an index and the
 * producer state, so that the object can be used without the local log.
 *
 * @param limitOffset the offset at which to stop at the latest; not above the last stable offset,
 *     so that the log knows how each transaction of the object ends
 * @param producersAtStart the state of the idempotent producers at {@code fromOffset}
 * @param base null unless the object is a part of a base, that is, of a full copy of a compacted
 *     log
 * @param maxBytes the size at which to stop adding batches. The object may be somewhat larger
 */
public record ObjectUpload(
    LogState log,
    long fromOffset,
    long limitOffset,
    ProducerStates producersAtStart,
    ObjectName.@Nullable Base base,
    int maxBytes) {

  /**
   * Reads the batches and uploads the object, blocking on the disk and on the store.
   *
   * @param wallClockMs the current time, in ms since the epoch
   */
  public ArchivedObject run(BatchSource source, PartitionFolder folder, long wallClockMs) {
    // End an ordinary upload with its leader epoch, so that the epoch in the object's name is
    // enough to tell which of its offsets belong to a given log.
    long untilOffset =
        base != null
            ? limitOffset
            : Math.min(limitOffset, log.endOffsetFor(log.epochs().epochAt(fromOffset)).endOffset());
    List<ByteBuffer> content = new ArrayList<>();
    List<ObjectTrailer.Range> ranges = new ArrayList<>();
    ProducerStates producers = producersAtStart;
    long nextOffset = fromOffset;
    int bytes = 0;
    long maxTimestamp = 0;
    while (nextOffset < untilOffset && bytes < maxBytes) {
      ByteBuffer batches =
          source
              .read(nextOffset, untilOffset, Math.min(ArchivedObject.RANGE_BYTES, maxBytes / 2))
              .slice();
      requireLogUnchanged(batches.hasRemaining(), nextOffset);
      if (base != null && nextOffset == fromOffset) {
        batches =
            RecordBatches.join(
                    RecordBatches.parse(batches).stream()
                        .map(batch -> BatchRewriter.eraseRecordsBelow(batch, fromOffset))
                        .toList())
                .slice();
      }
      for (RecordBatch batch : RecordBatches.parse(batches)) {
        boolean isContiguous =
            nextOffset == fromOffset
                ? batch.baseOffset() <= fromOffset
                : batch.baseOffset() == nextOffset;
        requireLogUnchanged(
            isContiguous && batch.leaderEpoch() == log.epochs().epochAt(batch.lastOffset()),
            nextOffset);
        producers = producers.append(batch, batch.baseOffset(), batch.baseOffset());
        maxTimestamp = Math.max(maxTimestamp, batch.maxTimestamp());
        nextOffset = batch.nextOffset();
      }
      int size = batches.limit();
      ranges.add(
          new ObjectTrailer.Range(
              nextOffset, bytes, size, Crc32cCombiner.checksum(batches, 0, size)));
      content.add(batches);
      bytes += size;
    }
    ObjectName name =
        new ObjectName(
            nextOffset,
            // A base must not claim offsets below the log's start, where its first batch lacks
            // records that older backups need.
            base != null ? fromOffset : RecordBatch.at(content.get(0), 0).baseOffset(),
            log.epochs().epochAt(nextOffset - 1),
            maxTimestamp,
            Math.max(0, wallClockMs),
            bytes,
            base);
    ObjectTrailer trailer =
        new ObjectTrailer(
            List.copyOf(ranges),
            log.compaction().range().tombstonesRemovedBelow(),
            new LogSummary(nextOffset, name.epoch(), producers.truncateFromStart(nextOffset)),
            /* earliestState= */ null);
    content.add(trailer.encode());
    folder.put(name, content);
    return new ArchivedObject(folder, name, trailer, /* content= */ null);
  }

  /**
   * Fails the upload if a read did not return the expected batch, because the log has changed since
   * the upload began.
   */
  private static void requireLogUnchanged(boolean isExpectedBatch, long offset) {
    if (!isExpectedBatch) {
      throw new IllegalStateException("the log has changed at offset " + offset + " meanwhile");
    }
  }
}
