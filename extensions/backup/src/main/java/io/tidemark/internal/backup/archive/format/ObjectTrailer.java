package io.tidemark.internal.backup.archive.format;

import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.record.encoding.Crc32cCombiner;
import io.tidemark.internal.record.encoding.ExtensibleFields;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The metadata that follows the record batches of an object in the object store. It lets a reader
 * download only the part that it needs, and lets a leader continue its uploads after the object
 * without reading earlier records.
 *
 * <p>It is encoded big-endian, as a CRC32C of the remaining bytes, a version byte and the
 * length-prefixed fields ({@link ExtensibleFields}).
 *
 * @param ranges the index: consecutive parts of the batches, each of which is read as a whole
 * @param tombstonesRemovedBelow in a copy of a compacted log, the offset below which compaction may
 *     have removed tombstones
 * @param state the leader epoch, producers and open transactions at the object's end
 * @param earliestState for an object that was merged from several uploads, the same state at the
 *     lowest offset at which a reader can stop, which is the first entry of {@link
 *     ObjectName#ends}; null if that list has one entry
 */
public record ObjectTrailer(
    List<Range> ranges,
    long tombstonesRemovedBelow,
    LogSummary state,
    @Nullable LogSummary earliestState) {
  private static final byte VERSION = 2;

  /** The version of the first release, which every later release must read. */
  private static final byte OLDEST_VERSION = 2;

  private static final int ENTRY_BYTES = 20;

  /**
   * One entry of the index, which describes consecutive batches that are downloaded together.
   *
   * @param endOffset the offset after its last batch
   * @param crc the CRC32C of the range's bytes. It is needed because a batch's own checksum covers
   *     neither its offset nor its epoch
   */
  public record Range(long endOffset, int position, int bytes, int crc) {}

  /**
   * Returns the maximum size of the named object's trailer. The fixed part is for the producer
   * state, and the rest allows for more producers and index entries in a larger object.
   */
  static int maxBytesOf(ObjectName name) {
    return (16 << 20) + name.batchBytes() / 2;
  }

  /**
   * Returns the size of an encoded trailer according to its length field, which has not been
   * verified yet.
   */
  static long declaredBytes(ByteBuffer beginning) {
    int lengthPosition = Integer.BYTES + 1;
    return lengthPosition
        + Integer.BYTES
        + Integer.toUnsignedLong(beginning.getInt(lengthPosition));
  }

  /** Returns whether the index covers exactly the bytes and offsets that the name announces. */
  boolean matches(ObjectName name) {
    long position = 0;
    long offset = name.firstOffset();
    for (Range range : ranges) {
      if (range.position != position || range.bytes <= 0 || range.endOffset <= offset) {
        return false;
      }
      position += range.bytes;
      offset = range.endOffset;
    }
    return position == name.batchBytes()
        && offset == name.whole().endOffset()
        && (name.ends().size() == 1
            || (earliestState != null && earliestState.endOffset() == name.ends().get(0).offset()));
  }

  /** Estimates how much heap this trailer takes. */
  public long heapBytes() {
    return 4L * stateBytes() + (long) ENTRY_BYTES * ranges.size();
  }

  private int stateBytes() {
    return state.sizeInBytes() + (earliestState == null ? 0 : earliestState.sizeInBytes());
  }

  public ByteBuffer encode() {
    ByteBuffer out = ByteBuffer.allocate(32 + ranges.size() * ENTRY_BYTES + stateBytes());
    ExtensibleFields.write(out.putInt(0).put(VERSION), this, ObjectTrailer::put);
    return out.putInt(0, Crc32cCombiner.checksum(out, Integer.BYTES, out.position())).flip();
  }

  private static void put(ByteBuffer out, ObjectTrailer trailer) {
    out.putInt(trailer.ranges.size());
    for (Range range : trailer.ranges) {
      out.putLong(range.endOffset).putInt(range.position).putInt(range.bytes);
      out.putInt(range.crc);
    }
    trailer.state.encode(out.putLong(trailer.tombstonesRemovedBelow));
    if (trailer.earliestState != null) {
      trailer.earliestState.encode(out);
    }
  }

  /**
   * Decodes a trailer. Returns null if the bytes are truncated or their checksum is wrong.
   *
   * @throws NewerFormatException when only a later release can read it
   * @throws ObjectStoreException when its format is too old to be read, which is not damage
   */
  static @Nullable ObjectTrailer decode(ByteBuffer in) {
    if (in.remaining() <= Integer.BYTES
        || in.getInt() != Crc32cCombiner.checksum(in, in.position(), in.limit())) {
      return null;
    }
    byte version = in.get();
    NewerFormatException.checkVersion("the trailer of an object", version, VERSION);
    if (version < OLDEST_VERSION) {
      throw new ObjectStoreException(
          "an object has format version %s, from a build before the first release, so this version of Tidemark cannot read it. Restore it with the build that wrote it"
              .formatted(version),
          null);
    }
    return ExtensibleFields.read(in, ObjectTrailer::get);
  }

  private static ObjectTrailer get(ByteBuffer in) {
    List<Range> ranges = new ArrayList<>();
    for (int remaining = in.getInt(); remaining > 0; remaining--) {
      ranges.add(new Range(in.getLong(), in.getInt(), in.getInt(), in.getInt()));
    }
    return new ObjectTrailer(
        List.copyOf(ranges),
        in.getLong(),
        LogSummary.decode(in),
        in.hasRemaining() ? LogSummary.decode(in) : null);
  }
}
