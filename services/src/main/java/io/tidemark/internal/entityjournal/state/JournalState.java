package io.tidemark.internal.entityjournal.state;

import org.jspecify.annotations.Nullable;
import static java.util.Objects.requireNonNullElse;
import static io.tidemark.internal.invariant.Invariant.SEQUENCE_NUMBER_NEVER_DECREASES;
import static io.tidemark.internal.invariant.Invariant.STATE_HAS_ONLY_COMMITTED_RECORDS;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.Header;
import io.tidemark.internal.entityjournal.CompactionLimits;
import io.tidemark.internal.entityjournal.EntityHeads;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalCommand.Append;
import io.tidemark.internal.entityjournal.JournalCommand.Entry;
import io.tidemark.internal.entityjournal.JournalCommand.Purge;
import io.tidemark.internal.entityjournal.JournalCommand.Result;
import io.tidemark.internal.entityjournal.JournalCommand.SetCompactionLimit;
import io.tidemark.internal.entityjournal.JournalReplicaStatus;
import io.tidemark.internal.entityjournal.MigrationJournalPartitions;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.store.EntityStream;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.memory.CapacityLimit;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedState;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.stream.StreamIndex;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * The in-memory state of one replica of a replicated journal's partition. It indexes the highest
 * sequence number and the last offset of each entity's events, snapshots and durable state.
 *
 * <p>On the leader, it runs the requests of entities, such as appends and deletions, and rejects an
 * append that does not continue from the expected sequence number. Two instances of an entity
 * therefore cannot interleave their events. Every replica serves queries.
 *
 * <p>Invariant: the index contains only committed records, so a failover never has to roll it back.
 * The leader tracks its uncommitted writes separately, and consults them before the index.
 */
public final class JournalState implements ReplicatedState {
  /**
   * The key prefix of compaction limits. The limit is stored as the number in the record's link
   * header. As a query, the prefix alone asks for the {@link CompactionLimits}.
   */
  public static final String HOLDS = "holds/";

  /**
   * The key prefix of durable states. No reader needs an old revision, so compaction may remove it
   * without waiting for the minimum compaction lag (J18).
   */
  private static final String STATES = StreamId.Kind.STATE.prefix();

  private static final int MAX_COMPACTION_LIMITS = 1_000;
  private static final long NO_LIMIT = -1;
  private static final int REPLY_BYTES = 32;

  /**
   * A record that the leader has appended but not yet committed. The offset ensures that committing
   * an earlier record of the same key does not remove this entry.
   */
  private record Pending(String key, long offset, StreamHead head) {}

  private final ReplicatedStateContext host;
  /** The leader's newest uncommitted record for each key. */
  private final Map<String, Pending> inFlight = new HashMap<>();
  /** The committed offsets at which readers such as outboxes stop compaction, by the key of their record. */
  private final Map<String, Long> compactionLimits = new TreeMap<>();
  private final RecentPurges purges = new RecentPurges();
  private final ObsoleteRevisionEstimator oldRevisions = new ObsoleteRevisionEstimator();
  private final StreamIndex index;
  private final ScanExecutor scans;
  private final MemoryAccount indexMemory;
  /** The log to which commands append, or null while this replica is not the leader. */
  private @Nullable ReplicatedStateLog log;

  private long refusedWrites;

  /**
   * Creates an empty state.
   *
   * @param salt a secret for hashing keys, so that nobody can choose persistence IDs that collide in the index
   */
  public JournalState(ReplicatedStateContext host, UUID salt) {
    this.host = host;
    this.index = new StreamIndex(salt);
    this.indexMemory = host.memory(MemoryCategory.INDEXES);
    indexMemory.set(index.bytes());
    this.scans = new ScanExecutor(host, index, purges);
  }

  @Override
  public long checkpointBytes() {
    return index.bytes();
  }

  @Override
  public void writeCheckpoint(CheckpointWriter out) {
    out.addIndex(index);
    out.fields.list(
        compactionLimits.entrySet(), (to, it) -> to.text(it.getKey()).number(it.getValue()));
    purges.write(out.fields);
    scans.write(out);
  }

