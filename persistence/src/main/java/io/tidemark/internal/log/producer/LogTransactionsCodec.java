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

  static int sizeOf(LogTransactions all) {
    return 4 * Integer.BYTES
        + Long.BYTES
        + all.open().size() * (8 + OPEN_BYTES)
        + all.markers().size() * (8 + MARKER_BYTES)
        + all.recent().size() * (16 + OPEN_BYTES + MARKER_BYTES)
        + all.aborted().chunks().stream().mapToInt(it -> Integer.BYTES + it.bytes().length).sum();
  }

  public static void put(ByteBuffer out, LogTransactions all) {
    out.putInt(all.open().size());
    all.open().forEach((id, open) -> put(out.putLong(id), open));
    out.putInt(all.markers().size());
    all.markers().forEach((id, marker) -> put(out.putLong(id), marker));
    out.putInt(all.recent().size());
    for (Ended ended : all.recent()) {
      put(out.putLong(ended.producerId()).putLong(ended.offset()), ended.open());
      put(out, ended.previous());
    }
    out.putInt(all.aborted().chunks().size());
    all.aborted().chunks().forEach(chunk -> out.putInt(chunk.bytes().length).put(chunk.bytes()));
    out.putLong(all.undoableFrom());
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
    for (int left = in.getInt(); left > 0; left--) {
      open = open.plus(in.getLong(), open(in));
    }
    PMap<Long, Marker> markers = HashTreePMap.empty();
    for (int left = in.getInt(); left > 0; left--) {
      markers = markers.plus(in.getLong(), marker(in));
    }
    List<Ended> recent = new ArrayList<>();
    for (int left = in.getInt(); left > 0; left--) {
      recent.add(new Ended(in.getLong(), in.getLong(), open(in), marker(in)));
    }
    TreePVector<AbortedTransactionIndex.Chunk> chunks = TreePVector.empty();
    for (int left = in.getInt(); left > 0; left--) {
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

  private static Open open(ByteBuffer in) {
    return new Open(in.getShort(), in.getLong());
  }

  private static Marker marker(ByteBuffer in) {
    return new Marker(in.getShort(), in.getInt(), in.getLong(), in.getLong());
  }
}
