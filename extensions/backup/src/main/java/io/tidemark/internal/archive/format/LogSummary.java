package io.tidemark.internal.archive.format;

import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.log.producer.EpochsAndProducersCodec;
import io.tidemark.internal.log.producer.LogTransactionsCodec;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.record.encoding.ExtensibleFields;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.ByteBuffer;

/**
 * What is known about a log at one of its offsets, apart from the records. An {@link ObjectTrailer}
 * contains a summary, so that a leader can continue its uploads after an object, and the controller
 * can merge objects, without reading the earlier objects.
 *
 * <p>It is encoded as a version byte, a constant tag and the length-prefixed fields ({@link
 * ExtensibleFields}).
 *
 * @param startOffset the log start offset at the time of the upload
 * @param endOffset the offset that the summary describes
 * @param epochs the leader epochs of the records below {@code endOffset}
 * @param producers the idempotent producers and open transactions at {@code endOffset}
 */
public record LogSummary(
    long startOffset, long endOffset, LeaderEpochs epochs, ProducerStates producers) {
  private static final byte VERSION = 1;
  private static final byte TAG = 16;

  /** The size of the version, the tag and the length of the fields. */
  private static final int HEADER_BYTES = 2 + Integer.BYTES;

  /** Returns an upper bound for the number of bytes that {@link #encode} writes. */
  int sizeInBytes() {
    return HEADER_BYTES + 2 * Long.BYTES + EpochsAndProducersCodec.sizeOf(epochs, producers);
  }

  void encode(ByteBuffer out) {
    ExtensibleFields.write(out.put(VERSION).put(TAG), this, LogSummary::putFields);
  }

  private static void putFields(ByteBuffer out, LogSummary summary) {
    out.putLong(summary.startOffset).putLong(summary.endOffset);
    EpochsAndProducersCodec.put(out, summary.epochs, summary.producers);
    LogTransactionsCodec.put(out, summary.producers.transactions());
  }

  /**
   * Decodes a summary.
   *
   * @throws NewerFormatException when only a later release can read it
   */
  static LogSummary decode(ByteBuffer in) {
    NewerFormatException.checkVersion("the log summary of an object", in.get(), VERSION);
    byte tag = in.get();
    if (tag != TAG) {
      throw new IllegalArgumentException(
          "the log summary has the tag %s instead of %s".formatted(tag, TAG));
    }
    return ExtensibleFields.read(in, LogSummary::getFields);
  }

  private static LogSummary getFields(ByteBuffer in) {
    return new LogSummary(
        in.getLong(),
        in.getLong(),
        EpochsAndProducersCodec.getEpochs(in),
        EpochsAndProducersCodec.getProducers(in).with(LogTransactionsCodec.get(in)));
  }
}
