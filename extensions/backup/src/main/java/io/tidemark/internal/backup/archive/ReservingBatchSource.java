package io.tidemark.internal.backup.archive;

import io.tidemark.internal.backup.archive.store.TransferMemory;
import io.tidemark.internal.log.compaction.BatchSource;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;

/**
 * Reads the batches of one upload, and reserves the memory for them first. Most partitions upload
 * far less than a full object, and reserving a full object for each would allow only four uploads
 * at a time. A log cannot tell the size of a range of offsets, so this class tries a small read
 * first, and estimates the whole size from it.
 *
 * <p>Invariant: batches are returned only if the reservation covers all that the upload will hold.
 */
public final class ReservingBatchSource implements BatchSource {
  private final BatchSource log;
  private final TransferMemory.Reservation reservation;
  private final int objectBytes;
  private boolean hasFullObject;

  public ReservingBatchSource(
      BatchSource log, TransferMemory.Reservation reservation, int objectBytes) {
    this.log = log;
    this.reservation = reservation;
    this.objectBytes = objectBytes;
  }

  /** Returns how much to reserve for a task before its size is known. */
  public static int initialBytes(int objectBytes) {
    return objectBytes / 64;
  }

  @Override
  public ByteBuffer read(long fromOffset, long limitOffset, int maxBytes) {
    long bytes = initialBytes(objectBytes);
    while (!hasFullObject && bytes < maxBytes) {
      ByteBuffer batches = log.read(fromOffset, limitOffset, (int) bytes);
      if (!batches.hasRemaining()) {
        return batches;
      }
      long readOffsets = RecordBatches.parse(batches.slice()).getLast().nextOffset() - fromOffset;
      if (readOffsets >= limitOffset - fromOffset && batches.remaining() <= bytes) {
        return batches;
      }
      double estimate = (double) batches.remaining() * (limitOffset - fromOffset) / readOffsets;
      bytes = Math.max(2 * bytes, (long) (1.5 * estimate));
      if (bytes < maxBytes) {
        reservation.resize(bytes);
      }
    }
    if (!hasFullObject) {
      reservation.resize(objectBytes);
      hasFullObject = true;
    }
    return log.read(fromOffset, limitOffset, maxBytes);
  }
}
