package io.tidemark.internal.backup.archive.format;

import static java.util.Objects.requireNonNull;

import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.encoding.BinarySearch;
import io.tidemark.internal.record.encoding.Crc32cCombiner;
import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.replication.ReplicaEffect;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads one uploaded piece of a partition's log from the object store, and verifies its checksums.
 *
 * <p>The object consists of whole record batches, followed by an {@link ObjectTrailer} with an
 * index. Opening it loads the trailer, after which the batches can be downloaded a few MiB at a
 * time. Reads block, and throw an {@code ObjectStoreException} that names the object.
 *
 * @param content the object's batches if they have already been downloaded, not yet verified;
 *     otherwise null
 */
public record ArchivedObject(
    PartitionFolder folder, ObjectName name, ObjectTrailer trailer, @Nullable ByteBuffer content) {

  /** The maximum size of a range, the unit of a download, unless a single batch is larger. */
  public static final int RANGE_BYTES = ReplicaEffect.ReadBackup.RANGE_BYTES;

  /**
   * How much of a trailer is downloaded at first. A larger trailer takes a second read, after its
   * declared size has been checked.
   */
  private static final int INITIAL_TRAILER_READ_BYTES = 1 << 20;

  /**
   * Opens an object by downloading and verifying its trailer. The batches are downloaded on demand.
   */
  public static ArchivedObject open(PartitionFolder folder, ObjectName name) {
    return fromDownload(folder, name, name.batchBytes(), download(folder, name, name.batchBytes()));
  }

  /**
   * Downloads the bytes for {@link #fromDownload}: the batches from the position on, and at most 1
   * MiB of the trailer, however large the stored object is.
   */
  public static ByteBuffer download(PartitionFolder folder, ObjectName name, int position) {
    return folder.get(name, position, name.batchBytes() - position + INITIAL_TRAILER_READ_BYTES);
  }

  /**
   * Opens an object from bytes that were already downloaded, and checks that its trailer is intact
   * and matches its name.
   *
   * @param position where the bytes begin in the object: at 0, or at the trailer
   * @param bytes the result of {@link #download}
   */
  public static ArchivedObject fromDownload(
      PartitionFolder folder, ObjectName name, int position, ByteBuffer bytes) {
    int batchBytes = Math.min(name.batchBytes() - position, bytes.remaining());
    ByteBuffer encoded = readWholeTrailer(folder, name, bytes.slice().position(batchBytes).slice());
    ObjectTrailer trailer = parse(folder, name, () -> ObjectTrailer.decode(encoded));
    if (trailer == null) {
      throw folder.damagedException(name, "its trailer is truncated, or has a wrong checksum");
    }
    LogSummary state = trailer.state();
    if (state.endOffset() != name.whole().endOffset()
        || state.lastEpoch() != name.whole().epoch()
        || !trailer.matches(name)) {
      throw folder.damagedException(name, "it has the content of another object");
    }
    // Copy the batches, because a slice would also keep the trailer's bytes in memory.
    ByteBuffer content =
        position == 0
            ? ByteBuffer.allocate(batchBytes).put(bytes.slice().limit(batchBytes)).flip()
            : null;
    return new ArchivedObject(folder, name, trailer, content);
  }

  /**
   * Returns all bytes of the trailer. If the first download may have cut it off, the trailer is
   * downloaded again with the size that it declares.
   */
  private static ByteBuffer readWholeTrailer(
      PartitionFolder folder, ObjectName name, ByteBuffer beginning) {
    if (beginning.remaining() < INITIAL_TRAILER_READ_BYTES) {
      return beginning;
    }
    long declaredBytes = ObjectTrailer.declaredBytes(beginning);
    if (declaredBytes < INITIAL_TRAILER_READ_BYTES
        || declaredBytes > ObjectTrailer.maxBytesOf(name)) {
      throw folder.oversizedException(name);
    }
    // Read one extra byte, so that the checksum fails if anything follows the trailer.
    return folder.get(name, name.batchBytes(), (int) declaredBytes + 1).slice();
  }

  /**
   * Runs a parser, and reports its failure as damage. A correct checksum does not rule out
   * malformed bytes, because anybody who can write to the store can compute one.
   */
  private static <T> T parse(PartitionFolder folder, ObjectName name, Supplier<T> parser) {
    try {
      return parser.get();
    } catch (NewerFormatException | ObjectStoreException e) {
      throw e;
    } catch (RuntimeException e) {
      throw folder.damagedException(name, "it is malformed (%.200s)".formatted(e));
    }
  }

  /**
   * Returns the number of byte ranges in the object's index, each of which is downloaded as a
   * whole.
   */
  public int rangeCount() {
    return trailer.ranges().size();
  }

  /** Returns the index of the range that contains the offset. */
  public int rangeIndexOf(long offset) {
    return BinarySearch.firstIndex(trailer.ranges(), it -> it.endOffset() > offset);
  }

  /** Returns the batches of the range with this index, after verifying the range's checksum. */
  public ByteBuffer readRange(int index) {
    ObjectTrailer.Range range = trailer.ranges().get(index);
    ByteBuffer batches =
        content != null
            ? content.slice(range.position(), range.bytes())
            : folder.get(name, range.position(), range.bytes()).slice();
    if (batches.limit() != range.bytes()
        || Crc32cCombiner.checksum(batches, 0, range.bytes()) != range.crc()) {
      throw folder.damagedException(
          name,
          "the %s bytes at position %s have a wrong checksum"
              .formatted(range.bytes(), range.position()));
    }
    List<RecordBatch> parsed = parse(folder, name, () -> RecordBatches.parse(batches));
    if (parsed.get(parsed.size() - 1).nextOffset() != range.endOffset()) {
      throw folder.damagedException(
          name, "the batches at position %s do not match its index".formatted(range.position()));
    }
    return batches;
  }

  /** Reads the whole object, and throws if the checksum of any byte range or batch is wrong. */
  public void verify() {
    for (int i = 0; i < rangeCount(); i++) {
      for (RecordBatch batch : RecordBatches.parse(readRange(i))) {
        if (!batch.checksumMatches()) {
          throw folder.damagedException(
              name, "the batch at offset %s has a wrong checksum".formatted(batch.baseOffset()));
        }
      }
    }
  }

  /**
   * Returns the state of the idempotent producers and open transactions at an offset. For the
   * object's end, that state is in the trailer. For an offset within a merged object, it is rebuilt
   * by reading the batches.
   *
   * @param offset an offset from the first entry of {@link ObjectName#ends} up to the object's end
   */
  public ProducerStates producersAt(long offset) {
    if (offset == trailer.state().endOffset()) {
      return trailer.state().producers();
    }
    LogSummary earliestState =
        requireNonNull(trailer.earliestState(), "only a merged object has state before its end");
    long fromOffset = earliestState.endOffset();
    ProducerStates producers = earliestState.producers();
    for (int i = rangeIndexOf(fromOffset);
        fromOffset < offset && i <= rangeIndexOf(offset - 1);
        i++) {
      for (RecordBatch batch : RecordBatches.parse(readRange(i))) {
        if (fromOffset < batch.nextOffset() && batch.nextOffset() <= offset) {
          producers = producers.append(batch, batch.baseOffset(), batch.baseOffset());
        }
      }
    }
    return producers.truncateFromStart(offset);
  }
}