  @Override
  public void readCheckpoint(CheckpointReader in) {
    in.readIndex(index);
    indexMemory.set(index.bytes());
    in.fields.list(it -> compactionLimits.put(it.text(), it.number()));
    purges.read(in.fields);
    scans.read(in);
  }

  @Override
  public void apply(Record record, @Nullable Object attachment) {
ByteBuffer key = record.requireKey();
    StreamLinkHeader link = record.value() == null ? null : StreamLinkHeader.in(record.headers());
    if (startsWith(key, HOLDS)) {
      compactionLimits.compute(
          UTF_8.decode(key.duplicate()).toString(),
          (limitKey, oldLimit) -> link == null ? null : link.number());
    } else if (link == null) {
      // A tombstone means that the entity was purged.
index.remove(key);
      purges.applied(UTF_8.decode(key.duplicate()).toString(), record.offset());
    } else {
      long previous = index.put(key, new StreamHead(link.number(), record.offset()));
      // Only the leader sees every purge. On a follower, compaction may have removed the tombstone.
      SEQUENCE_NUMBER_NEVER_DECREASES.check(
          log == null || link.number() >= previous,
          "from %s to %s at offset %s",
          previous,
          link.number(),
          record.offset());
      if (link.previous() >= 0 && startsWith(key, STATES)) {
        oldRevisions.add(record.offset(), record.requireValue().remaining() + JournalCommand.RECORD_BYTES);
      }
    }
    scans.apply(record);
    if (attachment instanceof Pending pending) {
      inFlight.remove(pending.key(), pending);
    }
  }

  @Override
  public void epochAt(int leaderEpoch, long offset) {
    scans.epochAt(leaderEpoch, offset);
  }

  @Override
  public void afterApply() {
    indexMemory.set(index.bytes());
    scans.afterApply();
  }

  private static boolean startsWith(ByteBuffer key, String prefix) {
    for (int i = 0; i < prefix.length(); i++) {
      if (i == key.remaining() || key.get(key.position() + i) != prefix.charAt(i)) {
        return false;
      }
    }
    return true;
  }

  @Override
  public void lead(ReplicatedStateLog leaderLog) {
    STATE_HAS_ONLY_COMMITTED_RECORDS.check(
        inFlight.isEmpty(),
        "%s writes of an earlier leadership remain at offset %s",
        inFlight.size(),
        host.applied());
    log = leaderLog;
  }

  @Override
  public void stepDown() {
    log = null;
    inFlight.clear();
    purges.stepDown();
  }

  @Override
  public ByteBuffer command(ByteBuffer bytes) {
    JournalCommand command;
    try {
      command = JournalCommand.decode(bytes);
    } catch (IllegalArgumentException e) {
      return Result.failure(ErrorCode.INVALID_REQUEST, requireNonNullElse(e.getMessage(), e.toString()));
    }
    return run(command);
  }

  @Override
  public ByteBuffer refusal(ErrorCode error, String reason) {
    return Result.failure(error, reason);
  }

  /** Runs a decoded command on the leader, and returns the encoded reply. */
  private ByteBuffer run(JournalCommand command) {
    if (command instanceof Append append) {
      return append(append);
    } else if (command instanceof Purge purge) {
      return purge(purge);
    } else if (command instanceof JournalCommand.Recover recover) {
      if (isClosed()) { return closed(); }
return withPosition(/* accepted= */ true, headOf(recover.key(), keyOf(recover.key())));
    } else if (command instanceof JournalCommand.WithDeadline timed) {
      if (requireLog().timestamp() >= timed.deadlineMs()) {
// The sender may have timed out, and the entity may have recovered without this write.
return withPosition(/* accepted= */ false, StreamHead.NONE); }
return run(timed.command());
    } else if (command instanceof SetCompactionLimit limitCommand) {
      return setCompactionLimit(limitCommand.reader(), limitCommand.offset());
    } else if (command instanceof JournalCommand.RemoveCompactionLimit removal) {
      return removeCompactionLimit(removal.reader());
    } else if (command instanceof JournalCommand.SetClosed change) {
      if (change.closed()) { return setCompactionLimit(MigrationJournalPartitions.HOLD, Long.MAX_VALUE); }
return removeCompactionLimit(MigrationJournalPartitions.HOLD);
    }
    throw new IllegalArgumentException("unknown command " + command);
  }

