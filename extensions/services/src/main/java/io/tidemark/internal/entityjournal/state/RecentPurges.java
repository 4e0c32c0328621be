package io.tidemark.internal.entityjournal.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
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

  /** One committed purge of the events, the snapshots or the state whose key has this hash. */
  private record Purge(long hash, long offset) {}

  private final Deque<Purge> oldestFirst = new ArrayDeque<>();
  private final NavigableSet<Purge> byKey =
      new TreeSet<>(Comparator.comparingLong(Purge::hash).thenComparingLong(Purge::offset));

  private final Map<Long, Long> uncommitted = new HashMap<>();
  private long lastCommittedOffset = -1;

  /** Remembers a purge that the leader has appended but not yet committed. */
  void addUncommitted(String key, long offset) {
    uncommitted.put(hash(key), offset);
  }

  void addCommitted(String key, long offset) {
    uncommitted.remove(hash(key), offset);
    add(new Purge(hash(key), offset));
  }

  private void add(Purge purge) {
    oldestFirst.add(purge);
    byKey.add(purge);
    lastCommittedOffset = purge.offset();
  }

  /** Returns the offset of the last committed purge of any entity, or −1 if there is none. */
  long lastCommittedOffset() {
    return lastCommittedOffset;
  }

  /** Returns whether a later, committed purge hides the entity's record at this offset. */
  boolean isErased(StreamId id, long offset) {
    return offset < lastCommittedOffset && offset < committedOffsetOf(id);
  }

  /**
   * Returns the offset of the last committed purge of an entity's events, snapshots or state, or −1
   * if none is known.
   */
  long committedOffsetOf(StreamId id) {
    long hash = hash(id.key());
    Purge last = byKey.floor(new Purge(hash, Long.MAX_VALUE));
    return last != null && last.hash() == hash ? last.offset() : -1;
  }

  boolean exceedsRetention() {
    return oldestFirst.size() > RETAINED_PURGES;
  }

  /**
   * Forgets the oldest purges while more than {@link #RETAINED_PURGES} are remembered, but only
   * below the offset up to which compaction has removed tombstones. Queries still need the later
   * purges to skip erased records.
   */
  void forgetBelow(long offset) {
    while (exceedsRetention() && oldestFirst.element().offset() < offset) {
      byKey.remove(oldestFirst.remove());
    }
  }

  /** Forgets the uncommitted purges when this replica stops leading. */
  void discardUncommitted() {
    uncommitted.clear();
  }

  boolean isEmpty() {
    return oldestFirst.isEmpty() && uncommitted.isEmpty();
  }

  /**
   * Returns the offset of the last purge of an entity's events, snapshots or state, even if it is
   * not committed yet, or −1 if none is known.
   */
  long latestOffsetOf(StreamId id) {
    return uncommitted.getOrDefault(hash(id.key()), committedOffsetOf(id));
  }

  void writeCheckpoint(FieldWriter fields) {
    fields.writeList(oldestFirst, (out, it) -> out.writeVarlong(it.hash).writeVarlong(it.offset));
  }

  void readCheckpoint(FieldReader in) {
    in.readList(it -> new Purge(it.readVarlong(), it.readVarlong())).forEach(this::add);
  }

  private static long hash(String key) {
    return UUID.nameUUIDFromBytes(key.getBytes(UTF_8)).getLeastSignificantBits();
  }
}
