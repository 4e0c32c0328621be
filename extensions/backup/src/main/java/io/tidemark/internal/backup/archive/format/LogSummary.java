package io.tidemark.internal.backup.archive.format;

import io.tidemark.internal.log.producer.EpochsAndProducersCodec;
import io.tidemark.internal.log.producer.LogTransactionsCodec;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.record.encoding.ExtensibleFields;
import java.nio.ByteBuffer;

/**
 * What a leader must know about the records below an offset in order to continue its uploads there.
 * An {@link ObjectTrailer} contains a summary, so that neither a new leader nor a merge has to read
 * the earlier objects.
 *
 * @param endOffset the offset that the summary describes
 * @param lastEpoch the leader epoch of the record before {@code endOffset}
 * @param producers the idempotent producers and open transactions at {@code endOffset}
 */
public record LogSummary(long endOffset, int lastEpoch, ProducerStates producers) {

  /** Returns an upper bound for the number of bytes that {@link #encode} writes. */
  int sizeInBytes() {
    return Long.BYTES + 2 * Integer.BYTES + EpochsAndProducersCodec.sizeOf(producers);
  }

  void encode(ByteBuffer out) {
    ExtensibleFields.write(out, this, LogSummary::putFields);
  }

  private static void putFields(ByteBuffer out, LogSummary summary) {
    out.putLong(summary.endOffset).putInt(summary.lastEpoch);
    EpochsAndProducersCodec.put(out, summary.producers);
    LogTransactionsCodec.put(out, summary.producers.transactions());
  }

  static LogSummary decode(ByteBuffer in) {
    return ExtensibleFields.read(in, LogSummary::getFields);
  }

  private static LogSummary getFields(ByteBuffer in) {
    return new LogSummary(
        in.getLong(),
        in.getInt(),
        EpochsAndProducersCodec.getProducers(in).with(LogTransactionsCodec.get(in)));
  }
}
