package io.tidemark.machines.internal.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.readers.ReaderRegistry;
import io.tidemark.internal.readers.ReaderRequest;
import io.tidemark.internal.readers.ReaderRequest.Register;
import io.tidemark.internal.readers.Registration;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.Payload;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keeps log compaction from deleting events that an outbox has not yet published to the
 * application's topics. A snapshot normally makes a state machine's earlier events removable.
 *
 * <p>Each outbox reports the offset that it has reached to the partition's {@link ReaderRegistry},
 * which limits compaction (E14).
 */
final class MachineOutboxCompactionLimits {
  final ReaderRegistry readers;
  private final MemoryAccount memory;

  /** The log to append to, or null unless this replica is the leader. */
  private @Nullable ReplicatedStateLog log;

  private LeaderEpochs epochs = LeaderEpochs.EMPTY;

  MachineOutboxCompactionLimits(ReplicatedStateContext context, Duration maxWait) {
    this.memory = context.openMemoryAccount(MemoryCategory.INDEXES);
    this.readers = new ReaderRegistry(context, maxWait, this::appendRegistration);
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

  /** Applies a registration, and notes any record that supersedes events. */
  void apply(Record record) {
    ByteBuffer key = record.requireKey();
    if (MachineRecords.isMachineKey(key) && KeepFromHeader.keepFromOffset(record) > 0) {
      readers.applyDeletion(record.offset(), record.timestamp());
    } else if (MachineRecords.kindOf(key) == OutboxCalls.RECORD_KIND) {
      readers.apply(Registration.read(new FieldReader(record.requireValue())));
    }
  }

  void handleTimePassed() {
    readers.handleTimePassed(memory);
  }

  void becomeLeader(ReplicatedStateLog log) {
    this.log = log;
    readers.becomeLeader(log);
  }

  void stepDown() {
    log = null;
    readers.stepDown();
  }

  private ReplicatedStateLog requireLog() {
    if (log == null) {
      throw new IllegalStateException("only the leader handles the requests of outboxes");
    }
    return log;
  }

  /** Executes one of the {@link OutboxCalls} on the leader, and returns the encoded reply. */
  ByteBuffer handleRequest(MachineCall call) {
    FieldReader in = new FieldReader(call.message().bytes());
    FieldWriter reply = new FieldWriter();
    if (call.message().type().equals(OutboxCalls.FIND_RESUME_OFFSET)) {
      long committedOffset = MachineFailure.parseRequest(in::readVarlong);
      int leaderEpoch = MachineFailure.parseRequest(in::readVarlong).intValue();
      reply.writeVarlong(resumeOffset(call.id(), committedOffset, leaderEpoch));
    } else {
      ReaderRequest request = MachineFailure.parseRequest(() -> ReaderRequest.read(in));
      reply.writeList(updateReader(request).stream().toList(), Registration::write);
    }
    return MachineReply.encodeSuccess(new Payload("", reply.toBuffer()));
  }

  private Optional<Registration> updateReader(ReaderRequest request) {
    String refusal = readers.refusalOf(request);
    if (refusal != null) {
      throw new MachineFailure(ErrorCode.INVALID_CONFIG, refusal);
    }
    return readers.handle(request);
  }

  /** Returns the offset at which a restarted outbox must continue publishing. */
  private long resumeOffset(String outbox, long committedOffset, int leaderEpoch) {
    var register = new Register(OutboxCalls.readerId(outbox), 0);
    long limit = updateReader(register).orElseThrow().limit();
    // If the log has lost records, resume where the histories diverge. If the consumer group has
    // lost its offsets, skip the events below the limit, which are already published.
    long offset = Math.min(committedOffset, requireLog().nextOffset());
    var epochEnd = epochs.endOffsetFor(leaderEpoch, offset);
    return Math.max(limit, epochEnd.isDefined() ? Math.min(offset, epochEnd.endOffset()) : offset);
  }

  private void appendRegistration(Registration registration) {
    ByteBuffer key = OutboxCalls.registrationKey(registration.id());
    requireLog().append(key, registration.encode(), List.of(), null);
  }

  void writeCheckpoint(CheckpointWriter out) {
    out.addEpochs(epochs);
    readers.writeCheckpoint(out.fields);
  }

  void readCheckpoint(CheckpointReader in) {
    epochs = in.readEpochs();
    readers.readCheckpoint(in.fields);
  }
}
