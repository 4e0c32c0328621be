package io.tidemark.log;

import io.tidemark.log.Transactions.Ended;
import io.tidemark.log.Transactions.Marker;
import io.tidemark.log.Transactions.Open;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/** Encodes the {@link Transactions} of a log's snapshot. */
final class TransactionsCodec {
  private static final int OPEN_BYTES = 2 + 8;
  private static final int MARKER_BYTES = 2 + 4 + 8;

  private TransactionsCodec() {}

  static int sizeOf(Transactions all) {
    return 4 * Integer.BYTES
        + Long.BYTES
        + all.open().size() * (8 + OPEN_BYTES)
        + all.markers().size() * (8 + MARKER_BYTES)
        + all.recent().size() * (16 + OPEN_BYTES + MARKER_BYTES)
        + all.aborted().entries().size() * AbortedIndex.Entry.BYTES;
  }

  static void put(ByteBuffer out, Transactions all) {
    out.putInt(all.open().size());
    all.open().forEach((id, open) -> put(out.putLong(id), open));
    out.putInt(all.markers().size());
    all.markers().forEach((id, marker) -> put(out.putLong(id), marker));
    out.putInt(all.recent().size());
    for (Ended ended : all.recent()) {
      put(out.putLong(ended.producerId()).putLong(ended.offset()), ended.open());
      put(out, ended.previous());
    }
    out.putInt(all.aborted().entries().size());
    for (AbortedIndex.Entry entry : all.aborted().entries()) {
      out.putLong(entry.producerId()).putLong(entry.firstOffset());
      out.putLong(entry.markerOffset()).putLong(entry.openFrom());
    }
    out.putLong(all.undoableFrom());
  }

  private static void put(ByteBuffer out, Open open) {
    out.putShort(open.producerEpoch()).putLong(open.firstOffset());
  }

  private static void put(ByteBuffer out, Marker marker) {
    out.putShort(marker.producerEpoch()).putInt(marker.coordinatorEpoch()).putLong(marker.offset());
  }

  static Transactions get(ByteBuffer in) {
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
    AbortedIndex aborted = AbortedIndex.EMPTY;
    for (int left = in.getInt(); left > 0; left--) {
      aborted =
          aborted.plus(
              new AbortedIndex.Entry(in.getLong(), in.getLong(), in.getLong(), in.getLong()));
    }
    return new Transactions(open, markers, List.copyOf(recent), in.getLong(), aborted);
  }

  private static Open open(ByteBuffer in) {
    return new Open(in.getShort(), in.getLong());
  }

  private static Marker marker(ByteBuffer in) {
    return new Marker(in.getShort(), in.getInt(), in.getLong());
  }
}
