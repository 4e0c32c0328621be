package io.tidemark.internal.backup.archive;

import static java.util.Objects.requireNonNull;

import io.tidemark.internal.backup.archive.format.ArchivedObject;
import io.tidemark.internal.backup.archive.format.LogSummary;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.ObjectName.End;
import io.tidemark.internal.backup.archive.format.ObjectTrailer;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.record.BatchRewriter;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.encoding.Crc32cCombiner;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds a new object for the object store, in memory, from consecutive objects of one partition.
 * Stored objects cannot be changed, so this is how small objects are merged and unwanted records
 * are removed from either end of an object. The index and the producer state at the end of the
 * object are rebuilt to match.
 *
 * <p>Invariant: from its first offset on, the new object can be read in place of the source objects
 * (see {@link ObjectName#replaces}).
 */
public final class ObjectRewrite {
  private final long fromOffset;
  private final List<End> ends = new ArrayList<>();
  private final List<ByteBuffer> content = new ArrayList<>();
  private final List<ObjectTrailer.Range> ranges = new ArrayList<>();

  /** The batches collected for the next entry (range) of the new object's index. */
  private final List<RecordBatch> batches = new ArrayList<>();

  private int rangeBytes;
  private int totalBytes;
  private long nextOffset;
  private long maxTimestamp;
  private long uploadedAtMs;

  /**
   * The producer state at the lowest offset at which a reader can stop using the new object, or
   * null until the first source has been added.
   */
  private @Nullable LogSummary earliestState;

  private @Nullable ArchivedObject lastSource;

  /**
   * Starts a new object that has no records yet.
   *
   * @param fromOffset the new object's first offset, which must be in the first source object.
   *     Earlier records are left out
   */
  ObjectRewrite(long fromOffset) {
    this.fromOffset = fromOffset;
    this.nextOffset = fromOffset;
  }

  /** Appends the batches of the next source object. Blocks on the store. */
  ObjectRewrite add(ArchivedObject source) {
    ObjectName name = source.name();
    if (ends.isEmpty()) {
      End first = name.ends().get(0);
      ends.add(first.offset() > fromOffset ? first : new End(fromOffset, name.epochAt(fromOffset)));
      long offset = ends.get(0).offset();
      earliestState = new LogSummary(offset, ends.get(0).epoch(), source.producersAt(offset));
    }
    addEnds(name, ends);
    for (int i = source.rangeIndexOf(nextOffset); nextOffset < name.endOffset(); i++) {
      addBatches(source, source.readRange(i));
    }
    maxTimestamp = Math.max(maxTimestamp, name.maxTimestamp());
    uploadedAtMs = Math.max(uploadedAtMs, name.uploadedAtMs() + 1);
    lastSource = source;
    return this;
  }

  /**
   * Adds the end offsets of a source object's leader epochs to the list for the new object's name
   * ({@link ObjectName#ends}). The list's first element never changes.
   */
  static void addEnds(ObjectName source, List<End> ends) {
    for (End sourceEnd : source.ends()) {
      End previousEnd = ends.get(ends.size() - 1);
      long offset = Math.min(sourceEnd.offset(), source.endOffset());
      if (offset > previousEnd.offset()) {
        if (ends.size() > 1 && previousEnd.epoch() == sourceEnd.epoch()) {
          ends.remove(ends.size() - 1);
        }
        ends.add(new End(offset, sourceEnd.epoch()));
      }
    }
  }

  /**
   * Adds the batches of one downloaded byte range of a source, skipping those that the new object
   * already has.
   */
  private void addBatches(ArchivedObject source, ByteBuffer range) {
    if (rangeBytes > 0 && rangeBytes + range.remaining() > ArchivedObject.RANGE_BYTES) {
      finishRange();
    }
    for (RecordBatch batch : RecordBatches.parse(range)) {
      if (batch.nextOffset() <= nextOffset || nextOffset >= source.name().endOffset()) {
        continue;
      }
      boolean isOutOfSequence = nextOffset > fromOffset && batch.baseOffset() != nextOffset;
      if (isOutOfSequence || batch.nextOffset() > source.name().endOffset()) {
        throw new IllegalStateException(
            "the object %s%s does not fit the log at offset %s"
                .formatted(source.folder().path(), source.name(), nextOffset));
      }
      RecordBatch kept = BatchRewriter.eraseRecordsBelow(batch, fromOffset);
      batches.add(kept);
      rangeBytes += kept.sizeInBytes();
      nextOffset = kept.nextOffset();
    }
  }

  /** Appends the collected batches to the object's content, and adds one index entry for them. */
  private void finishRange() {
    ByteBuffer range = RecordBatches.join(batches).slice();
    ranges.add(
        new ObjectTrailer.Range(
            nextOffset, totalBytes, rangeBytes, Crc32cCombiner.checksum(range, 0, rangeBytes)));
    content.add(range);
    totalBytes += rangeBytes;
    rangeBytes = 0;
    batches.clear();
  }

  /** Uploads the new object, blocking on the store. Call it once, after adding the last source. */
  void writeTo(PartitionFolder folder) {
    requireNonNull(lastSource, "a source is added before the object is written");
    finishRange();
    content.add(
        new ObjectTrailer(
                ranges,
                lastSource.trailer().tombstonesRemovedBelow(),
                new LogSummary(
                    nextOffset, lastSource.name().epoch(), lastSource.producersAt(nextOffset)),
                ends.size() > 1 ? earliestState : null)
            .encode());
    ObjectName name =
        new ObjectName(
            nextOffset,
            fromOffset,
            lastSource.name().epoch(),
            maxTimestamp,
            uploadedAtMs,
            totalBytes,
            lastSource.name().base(),
            List.copyOf(ends));
    folder.put(name, content);
  }
}
