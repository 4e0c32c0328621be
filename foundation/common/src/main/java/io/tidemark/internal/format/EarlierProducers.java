package io.tidemark.internal.format;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;

/**
 * The IDs of idempotent producers that wrote to a partition, but whose batches this replica never
 * saw, because it began fetching after retention or compaction had removed them. The leader
 * supplies the IDs. If this replica becomes leader, they let it distinguish a producer that is new
 * to the partition from one whose sequence numbers it does not know.
 *
 * @param areKnown false if the set is unknown or too large, so that any producer may have written
 *     before
 * @param ids the producer IDs in ascending order
 */
public record EarlierProducers(boolean areKnown, List<Long> ids) {
  public static final int MAX_IDS = 10_100;

  public static final EarlierProducers NONE = new EarlierProducers(true, List.of());
  public static final EarlierProducers UNKNOWN = new EarlierProducers(false, List.of());

  /**
   * Returns the set of the given producer IDs, or {@link #UNKNOWN} if there are too many to store.
   */
  public static EarlierProducers of(Collection<Long> ids) {
    return ids.size() > MAX_IDS
        ? UNKNOWN
        : new EarlierProducers(true, ids.stream().sorted().toList());
  }

  /** Returns whether the producer is in the set, or the set is unknown. */
  public boolean mayInclude(long producerId) {
    return !areKnown || Collections.binarySearch(ids, producerId) >= 0;
  }

  public int sizeInBytes() {
    return 4 + 8 * ids.size();
  }

  public ByteBuffer encode() {
    ByteBuffer out = ByteBuffer.allocate(sizeInBytes()).putInt(areKnown ? ids.size() : -1);
    ids.forEach(out::putLong);
    return out.flip();
  }

  /** Reads a set that {@link #encode} has encoded, and advances the buffer's position. */
  public static EarlierProducers decode(ByteBuffer in) {
    int count = in.getInt();
    if (count < 0 || count > MAX_IDS) {
      return UNKNOWN;
    }
    List<Long> ids = new ArrayList<>();
    while (ids.size() < count) {
      ids.add(in.getLong());
    }
    return of(ids);
  }
}
