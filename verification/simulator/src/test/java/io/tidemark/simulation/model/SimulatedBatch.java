package io.tidemark.simulation.model;

import io.tidemark.internal.record.RecordBatch;
import io.tidemark.simulation.engine.SeededRandom;
import java.nio.ByteBuffer;

/**
 * A record batch in a simulated log, with its header fields decoded so that the checkers can
 * compare logs cheaply after every step.
 *
 * @param base the offset of the first record
 * @param end the offset after the last record
 * @param chain a hash of this batch and all earlier batches of the log; 0 if those are unknown
 */
public record SimulatedBatch(
    long base,
    long end,
    int epoch,
    int crc,
    long producerId,
    short producerEpoch,
    int firstSequence,
    int lastSequence,
    long chain,
    ByteBuffer bytes) {

  /** The hash that precedes the first batch of a log which begins at offset 0. */
  public static final long ROOT = 1;

  public static SimulatedBatch of(RecordBatch batch, long chainBefore) {
    long chain =
        chainBefore == 0
            ? 0
            : SeededRandom.mix(
                    SeededRandom.mix(chainBefore * 31 + batch.baseOffset())
                        + ((long) batch.crc() << 32)
                        + batch.leaderEpoch())
                | 1;
    boolean identified = batch.hasProducerId();
    return new SimulatedBatch(
        batch.baseOffset(),
        batch.nextOffset(),
        batch.leaderEpoch(),
        batch.crc(),
        batch.producerId(),
        batch.producerEpoch(),
        batch.baseSequence(),
        identified ? batch.lastSequence() : -1,
        chain,
        batch.buffer());
  }

  public RecordBatch batch() {
    return RecordBatch.at(bytes, bytes.position());
  }

  public boolean isSame(SimulatedBatch other) {
    return base == other.base && end == other.end && epoch == other.epoch && crc == other.crc;
  }

  @Override
  public String toString() {
    return "[%s, %s) of epoch %s (crc %08x)".formatted(base, end, epoch, crc);
  }
}
