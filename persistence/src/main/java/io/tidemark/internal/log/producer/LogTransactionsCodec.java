package io.tidemark.internal.log.producer;

import io.tidemark.internal.log.producer.LogTransactions.Ended;
import io.tidemark.internal.log.producer.LogTransactions.Marker;
import io.tidemark.internal.log.producer.LogTransactions.Open;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;
import org.pcollections.TreePVector;

/**
 * Encodes and decodes the open and finished transactions of a replica's log ({@link
 * LogTransactions}) as part of the log's snapshot, so that they are known after a restart without
 * reading all records.
 */
public final class LogTransactionsCodec {
  private static final int OPEN_BYTES = 2 + 8;
  private static final int MARKER_BYTES = 2 + 4 + 8 + 8;

  private LogTransactionsCodec() {}

  static int sizeOf(LogTransactions transactions) {
    return 4 * Integer.BYTES
        + Long.BYTES
        + transactions.open().size() * (8 + OPEN_BYTES)
        + transactions.markers().size() * (8 + MARKER_BYTES)
        + transactions.recent().size() * (16 + OPEN_BYTES + MARKER_BYTES)
        + transactions.aborted().chunks().stream()
            .mapToInt(it -> Integer.BYTES + it.bytes().length)
            .sum();
  }

  public static void put(ByteBuffer out, LogTransactions transactions) {
    out.putInt(transactions.open().size());
    transactions.open().forEach((id, open) -> put(out.putLong(id), open));
    out.putInt(transactions.markers().size());
    transactions.markers().forEach((id, marker) -> put(out.putLong(id), marker));
    out.putInt(transactions.recent().size());
    for (Ended ended : transactions.recent()) {
      put(out.putLong(ended.producerId()).putLong(ended.offset()), ended.open());
      put(out, ended.previous());
    }
    out.putInt(transactions.aborted().chunks().size());
    transactions
        .aborted()
        .chunks()
        .forEach(chunk -> out.putInt(chunk.bytes().length).put(chunk.bytes()));
    out.putLong(transactions.undoableFrom());
  }

  private static void put(ByteBuffer out, Open open) {
    out.putShort(open.producerEpoch()).putLong(open.firstOffset());
  }

  private static void put(ByteBuffer out, Marker marker) {
    out.putShort(marker.producerEpoch()).putInt(marker.coordinatorEpoch()).putLong(marker.offset());
    out.putLong(marker.transaction());
  }

  public static LogTransactions get(ByteBuffer in) {
    PMap<Long, Open> open = HashTreePMap.empty();
    for (int remaining = in.getInt(); remaining > 0; remaining--) {
      open = open.plus(in.getLong(), getOpenTransaction(in));
    }
    PMap<Long, Marker> markers = HashTreePMap.empty();
    for (int remaining = in.getInt(); remaining > 0; remaining--) {
      markers = markers.plus(in.getLong(), getMarker(in));
    }
    List<Ended> recent = new ArrayList<>();
    for (int remaining = in.getInt(); remaining > 0; remaining--) {
      recent.add(new Ended(in.getLong(), in.getLong(), getOpenTransaction(in), getMarker(in)));
    }
    TreePVector<AbortedTransactionIndex.Chunk> chunks = TreePVector.empty();
    for (int remaining = in.getInt(); remaining > 0; remaining--) {
      int length = in.getInt();
      if (length < 0 || length > in.remaining()) {
        throw new BufferUnderflowException();
      }
      byte[] bytes = new byte[length];
      in.get(bytes);
      chunks = chunks.plus(AbortedTransactionIndex.Chunk.of(bytes));
    }
    return new LogTransactions(
        open, markers, List.copyOf(recent), in.getLong(), new AbortedTransactionIndex(chunks));
  }

  private static Open getOpenTransaction(ByteBuffer in) {
    return new Open(in.getShort(), in.getLong());
  }

  private static Marker getMarker(ByteBuffer in) {
    return new Marker(in.getShort(), in.getInt(), in.getLong(), in.getLong());
  }
}
