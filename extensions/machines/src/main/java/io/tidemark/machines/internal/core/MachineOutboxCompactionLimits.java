package io.tidemark.machines.internal.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.memory.CapacityLimit;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.machines.internal.core.OutboxRequest.FindResumeOffset;
import io.tidemark.machines.internal.core.OutboxRequest.RemoveLimit;
import io.tidemark.machines.internal.core.OutboxRequest.ReportFailure;
import io.tidemark.machines.internal.core.OutboxRequest.SetLimit;
import io.tidemark.machines.internal.core.OutboxRequest.SkipEvent;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.Payload;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Keeps log compaction from deleting events that an outbox has not yet published to the
 * application's topics. A snapshot normally makes a state machine's earlier events removable.
 *
 * <p>Each outbox reports the offset that it has reached, and the leader stores it in the
 * partition's log, together with any event at which the outbox is stuck. Every replica compacts
 * only below the lowest of these offsets (E14).
 */
final class MachineOutboxCompactionLimits {
  static final char KIND = 'h';

  private static final int MAX_OUTBOXES = 1_000;

  /**
   * The offset up to which one outbox has published, and the last event that it failed to publish.
   *
   * @param failedOffset the offset of the last event that has failed; −1 for none
   * @param eventHash a hash of that event's description. The description itself contains a state
   *     machine's ID, which must not stay on disk after the state machine is deleted
   */
  private record OutboxLimit(long offset, long failedOffset, String eventHash, boolean isSkipped) {
    private static final long NO_FAILURE = -1;
    private static final String NO_EVENT = "";

    static final OutboxLimit NEW =
        new OutboxLimit(/* offset= */ 0, NO_FAILURE, NO_EVENT, /* isSkipped= */ false);

    ByteBuffer encode() {
      return new FieldWriter()
          .writeVarlong(offset)
          .writeVarlong(failedOffset)
          .writeString(eventHash)
          .writeVarlong(isSkipped ? 1 : 0)
          .toBuffer();
    }
  }

  private final MemoryAccount memory;
  private final Map<ByteBuffer, OutboxLimit> committed = new HashMap<>();

  /** The limits including the leader's uncommitted changes. It is empty on a follower. */
  private final Map<ByteBuffer, OutboxLimit> latest = new HashMap<>();

  /** The log to append to, or null unless this replica is the leader. */
  private @Nullable ReplicatedStateLog log;

  private LeaderEpochs epochs = LeaderEpochs.EMPTY;

  MachineOutboxCompactionLimits(ReplicatedStateContext context) {
    this.memory = context.openMemoryAccount(MemoryCategory.INDEXES);
  }

  /**
   * Remembers the offset at which a leader epoch begins, in order to detect an outbox that has read
   * records which the log has since lost.
   */
  void recordLeaderEpoch(int epoch, long offset) {
    if (epoch > epochs.latest()) {
      epochs = epochs.assign(epoch, offset);
    }
  }

  void apply(Record record) {
    setCommitted(record.requireKey(), record.value());
  }

  /** Stores an outbox's committed limit, or removes it if the value is null. */
  private void setCommitted(ByteBuffer key, @Nullable ByteBuffer value) {
    if (value == null) {
      committed.remove(key);
    } else {
      FieldReader in = new FieldReader(value);
      committed.put(
          LengthPrefixedList.copyOf(key),
          new OutboxLimit(
              in.readVarlong(), in.readVarlong(), in.readString(), in.readVarlong() != 0));
    }
    memory.report(CapacityLimit.OUTBOXES, (double) committed.size() / MAX_OUTBOXES);
  }

  /**
   * Returns the offset from which compaction must keep all records: the lowest offset of any
   * outbox, but at most the applied offset.
   */
  long compactionLimit(long appliedOffset) {
    if (committed.isEmpty()) {
      return appliedOffset;
    }
    return committed.values().stream()
        .mapToLong(OutboxLimit::offset)
        .reduce(appliedOffset, Math::min);
  }

  void becomeLeader(ReplicatedStateLog log) {
    this.log = log;
    latest.clear();
    latest.putAll(committed);
  }

  void stepDown() {
    log = null;
    latest.clear();
  }

  private ReplicatedStateLog requireLog() {
    if (log == null) {
      throw new IllegalStateException("only the leader handles the requests of outboxes");
    }
    return log;
  }

