package io.tidemark.internal.record;

import static java.util.Objects.requireNonNull;

import io.tidemark.common.Compression;
import io.tidemark.common.Header;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The control record that ends a producer's transaction in one partition (KIP-98).
 *
 * @param commit false for an abort
 * @param coordinatorEpoch leader epoch of the transaction coordinator that sent it
 * @param transaction distinguishes the transactions of a producer that keeps its epoch between
 *     transactions, so that a delayed marker cannot end a later one; otherwise {@link #UNNUMBERED}.
 *     Kafka's format has no such field, so it is stored in a record header
 */
public record TransactionMarker(
    long producerId, short producerEpoch, boolean commit, int coordinatorEpoch, long transaction) {

  public static final long UNNUMBERED = 0;

  private static final String TRANSACTION_NUMBER_HEADER = "transaction";

  private static final short VERSION = 0;
  private static final short ABORT = 0;
  private static final short COMMIT = 1;

  /** Creates a marker without a transaction number. */
  public TransactionMarker(
      long producerId, short producerEpoch, boolean commit, int coordinatorEpoch) {
    this(producerId, producerEpoch, commit, coordinatorEpoch, UNNUMBERED);
  }

  /** Returns whether this marker is numbered, and ends a transaction before the given one. */
  public boolean isBefore(long laterTransaction) {
    return transaction != UNNUMBERED && transaction < laterTransaction;
  }

  /** Reads the marker of a transactional control batch. */
  public static TransactionMarker of(RecordBatch batch) {
    Record record = batch.records().get(0);
    return new TransactionMarker(
        batch.producerId(),
        batch.producerEpoch(),
        record.requireKey().slice().getShort(Short.BYTES) == COMMIT,
        record.requireValue().slice().getInt(Short.BYTES),
        record.headers().stream()
            .filter(header -> header.key().equals(TRANSACTION_NUMBER_HEADER))
            .mapToLong(
                header ->
                    requireNonNull(header.value(), "a marker's header holds its transaction number")
                        .slice()
                        .getLong())
            .findAny()
            .orElse(UNNUMBERED));
  }

  /**
   * Encodes this marker as a control batch in Kafka's format. The leader sets its offset and epoch.
   *
   * @param timestampMs the marker's time in milliseconds since the epoch
   */
  public RecordBatch toBatch(long timestampMs) {
    ByteBuffer key = ByteBuffer.allocate(4).putShort(VERSION).putShort(commit ? COMMIT : ABORT);
    ByteBuffer value = ByteBuffer.allocate(6).putShort(VERSION).putInt(coordinatorEpoch);
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 96);
    builder.setProducer(producerId, producerEpoch, BatchLayout.NO_SEQUENCE);
    Header numberHeader =
        new Header(
            TRANSACTION_NUMBER_HEADER, ByteBuffer.allocate(Long.BYTES).putLong(0, transaction));
    builder.append(
        timestampMs,
        key.flip(),
        value.flip(),
        transaction == UNNUMBERED ? List.of() : List.of(numberHeader));
    return RecordBatch.at(
        builder.build(0, -1, BatchLayout.CONTROL_BIT | BatchLayout.TRANSACTIONAL_BIT), 0);
  }
}