  /** Returns the leader's log, and throws if this replica is not the leader. */
private ReplicatedStateLog requireLog() {
if (log == null) { throw new IllegalStateException("journal commands run only on the leader"); }
return log;
}

/** Encodes a reply that also has the log end offset and the leader's time, from which the sender computes the deadlines of later commands. */
private ByteBuffer withPosition(boolean accepted, StreamHead head) {
    return new Result(accepted, head, requireLog().nextOffset(), requireLog().timestamp()).encode();
  }

  /** Returns whether a journal migration has closed this partition to entities. Closing takes effect at once, and reopening only when it is committed. */
  private boolean isClosed() {
    return compactionLimits.containsKey(HOLDS + MigrationJournalPartitions.HOLD)
        || inFlight.containsKey(HOLDS + MigrationJournalPartitions.HOLD);
  }

  /** Encodes the error that entities get while a journal migration has closed this partition. */
  private static ByteBuffer closed() {
    return Result.failure(
        ErrorCode.JOURNAL_FENCED,
        "a journal migration into this journal has not finished, or its entities have"
            + " moved to another one. Nothing was written. To use this journal, stop the"
            + " application, and run the migration into it until it prints Done");
  }

  /** Appends an entity's records if its highest sequence number and last offset are those that the writer expects, and returns the encoded reply. A rejected append writes nothing. */
  private ByteBuffer append(Append append) {
    ByteBuffer key = keyOf(append.key());
    ByteBuffer failure = check(append.key(), key, append.entries());
    if (failure != null) {
      return failure;
    }
    if (!append.allowedWhileClosed() && isClosed()) {
      return closed();
    }
    if (!purges.isEmpty() && isFromBeforePurge(append, StreamId.parse(key))) {
      return Result.failure(
          ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
          "it was purged while it ran. Nothing was written; the entity must recover again");
    }
    StreamHead head = headOf(append.key(), key);
    if (!matches(append.number(), head.number()) || !matches(append.offset(), head.offset())) {
      refusedWrites++;
      return new Result(/* accepted= */ false, head).encode();
    }
    // Only a new key makes the index grow, so existing entities can write when memory is full.
if (head.offset() < 0 && !indexMemory.hasRoom(index.growthFor(inFlight.size() + 1))) {
      return Result.failure(
          ErrorCode.MEMORY_FULL, "nothing was written, because " + indexMemory.refusal());
    }
    for (Entry entry : append.entries()) {
      long offset = requireLog().nextOffset();
      long previous = entry.previous() == JournalCommand.ANY ? head.offset() : entry.previous();
      StreamLinkHeader link =
          new StreamLinkHeader(previous, Math.max(head.number(), entry.number()));
      long keepFrom = Math.max(0, Math.min(entry.keepFrom(), offset));
      head = new StreamHead(link.number(), offset);
      boolean replacesState = append.key().startsWith(STATES) && previous >= 0;
List<Header> headers = replacesState
              ? link.headers(keepFrom, KeepFromHeader.NO_LAG)
              : link.headers(keepFrom);
      write(append.key(), key, entry.value(), headers, head);
    }
    return new Result(/* accepted= */ true, head).encode();
  }

  /**
   * Returns whether the writer recovered before its entity was purged, and would write erased data
   * back (J13). If the recovery offset is unknown, a snapshot counts as stale when its sequence
   * number is above that of the entity's current events.
   */
  private boolean isFromBeforePurge(Append append, @Nullable StreamId id) {
    if (id == null) {
      return false;
    }
    StreamId events = StreamId.Kind.EVENTS.of(id.persistenceId());
    if (append.since() != JournalCommand.ANY) {
      return purges.offsetOf(events) >= append.since()
          || purges.offsetOf(StreamId.Kind.SNAPSHOTS.of(id.persistenceId())) >= append.since();
    }
    return id.kind() == StreamId.Kind.SNAPSHOTS
        && purges.offsetOf(events) >= 0
        && append.entries().stream()
            .anyMatch(it -> it.number() > headOf(events.key(), keyOf(events.key())).number());
  }

