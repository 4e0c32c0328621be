package io.tidemark.internal.log.producer;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;

/**
 * The producers of batches that a replica never had, because it began after a deletion or a
 * compaction.
 *
 * @param areKnown false if any producer may be among them
 * @param ids ascending
 */
public record EarlierProducers(boolean areKnown, List<Long> ids) {
  static final int MAX_IDS = 10_100;

  public static final EarlierProducers NONE = new EarlierProducers(true, List.of());
  public static final EarlierProducers UNKNOWN = new EarlierProducers(false, List.of());

  public static EarlierProducers of(Collection<Long> ids) {
    return ids.size() > MAX_IDS
        ? UNKNOWN
        : new EarlierProducers(true, ids.stream().sorted().toList());
  }

  public boolean mayInclude(long producerId) {
    return !areKnown || Collections.binarySearch(ids, producerId) >= 0;
  }

  public int sizeInBytes() {
    return 4 + 8 * ids.size();
  }

  public ByteBuffer bytes() {
    ByteBuffer out = ByteBuffer.allocate(sizeInBytes()).putInt(areKnown ? ids.size() : -1);
    ids.forEach(out::putLong);
    return out.flip();
  }

  public static EarlierProducers get(ByteBuffer in) {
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
