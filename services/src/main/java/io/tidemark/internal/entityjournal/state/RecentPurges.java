package io.tidemark.internal.entityjournal.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;

/**
 * Remembers the log offsets at which entities were recently purged, that is, completely erased.
 *
 * <p>An entity that is still running when it is purged could write its erased state back. Checking
 * sequence numbers is not enough to prevent this, because they restart after a purge. The leader of
 * the entity's journal partition therefore looks up the purge's offset here, and rejects writes
 * from an entity that recovered before the purge. Entries are keyed by hash, so that erased
 * persistence IDs do not end up in the saved copies of the journal's in-memory index.
 *
 * <p>Invariant: a committed purge is remembered at least until compaction removes its tombstone,
 * because queries need the entry to skip the erased records.
 */
final class RecentPurges {
  private static final int KEPT_STREAMS = 10_000;

  /** The offsets of committed purges by the hash of the stream's key, oldest first. */
  private final Map<Long, Long> committed = new LinkedHashMap<>();

  private final Map<Long, Long> inFlight = new HashMap<>();
  private long last = -1;

  void appended(String key, long offset) {
    inFlight.put(hash(key), offset);
  }

  void applied(String key, long offset) {
    long hash = hash(key);
    inFlight.remove(hash, offset);
    committed.remove(hash);
    committed.put(hash, offset);
    last = offset;
  }

  /** The offset of the last committed purge; −1 for none. */
  long last() {
    return last;
  }

  /** Returns whether a committed purge follows this record. */
  boolean hides(StreamId id, long offset) {
    return offset < last && offset < lastOf(id);
  }

  /** The offset of a stream's last committed purge; −1 if none is known. */
  long lastOf(StreamId id) {
    return committed.getOrDefault(hash(id.key()), -1L);
  }

  boolean hasSurplus() {
    return committed.size() > KEPT_STREAMS;
  }

  /**
   * Forgets the oldest surplus purges, but only below the offset up to which compaction has removed
   * tombstones. Scans still need the later purges to skip erased records.
   */
  void forgetBelow(long offset) {
    Iterator<Long> oldest = committed.values().iterator();
    while (hasSurplus() && oldest.next() < offset) {
      oldest.remove();
    }
  }

  void stepDown() {
    inFlight.clear();
  }

  boolean isEmpty() {
    return committed.isEmpty() && inFlight.isEmpty();
  }

  /** Returns −1 if no purge of the stream is known. */
  long offsetOf(StreamId id) {
    long hash = hash(id.key());
    return inFlight.getOrDefault(hash, committed.getOrDefault(hash, -1L));
  }

  void write(FieldWriter to) {
    to.list(committed.entrySet(), (out, it) -> out.number(it.getKey()).number(it.getValue()));
  }

  void read(FieldReader in) {
    in.list(it -> committed.put(it.number(), it.number()));
    last = committed.values().stream().reduce(-1L, Math::max);
  }

  private static long hash(String key) {
    return UUID.nameUUIDFromBytes(key.getBytes(UTF_8)).getLeastSignificantBits();
  }
}