  /** Executes an {@link OutboxRequest} on the leader, and returns the encoded reply. */
  ByteBuffer handleRequest(MachineCall call) {
    OutboxRequest request = MachineFailure.parseRequest(() -> OutboxRequest.decode(call));
    ByteBuffer key = MachineRecords.key(KIND, "", call.id());
    OutboxLimit current = latest.getOrDefault(key, OutboxLimit.NEW);
    FieldWriter reply = new FieldWriter();
    if (request instanceof SetLimit limit) {
      long newOffset =
          Math.max(current.offset(), Math.min(limit.offset(), requireLog().nextOffset()));
      appendLimit(
          key,
          new OutboxLimit(
              newOffset, current.failedOffset(), current.eventHash(), current.isSkipped()));
      reply.writeVarlong(newOffset);
    } else if (request instanceof RemoveLimit) {
      appendLimit(key, null);
    } else if (request instanceof FindResumeOffset resume) {
      appendLimit(key, current);
      reply.writeVarlong(resumeOffset(resume, current));
    } else if (request instanceof ReportFailure failure) {
      reply.writeVarlong(recordFailure(failure, key, current) ? 1 : 0);
    } else if (request instanceof SkipEvent skip) {
      reply.writeVarlong(skipEvent(skip, key, current) ? 1 : 0);
    } else {
      throw new IllegalArgumentException("unknown outbox request " + request);
    }
    return MachineReply.encodeSuccess(new Payload("", reply.toBuffer()));
  }

  /** Returns the offset at which a restarted outbox must continue publishing. */
  private long resumeOffset(FindResumeOffset request, OutboxLimit limit) {
    // If the log has lost records, resume where the histories diverge. If the consumer group has
    // lost its offsets, skip the events below the limit, which are already published.
    long offset = Math.min(request.committedOffset(), requireLog().nextOffset());
    var epochEnd = epochs.endOffsetFor(request.leaderEpoch(), offset);
    return Math.max(
        limit.offset(), epochEnd.isDefined() ? Math.min(offset, epochEnd.endOffset()) : offset);
  }

  /**
   * Stores the event at which an outbox is stuck, and returns whether an operator has skipped it.
   */
  private boolean recordFailure(ReportFailure request, ByteBuffer key, OutboxLimit current) {
    long offset = Math.min(request.eventOffset(), requireLog().nextOffset());
    boolean isSkipped = current.isSkipped() && current.failedOffset() == offset;
    if (latest.containsKey(key)) {
      appendLimit(
          key, new OutboxLimit(current.offset(), offset, hashOf(request.event()), isSkipped));
    }
    return isSkipped;
  }

  /** Marks an event as skipped. Returns false if the outbox is not stuck at that event. */
  private boolean skipEvent(SkipEvent request, ByteBuffer key, OutboxLimit current) {
    boolean isStuck =
        current.eventHash().equals(hashOf(request.event()))
            && current.failedOffset() >= current.offset();
    if (isStuck) {
      appendLimit(
          key,
          new OutboxLimit(current.offset(), current.failedOffset(), current.eventHash(), true));
    }
    return isStuck;
  }

  private static String hashOf(String event) {
    return UUID.nameUUIDFromBytes(event.getBytes(StandardCharsets.UTF_8)).toString();
  }

  /** Appends an outbox's new compaction limit, or a tombstone if the limit is null. */
  private void appendLimit(ByteBuffer key, @Nullable OutboxLimit limit) {
    if (Objects.equals(limit, latest.get(key))) {
      return;
    }
    if (latest.size() >= MAX_OUTBOXES && !latest.containsKey(key)) {
      throw new MachineFailure(
          ErrorCode.INVALID_REQUEST,
          "a machine type can have at most %s outboxes; remove one".formatted(MAX_OUTBOXES));
    }
    latest.compute(key, (it, previous) -> limit);
    requireLog().append(key.duplicate(), limit == null ? null : limit.encode(), List.of(), null);
  }

  void writeCheckpoint(CheckpointWriter out) {
    out.addEpochs(epochs);
    out.fields.writeList(
        committed.entrySet(),
        (to, it) -> to.writeBytes(it.getKey()).writeBytes(it.getValue().encode()));
  }

  void readCheckpoint(CheckpointReader in) {
    epochs = in.readEpochs();
    for (long remaining = in.fields.readVarlong(); remaining > 0; remaining--) {
      setCommitted(in.fields.readBytes(), in.fields.readBytes());
    }
  }
}
