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

  /** Remembers a purge that the leader has appended but not yet committed. */
  void appended(String key, long offset) {
    inFlight.put(hash(key), offset);
  }

  /** Remembers a committed purge, which replaces any earlier purge of the same key. */
  void applied(String key, long offset) {
    long hash = hash(key);
    inFlight.remove(hash, offset);
    // Removing the key first moves it to the end, which keeps the map in the order of offsets.
committed.remove(hash);
    committed.put(hash, offset);
    last = offset;
  }

  /** Returns the offset of the last committed purge of any entity, or −1 if there is none. */
  long last() {
    return last;
  }

  /** Returns whether a later, committed purge has erased the entity's record at this offset. */
  boolean hides(StreamId id, long offset) {
    return offset < last && offset < lastOf(id);
  }

  /** Returns the offset of the last committed purge of an entity's events, snapshots or state, or −1 if none is known. */
  long lastOf(StreamId id) {
    return committed.getOrDefault(hash(id.key()), -1L);
  }

  boolean hasSurplus() {
    return committed.size() > KEPT_STREAMS;
  }

  /** Forgets the oldest purges while more than {@link #KEPT_STREAMS} are remembered, but only below the offset up to which compaction has removed tombstones. Queries still need the later purges to skip erased records. */
  void forgetBelow(long offset) {
    Iterator<Long> oldest = committed.values().iterator();
    while (hasSurplus() && oldest.next() < offset) {
      oldest.remove();
    }
  }

  /** Forgets the uncommitted purges when this replica stops leading. */
  void stepDown() {
    inFlight.clear();
  }

  boolean isEmpty() {
    return committed.isEmpty() && inFlight.isEmpty();
  }

  /** Returns the offset of the last purge of an entity's events, snapshots or state, even if it is not committed yet, or −1 if none is known. */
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
