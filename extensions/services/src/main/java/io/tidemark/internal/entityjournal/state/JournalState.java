package io.tidemark.internal.entityjournal.state;

import static io.tidemark.internal.invariant.Invariant.SEQUENCE_NUMBER_NEVER_DECREASES;
import static io.tidemark.internal.invariant.Invariant.STATE_HAS_ONLY_COMMITTED_RECORDS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.Header;
import io.tidemark.internal.entityjournal.EntityHeads;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalCommand.Append;
import io.tidemark.internal.entityjournal.JournalCommand.Entry;
import io.tidemark.internal.entityjournal.JournalCommand.Purge;
import io.tidemark.internal.entityjournal.JournalCommand.Result;
import io.tidemark.internal.entityjournal.JournalReplicaStatus;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.WaypointQuery;
import io.tidemark.internal.entityjournal.store.EntityStream;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.format.StreamLinkHeader;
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
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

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
   * The key prefix of durable states. No reader needs an old revision, so compaction may remove it
   * without waiting for the minimum compaction lag (J18).
   */
  private static final String STATE_PREFIX = StreamId.Kind.STATE.prefix();

  private static final int REPLY_BYTES = 32;

  /**
   * A record that the leader has appended but not yet committed. The offset ensures that committing
   * an earlier record of the same key does not remove this entry.
   */
  private record UncommittedWrite(String key, long offset, StreamHead head) {}

  private final ReplicatedStateContext context;

  /** The leader's newest uncommitted record for each key. */
  private final Map<String, UncommittedWrite> uncommittedWrites = new HashMap<>();

  private final RecentPurges purges = new RecentPurges();
  private final StreamIndex index;
  private final OptionalIndexes optionalIndexes;
  private final ScanExecutor scans;
  private final MemoryAccount indexMemory;

  /** The log to which commands append, or null while this replica is not the leader. */
  private @Nullable ReplicatedStateLog log;

  private long rejectedWrites;

  /**
   * The estimated total size of the revisions of durable states that have been superseded so far.
   * Its growth starts a compaction when one is worthwhile.
   */
  private long supersededRevisionBytes;

  /**
   * Creates an empty state.
   *
   * @param salt a secret for hashing keys, so that nobody can choose persistence IDs that collide
   *     in the index
   */
  public JournalState(ReplicatedStateContext context, UUID salt) {
    this.context = context;
    this.index = new StreamIndex(salt);
    this.optionalIndexes = new OptionalIndexes(salt);
    this.indexMemory = context.openMemoryAccount(MemoryCategory.INDEXES);
    indexMemory.set(indexBytes());
    this.scans = new ScanExecutor(context, index, purges, optionalIndexes);
  }

  private long indexBytes() {
    return index.bytes() + optionalIndexes.bytes();
  }

  @Override
  public long checkpointBytes() {
    return index.bytes();
  }

  @Override
  public void writeCheckpoint(CheckpointWriter out) {
    out.addIndex(index);
    purges.writeCheckpoint(out.fields);
    scans.writeCheckpoint(out);
  }

  @Override
  public void readCheckpoint(CheckpointReader in) {
    in.readIndex(index);
    purges.readCheckpoint(in.fields);
    scans.readCheckpoint(in);
    indexMemory.set(indexBytes());
  }

  @Override
  public void apply(Record record, @Nullable Object attachment) {
    ByteBuffer key = record.requireKey();
    StreamLinkHeader link =
        record.value() == null ? null : StreamLinkHeader.findIn(record.headers());
    long previousSequenceNr;
    if (link == null) {
      // A tombstone means that the entity was purged.
      previousSequenceNr = index.get(key).sequenceNr();
      index.remove(key);
      purges.addCommitted(UTF_8.decode(key.duplicate()).toString(), record.offset());
    } else {
      previousSequenceNr = index.put(key, new StreamHead(link.sequenceNr(), record.offset()));
      // Only the leader sees every purge. On a follower, compaction may have removed the tombstone.
      SEQUENCE_NUMBER_NEVER_DECREASES.check(
          log == null || link.sequenceNr() >= previousSequenceNr,
          "from %s to %s at offset %s",
          previousSequenceNr,
          link.sequenceNr(),
          record.offset());
      if (link.previousOffset() >= 0 && startsWith(key, STATE_PREFIX)) {
        supersededRevisionBytes +=
            record.requireValue().remaining() + JournalCommand.RECORD_OVERHEAD_BYTES;
      }
    }
    scans.apply(record, previousSequenceNr);
    if (attachment instanceof UncommittedWrite pending) {
      uncommittedWrites.remove(pending.key(), pending);
    }
  }

  @Override
  public void recordLeaderEpoch(int leaderEpoch, long offset) {
    scans.recordLeaderEpoch(leaderEpoch, offset);
  }

  @Override
  public void afterApply() {
    indexMemory.set(indexBytes());
    scans.notifyWatches();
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
  public void becomeLeader(ReplicatedStateLog leaderLog) {
    STATE_HAS_ONLY_COMMITTED_RECORDS.check(
        uncommittedWrites.isEmpty(),
        "%s writes of an earlier leadership remain at offset %s",
        uncommittedWrites.size(),
        context.appliedOffset());
    log = leaderLog;
  }

  @Override
  public void stepDown() {
    log = null;
    uncommittedWrites.clear();
    purges.discardUncommitted();
  }

  @Override
  public ByteBuffer handleCommand(ByteBuffer bytes) {
    JournalCommand command;
    try {
      command = JournalCommand.decode(bytes);
    } catch (IllegalArgumentException e) {
      return Result.encodeFailure(
          ErrorCode.INVALID_REQUEST, requireNonNullElse(e.getMessage(), e.toString()));
    }
    return dispatchCommand(command);
  }

  @Override
  public ByteBuffer encodeRejection(ErrorCode error, String reason) {
    return Result.encodeFailure(error, reason);
  }

  /** Runs a decoded command on the leader, and returns the encoded reply. */
  private ByteBuffer dispatchCommand(JournalCommand command) {
    return switch (command) {
      case Append append -> handleAppend(append);
      case Purge purge -> handlePurge(purge);
      case JournalCommand.Recover recover ->
          encodeReplyWithPosition(
              /* accepted= */ true, latestHead(recover.key(), encodeKey(recover.key())));
      case JournalCommand.WithDeadline withDeadline -> {
        if (requireLog().timestamp() >= withDeadline.deadlineMs()) {
          // The sender may have timed out, and the entity may have recovered without this write.
          yield encodeReplyWithPosition(/* accepted= */ false, StreamHead.NONE);
        }
        yield dispatchCommand(withDeadline.command());
      }
    };
  }

  /** Returns the leader's log, and throws if this replica is not the leader. */
  private ReplicatedStateLog requireLog() {
    if (log == null) {
      throw new IllegalStateException("journal commands run only on the leader");
    }
    return log;
  }

  /**
   * Encodes a reply that also has the log end offset and the leader's time, from which the sender
   * computes the deadlines of later commands.
   */
  private ByteBuffer encodeReplyWithPosition(boolean accepted, StreamHead head) {
    return new Result(accepted, head, requireLog().nextOffset(), requireLog().timestamp()).encode();
  }

  /**
   * Appends an entity's records if its highest sequence number and last offset are those that the
   * writer expects, and returns the encoded reply. A rejected append writes nothing.
   */
  private ByteBuffer handleAppend(Append append) {
    ByteBuffer key = encodeKey(append.key());
    ByteBuffer errorReply = validateAppend(append.key(), key, append.entries());
    if (errorReply != null) {
      return errorReply;
    }
    if (!purges.isEmpty() && isFromBeforePurge(append, StreamId.parse(key))) {
      return Result.encodeFailure(
          ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
          "it was purged while it ran. Nothing was written; the entity must recover again");
    }
    StreamHead head = latestHead(append.key(), key);
    if (!matches(append.number(), head.sequenceNr()) || !matches(append.offset(), head.offset())) {
      rejectedWrites++;
      return new Result(/* accepted= */ false, head).encode();
    }
    // Only a new key makes the index grow, so existing entities can write when memory is full.
    if (head.offset() < 0
        && !indexMemory.hasRoom(index.growthBytesFor(uncommittedWrites.size() + 1))) {
      return Result.encodeFailure(
          ErrorCode.MEMORY_FULL, "nothing was written, because " + indexMemory.rejectionMessage());
    }
    for (Entry entry : append.entries()) {
      long offset = requireLog().nextOffset();
      long previousOffset =
          entry.previous() == JournalCommand.ANY ? head.offset() : entry.previous();
      StreamLinkHeader link =
          new StreamLinkHeader(previousOffset, Math.max(head.sequenceNr(), entry.number()));
      long keepFrom = Math.max(0, Math.min(entry.keepFrom(), offset));
      head = new StreamHead(link.sequenceNr(), offset);
      boolean replacesState = append.key().startsWith(STATE_PREFIX) && previousOffset >= 0;
      List<Header> headers =
          replacesState ? link.headers(keepFrom, KeepFromHeader.NO_LAG) : link.headers(keepFrom);
      appendRecord(append.key(), key, entry.value(), headers, head);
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
      return purges.latestOffsetOf(events) >= append.since()
          || purges.latestOffsetOf(StreamId.Kind.SNAPSHOTS.of(id.persistenceId()))
              >= append.since();
    }
    return id.kind() == StreamId.Kind.SNAPSHOTS
        && purges.latestOffsetOf(events) >= 0
        && append.entries().stream()
            .anyMatch(
                it -> it.number() > latestHead(events.key(), encodeKey(events.key())).sequenceNr());
  }

  private static boolean matches(long expected, long actual) {
    return expected == JournalCommand.ANY || expected == actual;
  }

  /**
   * Returns an error reply if the key is reserved, the write is too large or the disk is full, and
   * null if the write may proceed.
   */
  private @Nullable ByteBuffer validateAppend(String keyText, ByteBuffer key, List<Entry> entries) {
    if (keyText.isEmpty() || keyText.charAt(0) == 0) {
      return Result.encodeFailure(ErrorCode.INVALID_REQUEST, "this key is reserved");
    }
    long bytes = (long) REPLY_BYTES + key.remaining() + JournalCommand.RECORD_OVERHEAD_BYTES;
    for (int i = 0; i < entries.size(); i++) {
      bytes += entries.get(i).value().remaining();
      if (i > 0) {
        bytes += key.remaining() + JournalCommand.RECORD_OVERHEAD_BYTES;
      }
    }
    if (bytes > context.maxBytes()) {
      return Result.encodeFailure(
          ErrorCode.MESSAGE_TOO_LARGE,
          "the write has %s bytes, but the leader's limit is %s; make it smaller"
              .formatted(bytes, context.maxBytes()));
    }
    // Accept deletions on a full disk, because they let compaction free space.
    boolean freesSpace =
        entries.stream().allMatch(it -> it.number() == 0 && it.keepFrom() != Entry.KEEP_ALL);
    String diskFullReason = freesSpace ? null : context.diskFullReason();
    return diskFullReason == null
        ? null
        : Result.encodeFailure(ErrorCode.DISK_FULL, "nothing was written. " + diskFullReason);
  }

  /**
   * Erases an entity by appending tombstones for its events, snapshots and durable state, and
   * returns the encoded reply.
   */
  private ByteBuffer handlePurge(Purge purge) {
    String persistenceId = purge.persistenceId();
    if (persistenceId.length() > EntityStream.MAX_ID_CHARS) {
      return Result.encodeFailure(ErrorCode.INVALID_REQUEST, "this ID is too long");
    }

    for (StreamId.Kind kind : StreamId.Kind.values()) {
      String keyText = kind.of(persistenceId).key();
      StreamHead head = latestHead(keyText, encodeKey(keyText));
      if (head.offset() >= 0) {
        purges.addUncommitted(keyText, requireLog().nextOffset());
        List<Header> headers = List.of();
        if (kind == StreamId.Kind.STATE) {
          headers =
              List.of(
                  ScannedRecord.purgeHeader(
                      head.sequenceNr() + 1, requireLog().timestamp(), purge.stateTag()));
        }
        appendRecord(keyText, encodeKey(keyText), /* value= */ null, headers, StreamHead.NONE);
      }
    }
    return new Result(/* accepted= */ true, StreamHead.NONE).encode();
  }

  private static ByteBuffer encodeKey(String keyText) {
    return ByteBuffer.wrap(keyText.getBytes(UTF_8));
  }

  /**
   * Returns the highest sequence number and the last offset of a key, including the leader's
   * uncommitted records. The two parameters are the same key as text and as bytes.
   */
  private StreamHead latestHead(String keyText, ByteBuffer key) {
    UncommittedWrite pending = uncommittedWrites.get(keyText);
    if (pending != null) {
      return pending.head();
    }
    StreamHead head = index.get(key);
    STATE_HAS_ONLY_COMMITTED_RECORDS.check(
        head.offset() < context.appliedOffset(),
        "the index has offset %s, applied up to offset %s",
        head.offset(),
        context.appliedOffset());
    return head;
  }

  /**
   * Appends a record, and remembers the key's new sequence number and offset for the commands that
   * run before the record is committed.
   *
   * @param value the record's value, or null for a tombstone
   */
  private void appendRecord(
      String keyText,
      ByteBuffer key,
      @Nullable ByteBuffer value,
      List<Header> headers,
      StreamHead head) {
    UncommittedWrite pending = new UncommittedWrite(keyText, requireLog().nextOffset(), head);
    uncommittedWrites.put(keyText, pending);
    requireLog().append(key, value, headers, pending);
  }

  @Override
  public void handleQuery(ByteBuffer query, Consumer<@Nullable ByteBuffer> respond) {
    if (ScanRequest.isScan(query)) {
      scans.handleScanRequest(query, respond);

    } else if (startsWith(query, EntityHeads.QUERY_PREFIX)) {
      String text = UTF_8.decode(query.duplicate()).toString();
      respond.accept(encodeEntityHeads(text.substring(EntityHeads.QUERY_PREFIX.length())));
    } else if (startsWith(query, WaypointQuery.PREFIX)) {
      WaypointQuery decoded = WaypointQuery.decode(UTF_8.decode(query.duplicate()).toString());
      respond.accept(
          decoded == null
              ? Result.encodeFailure(ErrorCode.INVALID_REQUEST, "the waypoint query is malformed")
              : new Result(/* accepted= */ true, findWaypoint(decoded)).encode());
    } else {
      respond.accept(new Result(/* accepted= */ true, index.get(query)).encode());
    }
  }

  /** Returns the waypoint for a query, or else the head of the entity's events. */
  private StreamHead findWaypoint(WaypointQuery query) {
    ByteBuffer key = encodeKey(StreamId.Kind.EVENTS.of(query.persistenceId()).key());
    StreamHead waypoint = optionalIndexes.waypoints.find(key, query.sequenceNr());
    return waypoint.offset() >= 0 ? waypoint : index.get(key);
  }

  /**
   * Encodes where a recovering entity's events, snapshots and durable state end. It encodes a
   * rejection instead while the entity has an uncommitted write, and on a follower, which cannot
   * know of such writes (J8).
   */
  private ByteBuffer encodeEntityHeads(String persistenceId) {
    String eventsKey = StreamId.Kind.EVENTS.of(persistenceId).key();
    String snapshotsKey = StreamId.Kind.SNAPSHOTS.of(persistenceId).key();
    String stateKey = StreamId.Kind.STATE.of(persistenceId).key();
    if (log == null
        || uncommittedWrites.containsKey(eventsKey)
        || uncommittedWrites.containsKey(snapshotsKey)
        || uncommittedWrites.containsKey(stateKey)) {
      return EntityHeads.encodeUnavailable();
    }
    return new EntityHeads(
            index.get(encodeKey(eventsKey)),
            index.get(encodeKey(snapshotsKey)),
            index.get(encodeKey(stateKey)),
            context.appliedOffset(),
            requireLog().timestamp())
        .encode();
  }

  @Override
  public Runnable watch(ByteBuffer query, long offset, Runnable onChange) {
    return scans.watch(offset, onChange);
  }

  @Override
  public long lagExemptBytes() {
    return supersededRevisionBytes;
  }

  @Override
  public void handleTimePassed() {
    scans.expirePurges();
  }

  @Override
  public JournalReplicaStatus status() {
    return new JournalReplicaStatus(index.size(), index.bytes(), rejectedWrites);
  }
}
