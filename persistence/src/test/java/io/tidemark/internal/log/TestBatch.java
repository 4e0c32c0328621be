package io.tidemark.internal.log;

import io.tidemark.common.Compression;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Builds a batch of small records, as in {@code records(3).at(5).inEpoch(2)}. Each record's value
 * contains its offset, so this example has the values r5, r6 and r7.
 */
public final class TestBatch {
  private static final long TIMESTAMP = 1_700_000_000_000L;

  private final RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
  private final int count;
  private long baseOffset;

  private TestBatch(int count) {
    this.count = count;
  }

  public static TestBatch records(int count) {
    return new TestBatch(count);
  }

  /** Sets the offset of the first record. */
  public TestBatch at(long offset) {
    baseOffset = offset;
    return this;
  }

  /** Makes this the batch of an idempotent producer. */
  public TestBatch fromProducer(long producerId, int baseSequence) {
    return fromProducer(producerId, /* producerEpoch= */ 0, baseSequence);
  }

  public TestBatch fromProducer(long producerId, int producerEpoch, int baseSequence) {
    builder.setProducer(producerId, (short) producerEpoch, baseSequence);
    return this;
  }

  /** Builds the batch as the leader of this epoch would store it. */
  public ByteBuffer inEpoch(int leaderEpoch) {
    for (int i = 0; i < count; i++) {
      byte[] value = ("r" + (baseOffset + i)).getBytes(StandardCharsets.UTF_8);
      builder.append(TIMESTAMP, /* key= */ null, ByteBuffer.wrap(value), List.of());
    }
    return builder.build(baseOffset, leaderEpoch);
  }
}
