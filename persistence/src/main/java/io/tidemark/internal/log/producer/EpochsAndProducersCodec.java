package io.tidemark.internal.log.producer;

import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.log.producer.ProducerStates.Batch;
import io.tidemark.internal.log.producer.ProducerStates.Completeness;
import io.tidemark.internal.record.encoding.ExtensibleFields;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Encodes a log's leader epochs and the state of its idempotent producers. Snapshots of the log's
 * state contain both, and the trailers of uploaded objects contain the producers.
 */
public final class EpochsAndProducersCodec {
  /** A value's index in this list is its stored byte. */
  private static final List<Completeness> COMPLETENESS_CODES =
      List.of(Completeness.COMPLETE, Completeness.INCOMPLETE, Completeness.AWAITS_LEADER);

  private EpochsAndProducersCodec() {}

  /**
   * Returns the encoded size, including the transactions that {@link LogTransactionsCodec} writes.
   */
  public static int sizeOf(LeaderEpochs epochs, ProducerStates producers) {
    return 4 + epochs.entries().size() * 12 + sizeOf(producers);
  }

  /** Returns the encoded size of the producers alone, including their transactions. */
  public static int sizeOf(ProducerStates producers) {
    int bytes = 4;
    for (List<Batch> batches : producers.asMap().values()) {
      bytes += 16 + batches.size() * 26;
    }
    return bytes + LogTransactionsCodec.sizeOf(producers.transactions());
  }

  /** Writes the epochs and producers. The caller writes the transactions separately. */
  public static void put(ByteBuffer out, LeaderEpochs epochs, ProducerStates producers) {
    out.putInt(epochs.entries().size());
    epochs.entries().forEach(e -> out.putInt(e.epoch()).putLong(e.startOffset()));
    put(out, producers);
  }

  /** Writes the producers alone. The caller writes the transactions separately. */
  public static void put(ByteBuffer out, ProducerStates producers) {
    out.putInt(producers.asMap().size());
    producers
        .asMap()
        .forEach(
            (producerId, batches) ->
                ExtensibleFields.write(
                    out.putLong(producerId), batches, EpochsAndProducersCodec::putBatches));
  }

  private static void putBatches(ByteBuffer out, List<Batch> batches) {
    out.putInt(batches.size());
    for (Batch batch : batches) {
      out.putShort(batch.producerEpoch());
      out.putInt(batch.firstSequence()).putInt(batch.lastSequence());
      out.putLong(batch.baseOffset()).putLong(batch.lastOffset());
    }
  }

  public static LeaderEpochs getEpochs(ByteBuffer in) {
    List<LeaderEpochs.Entry> entries = new ArrayList<>();
    for (int remaining = in.getInt(); remaining > 0; remaining--) {
      entries.add(new LeaderEpochs.Entry(in.getInt(), in.getLong()));
    }
    return LeaderEpochs.of(entries);
  }

  public static ProducerStates getProducers(ByteBuffer in) {
    Map<Long, List<Batch>> producers = new HashMap<>();
    for (int remaining = in.getInt(); remaining > 0; remaining--) {
      producers.put(in.getLong(), ExtensibleFields.read(in, EpochsAndProducersCodec::getBatches));
    }
    return ProducerStates.of(producers);
  }

  /** Encodes the producers' batches and their completeness, which a leader sends to a follower. */
  public static ByteBuffer encode(ProducerStates producers) {
    ByteBuffer out = ByteBuffer.allocate(sizeOf(producers) + 1);
    put(out, producers);
    return putCompleteness(out, producers).flip();
  }

  public static ProducerStates decode(ByteBuffer in) {
    return getProducers(in).with(getCompleteness(in));
  }

  public static ByteBuffer putCompleteness(ByteBuffer out, ProducerStates producers) {
    return out.put((byte) COMPLETENESS_CODES.indexOf(producers.completeness()));
  }

  public static Completeness getCompleteness(ByteBuffer in) {
    int code = Byte.toUnsignedInt(in.get());
    return code < COMPLETENESS_CODES.size()
        ? COMPLETENESS_CODES.get(code)
        : Completeness.INCOMPLETE;
  }

  private static List<Batch> getBatches(ByteBuffer in) {
    List<Batch> batches = new ArrayList<>();
    for (int remaining = in.getInt(); remaining > 0; remaining--) {
      batches.add(new Batch(in.getShort(), in.getInt(), in.getInt(), in.getLong(), in.getLong()));
    }
    return List.copyOf(batches);
  }
}
