package io.tidemark.internal.record;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Fills in the header and the checksum of a Kafka v2 record batch whose records are already in the
 * buffer. It is shared by the code that builds new batches and the code that rewrites them for
 * compaction.
 *
 * @param batch exactly the bytes of the batch, from position 0
 */
record BatchHeaderWriter(ByteBuffer batch) {
  BatchHeaderWriter writeOffsetsAndEpoch(long baseOffset, int lastOffsetDelta, int leaderEpoch) {
    batch
        .putLong(BatchLayout.BASE_OFFSET, baseOffset)
        .putInt(BatchLayout.LEADER_EPOCH, leaderEpoch);
    batch.putInt(BatchLayout.LAST_OFFSET_DELTA, lastOffsetDelta);
    return this;
  }

  BatchHeaderWriter writeCountAndTimestamps(int count, long baseTimestamp, long maxTimestamp) {
    batch
        .putInt(BatchLayout.RECORD_COUNT, count)
        .putLong(BatchLayout.BASE_TIMESTAMP, baseTimestamp);
    batch.putLong(BatchLayout.MAX_TIMESTAMP, maxTimestamp);
    return this;
  }

  BatchHeaderWriter writeProducer(long id, short epoch, int baseSequence) {
    batch.putLong(BatchLayout.PRODUCER_ID, id).putShort(BatchLayout.PRODUCER_EPOCH, epoch);
    batch.putInt(BatchLayout.BASE_SEQUENCE, baseSequence);
    return this;
  }

  /**
   * Writes the length, the magic byte, the attributes and the checksum. Call it last, because the
   * checksum covers most of the other fields.
   */
  void seal(int attributes) {
    int size = batch.limit();
    batch.putInt(BatchLayout.LENGTH, size - BatchLayout.LENGTH_PREFIX);
    batch
        .put(BatchLayout.MAGIC, BatchLayout.MAGIC_V2)
        .putShort(BatchLayout.ATTRIBUTES, (short) attributes);
    CRC32C crc = new CRC32C();
    crc.update(
        batch.array(), batch.arrayOffset() + BatchLayout.ATTRIBUTES, size - BatchLayout.ATTRIBUTES);
    batch.putInt(BatchLayout.CRC, (int) crc.getValue());
  }
}
