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
  private static final int RETAINED_PURGES = 10_000;

  /** The offsets of committed purges by the hash of the stream's key, oldest first. */
  private final Map<Long, Long> committed = new LinkedHashMap<>();

  private final Map<Long, Long> uncommitted = new HashMap<>();
  private long lastCommittedOffset = -1;

  /** Remembers a purge that the leader has appended but not yet committed. */
  void addUncommitted(String key, long offset) {
    uncommitted.put(hash(key), offset);
  }

  /** Remembers a committed purge, which replaces any earlier purge of the same key. */
  void addCommitted(String key, long offset) {
    long hash = hash(key);
    uncommitted.remove(hash, offset);
    // Removing the key first moves it to the end, which keeps the map in the order of offsets.
    committed.remove(hash);
    committed.put(hash, offset);
    lastCommittedOffset = offset;
  }

  /** Returns the offset of the last committed purge of any entity, or −1 if there is none. */
  long lastCommittedOffset() {
    return lastCommittedOffset;
  }

  /** Returns whether a later, committed purge has erased the entity's record at this offset. */
  boolean isErased(StreamId id, long offset) {
    return offset < lastCommittedOffset && offset < committedOffsetOf(id);
  }

  /**
   * Returns the offset of the last committed purge of an entity's events, snapshots or state, or −1
   * if none is known.
   */
  long committedOffsetOf(StreamId id) {
    return committed.getOrDefault(hash(id.key()), -1L);
  }

  boolean exceedsRetention() {
    return committed.size() > RETAINED_PURGES;
  }

  /**
   * Forgets the oldest purges while more than {@link #RETAINED_PURGES} are remembered, but only
   * below the offset up to which compaction has removed tombstones. Queries still need the later
   * purges to skip erased records.
   */
  void forgetBelow(long offset) {
    Iterator<Long> oldest = committed.values().iterator();
    while (exceedsRetention() && oldest.next() < offset) {
      oldest.remove();
    }
  }

  /** Forgets the uncommitted purges when this replica stops leading. */
  void discardUncommitted() {
    uncommitted.clear();
  }

  boolean isEmpty() {
    return committed.isEmpty() && uncommitted.isEmpty();
  }

  /**
   * Returns the offset of the last purge of an entity's events, snapshots or state, even if it is
   * not committed yet, or −1 if none is known.
   */
  long latestOffsetOf(StreamId id) {
    long hash = hash(id.key());
    return uncommitted.getOrDefault(hash, committed.getOrDefault(hash, -1L));
  }

  void writeCheckpoint(FieldWriter fields) {
    fields.writeList(
        committed.entrySet(),
        (out, it) -> out.writeVarlong(it.getKey()).writeVarlong(it.getValue()));
  }

  void readCheckpoint(FieldReader in) {
    in.readList(it -> committed.put(it.readVarlong(), it.readVarlong()));
    lastCommittedOffset = committed.values().stream().reduce(-1L, Math::max);
  }

  private static long hash(String key) {
    return UUID.nameUUIDFromBytes(key.getBytes(UTF_8)).getLeastSignificantBits();
  }
}