  private static boolean matches(long expected, long actual) {
    return expected == JournalCommand.ANY || expected == actual;
  }

  /**
   * Returns an error reply if the key is reserved, the write is too large or the disk is full, and
   * null if the write may proceed.
   */
  private @Nullable ByteBuffer check(String name, ByteBuffer key, List<Entry> entries) {
    if (name.isEmpty() || name.charAt(0) == 0 || name.startsWith(HOLDS)) {
      return Result.failure(ErrorCode.INVALID_REQUEST, "this key is reserved");
    }
    long bytes = (long) REPLY_BYTES + key.remaining() + JournalCommand.RECORD_BYTES;
    for (int i = 0; i < entries.size(); i++) {
      bytes += entries.get(i).value().remaining();
      if (i > 0) { bytes += key.remaining() + JournalCommand.RECORD_BYTES; }
    }
    if (bytes > host.maxBytes()) {
      return Result.failure(
          ErrorCode.MESSAGE_TOO_LARGE,
          "the write has %s bytes, but the leader's limit is %s; make it smaller"
              .formatted(bytes, host.maxBytes()));
    }
    // Accept deletions on a full disk, because they let compaction free space.
    boolean freesSpace =
        entries.stream().allMatch(it -> it.number() == 0 && it.keepFrom() != Entry.KEEP_ALL);
    String full = freesSpace ? null : host.diskFull();
    return full == null
        ? null
        : Result.failure(ErrorCode.DISK_FULL, "nothing was written. " + full);
  }

  /** Erases an entity by appending tombstones for its events, snapshots and durable state, and returns the encoded reply. It erases nothing if the entity's last offsets are not the expected ones. */
  private ByteBuffer purge(Purge purge) {
    String persistenceId = purge.persistenceId();
    if (persistenceId.length() > EntityStream.MAX_ID_CHARS) {
      return Result.failure(ErrorCode.INVALID_REQUEST, "this ID is too long");
    }
    String events = StreamId.Kind.EVENTS.of(persistenceId).key();
    String state = StreamId.Kind.STATE.of(persistenceId).key();
    if (!matches(purge.eventsOffset(), headOf(events, keyOf(events)).offset())
        || !matches(purge.stateOffset(), headOf(state, keyOf(state)).offset())) {
      return new Result(/* accepted= */ false, StreamHead.NONE).encode();
    }
    for (StreamId.Kind kind : StreamId.Kind.values()) {
      String name = kind.of(persistenceId).key();
      StreamHead head = headOf(name, keyOf(name));
      if (head.offset() >= 0) {
        purges.appended(name, requireLog().nextOffset());
        List<Header> note = List.of();
if (kind == StreamId.Kind.STATE) { note = List.of(ScannedRecord.purgeNote(head.number() + 1, requireLog().timestamp(), purge.stateTag())); }
        write(name, keyOf(name), /* value= */ null, note, StreamHead.NONE);
      }
    }
    return new Result(/* accepted= */ true, StreamHead.NONE).encode();
  }

  /** Returns the offset at which a reader such as an outbox stops compaction, including uncommitted changes, or {@link #NO_LIMIT}. */
  private long newestLimit(String name) {
    Pending pending = inFlight.get(name);
    return pending == null
        ? compactionLimits.getOrDefault(name, NO_LIMIT)
        : pending.head().number();
  }

  /** Lets compaction proceed without waiting for a reader such as an outbox, and returns the encoded reply. */
  private ByteBuffer removeCompactionLimit(String reader) {
    String name = HOLDS + reader;
    if (newestLimit(name) != NO_LIMIT) {
      write(name, keyOf(name), /* value= */ null, List.of(), new StreamHead(NO_LIMIT, -1));
    }
    return new Result(/* accepted= */ true, StreamHead.NONE).encode();
  }

