package io.tidemark.internal.archive;

import org.jspecify.annotations.Nullable;
import static java.util.Objects.requireNonNull;
import io.tidemark.internal.archive.format.ArchivedObject;
import io.tidemark.internal.archive.format.ObjectName;
import io.tidemark.internal.archive.format.ObjectName.End;
import io.tidemark.internal.archive.format.ObjectTrailer;
import io.tidemark.internal.archive.format.PartitionFolder;
import io.tidemark.internal.log.LogEvent.RemotePartInstalled;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.log.producer.AbortedTransactionIndex;
import io.tidemark.internal.record.BatchRewriter;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.encoding.Crc32cCombiner;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Builds a new object for the object store, in memory, from consecutive objects of one partition.
 * Stored objects cannot be changed, so this is how small objects are merged and unwanted records
 * are removed from either end of an object. The index, the leader epochs and the producer state at
 * the end of the object are rebuilt to match.
 *
 * <p>Invariant: from its first offset on, the new object can be read in place of the source objects
 * (see {@link ObjectName#replaces}).
 */
public final class ObjectRewrite {
  private final long from;
  private final List<End> ends = new ArrayList<>();
  private final List<ByteBuffer> content = new ArrayList<>();
  private final List<ObjectTrailer.Range> ranges = new ArrayList<>();
  private final Map<Long, AbortedTransactionIndex.Entry> abortedByMarker = new TreeMap<>();

  /** The batches collected for the next entry (range) of the new object's index. */
  private final List<RecordBatch> batches = new ArrayList<>();

  private int rangeBytes;
  private int bytes;
  private long next;
  private long logStart = Long.MAX_VALUE;
  private LeaderEpochs epochs = LeaderEpochs.EMPTY;
  private long maxTimestamp;
  private long uploadedAt;
  /** The producer state at the lowest offset at which a reader can stop using the new object, or null until the first source has been added. */
  private @Nullable RemotePartInstalled earliest;
  private @Nullable ArchivedObject last;

  /**
   * Starts a new object that has no records yet.
   *
   * @param from the new object's first offset, which must be in the first source object. Earlier records are left out
   */
  ObjectRewrite(long from) {
    this.from = from;
    this.next = from;
  }

  /**
   * Copies an object, possibly to another store. If the name refers to only the first part of a
   * merged object, the later batches are left out. Blocks on the store.
   */
  public static void copy(ObjectName name, PartitionFolder from, PartitionFolder to) {
    if (!name.equals(name.whole())) {
      new ObjectRewrite(name.first()).add(ArchivedObject.open(from, name)).writeTo(to);
    } else {
      from.copyTo(name, to);
    }
  }

  /** Appends the batches of the next source object. Blocks on the store. */
  ObjectRewrite add(ArchivedObject source) {
    ObjectName name = source.name();
    if (ends.isEmpty()) {
      End first = name.ends().get(0);
      ends.add(first.offset() > from ? first : new End(from, name.epochAt(from)));
      long offset = ends.get(0).offset();
      earliest =
          new RemotePartInstalled(offset, offset, LeaderEpochs.EMPTY, source.producersAt(offset));
    }
    addEnds(name, ends);
    RemotePartInstalled state = source.trailer().state();
    // Take the epochs from the source with the lowest log start, because a follower whose local log
    // begins within this object needs all epochs from its leader's log start on.
    if (state.startOffset() <= logStart) {
      logStart = state.startOffset();
      epochs = state.epochs().truncateFromEnd(name.end());
    }
    addAborted(source);
    for (int i = source.rangeOf(next); next < name.end(); i++) {
      addBatches(source, source.read(i));
    }
    maxTimestamp = Math.max(maxTimestamp, Math.max(name.maxTimestamp(), name.agesFrom()));
    uploadedAt = Math.max(uploadedAt, name.uploadedAt() + 1);
    last = source;
    return this;
  }

  /** Adds the end offsets of a source object's leader epochs to the list for the new object's name ({@link ObjectName#ends}). The list's first element never changes. */
  static void addEnds(ObjectName source, List<End> ends) {
    for (End each : source.ends()) {
      End known = ends.get(ends.size() - 1);
      long offset = Math.min(each.offset(), source.end());
      if (offset > known.offset()) {
        if (ends.size() > 1 && known.epoch() == each.epoch()) {
          ends.remove(ends.size() - 1);
        }
        ends.add(new End(offset, each.epoch()));
      }
    }
  }

  private void addAborted(ArchivedObject source) {
    // Prefer this source's aborted transactions, because an earlier source may list an abort marker
    // that an unclean election has since removed.
    long knowsFrom = source.trailer().state().startOffset();
    abortedByMarker
        .values()
        .removeIf(aborted -> aborted.markerOffset() >= next && aborted.firstOffset() >= knowsFrom);
    for (AbortedTransactionIndex.Entry aborted :
        source.trailer().aborted().overlapping(next, source.name().end())) {
      abortedByMarker.putIfAbsent(aborted.markerOffset(), aborted);
    }
  }

  /** Adds the batches of one downloaded byte range of a source, skipping those that the new object already has. */
  private void addBatches(ArchivedObject source, ByteBuffer range) {
    if (rangeBytes > 0 && rangeBytes + range.remaining() > ArchivedObject.RANGE_BYTES) {
      finishRange();
    }
    for (RecordBatch batch : RecordBatches.list(range)) {
      if (batch.nextOffset() <= next || next >= source.name().end()) {
        continue;
      }
      boolean isOutOfSequence = next > from && batch.baseOffset() != next;
if (isOutOfSequence || batch.nextOffset() > source.name().end()) {
        throw new IllegalStateException(
            "the object %s%s does not fit the log at offset %s"
                .formatted(source.folder().path(), source.name(), next));
      }
      RecordBatch kept = BatchRewriter.emptiedBelow(batch, from);
      if (kept.leaderEpoch() > epochs.latest()) {
        epochs = epochs.assign(kept.leaderEpoch(), next);
      }
      batches.add(kept);
      rangeBytes += kept.sizeInBytes();
      next = kept.nextOffset();
    }
  }

  /** Appends the collected batches to the object's content, and adds one index entry for them. */
  private void finishRange() {
    ByteBuffer range = RecordBatches.join(batches).slice();
    long latest = batches.stream().mapToLong(RecordBatch::maxTimestamp).reduce(0, Math::max);
    ranges.add(
        new ObjectTrailer.Range(
            next, latest, bytes, rangeBytes, Crc32cCombiner.of(range, 0, rangeBytes)));
    content.add(range);
    bytes += rangeBytes;
    rangeBytes = 0;
    batches.clear();
  }

  /** Uploads the new object, blocking on the store. Call it once, after adding the last source. */
  void writeTo(PartitionFolder folder) {
requireNonNull(last, "a source is added before the object is written");
    finishRange();
    content.add(
        new ObjectTrailer(
                ranges,
                AbortedTransactionIndex.of(List.copyOf(abortedByMarker.values())),
                last.trailer().tombstonesRemovedBelow(),
                new RemotePartInstalled(logStart, next, epochs, last.producersAt(next)),
                ends.size() > 1 ? earliest : null)
            .encode());
    ObjectName name =
        new ObjectName(
            next,
            from,
            last.name().epoch(),
            maxTimestamp,
            uploadedAt,
            bytes,
            last.name().base(),
            List.copyOf(ends));
    folder.put(name, content);
  }
}