  /** Stores the offset from which compaction must keep all records for a reader such as an outbox, unless that reader's limit is already higher. Returns the encoded reply. */
  private ByteBuffer setCompactionLimit(String reader, long offset) {
    String name = HOLDS + reader;
    long currentLimit = newestLimit(name);
    if (name.length() > 255
        || (currentLimit == NO_LIMIT && compactionLimits.size() >= MAX_COMPACTION_LIMITS)) {
      return Result.failure(
          ErrorCode.INVALID_REQUEST,
          "a journal can have at most %s outboxes, with names of up to 249 characters; remove one"
              .formatted(MAX_COMPACTION_LIMITS));
    }
    if (offset > currentLimit) {
      List<Header> link = List.of(new StreamLinkHeader(-1, offset).header());
      write(name, keyOf(name), ByteBuffer.allocate(0), link, new StreamHead(offset, -1));
    }
    return Result.ofCompactionLimit(Math.max(currentLimit, offset)).encode();
  }

  private static ByteBuffer keyOf(String name) {
    return ByteBuffer.wrap(name.getBytes(UTF_8));
  }

  /** Returns the highest sequence number and the last offset of a key, including the leader's uncommitted records. The two parameters are the same key as text and as bytes. */
  private StreamHead headOf(String name, ByteBuffer key) {
    Pending pending = inFlight.get(name);
    if (pending != null) {
      return pending.head();
    }
    StreamHead head = index.get(key);
    STATE_HAS_ONLY_COMMITTED_RECORDS.check(
        head.offset() < host.applied(),
        "the index has offset %s, applied up to offset %s",
        head.offset(),
        host.applied());
    return head;
  }

  /**
   * Appends a record, and remembers the key's new sequence number and offset for the commands that run before the record is committed.
   *
   * @param value the record's value, or null for a tombstone
   */
  private void write(
      String name, ByteBuffer key, @Nullable ByteBuffer value, List<Header> headers, StreamHead head) {
    Pending pending = new Pending(name, requireLog().nextOffset(), head);
    inFlight.put(name, pending);
    requireLog().append(key, value, headers, pending);
  }

  @Override
  public void query(ByteBuffer query, Consumer<@Nullable ByteBuffer> answer) {
    if (ScanRequest.isScan(query)) {
      scans.query(query, answer);
    } else if (query.equals(keyOf(HOLDS))) {
      Map<String, Long> byReader = new TreeMap<>();
      compactionLimits.forEach((key, limit) -> byReader.put(key.substring(HOLDS.length()), limit));
      answer.accept(new CompactionLimits(byReader).encode());
    } else if (startsWith(query, EntityHeads.QUERY_PREFIX)) {
      String text = UTF_8.decode(query.duplicate()).toString();
      answer.accept(settledHeads(text.substring(EntityHeads.QUERY_PREFIX.length())));
    } else {
      answer.accept(new Result(/* accepted= */ true, index.get(query)).encode());
    }
  }

  /** Encodes where a recovering entity's events, snapshots and durable state end. It encodes a rejection instead during a journal migration, while the entity has an uncommitted write, and on a follower, which cannot know of such writes (J8). */
  private ByteBuffer settledHeads(String persistenceId) {
    String events = StreamId.Kind.EVENTS.of(persistenceId).key();
    String snapshots = StreamId.Kind.SNAPSHOTS.of(persistenceId).key();
    String state = StreamId.Kind.STATE.of(persistenceId).key();
    if (log == null
        || isClosed()
        || inFlight.containsKey(events)
        || inFlight.containsKey(snapshots)
        || inFlight.containsKey(state)) {
      return EntityHeads.unavailable();
    }
    return new EntityHeads(
            index.get(keyOf(events)),
            index.get(keyOf(snapshots)),
            index.get(keyOf(state)),
            host.applied(),
            requireLog().timestamp())
        .encode();
  }

  @Override
  public Runnable watch(ByteBuffer query, long offset, Runnable changed) {
    return scans.watch(offset, changed);
  }

  @Override
  public long compactionLimit(long applied) {
    return compactionLimits.values().stream().reduce(applied, Math::min);
  }

  @Override
  public long noLagBytes() {
    return oldRevisions.releaseBelow(compactionLimit(host.applied()));
  }

  @Override
  public void timePassed() {
    scans.timePassed();
    indexMemory.report(
        CapacityLimit.OUTBOXES, (double) compactionLimits.size() / MAX_COMPACTION_LIMITS);
  }

  @Override
  public JournalReplicaStatus status() {
    return new JournalReplicaStatus(index.size(), index.bytes(), refusedWrites);
  }
}
