package io.tidemark.machines.internal.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.readers.ReaderId;
import io.tidemark.internal.readers.ReaderRegistry;
import io.tidemark.internal.readers.Registration;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.machines.internal.core.OutboxRequest.FindResumeOffset;
import io.tidemark.machines.internal.core.OutboxRequest.ReportFailure;
import io.tidemark.machines.internal.core.OutboxRequest.SetLimit;
import io.tidemark.machines.internal.core.OutboxRequest.SetStatus;
import io.tidemark.machines.internal.core.OutboxRequest.SkipEvent;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.Payload;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Keeps log compaction from deleting events that an outbox has not yet published to the
 * application's topics. A snapshot normally makes a state machine's earlier events removable.
 *
 * <p>Each outbox reports the offset that it has reached to the partition's {@link ReaderRegistry},
 * which limits compaction (E14). This class also stores the event at which an outbox is stuck.
 */
final class MachineOutboxCompactionLimits {
  /**
   * The last event that an outbox has failed to publish.
   *
   * @param eventHash a hash of that event's description. The description itself contains a state
   *     machine's ID, which must not stay on disk after the state machine is deleted
   */
  private record FailedEvent(long offset, String eventHash, boolean isSkipped) {
    static final FailedEvent NONE = new FailedEvent(/* offset= */ -1, "", /* isSkipped= */ false);

    ByteBuffer encode() {
      return new FieldWriter()
          .writeVarlong(offset)
          .writeString(eventHash)
          .writeVarlong(isSkipped ? 1 : 0)
          .toBuffer();
    }

    static FailedEvent decode(ByteBuffer bytes) {
      FieldReader in = new FieldReader(bytes);
      return new FailedEvent(in.readVarlong(), in.readString(), in.readVarlong() != 0);
    }
  }

  final ReaderRegistry readers;
  private final MemoryAccount memory;

  /**
   * The committed failures. If the leader overwrites an uncommitted one, the outbox reports it
   * again at its next retry.
   */
  private final Map<String, FailedEvent> failures = new HashMap<>();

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

  /** Applies a registration or a failed event, and notes any record that supersedes events. */
  void apply(Record record) {
    ByteBuffer key = record.requireKey();
    if (MachineRecords.isMachineKey(key) && KeepFromHeader.keepFromOffset(record) > 0) {
      readers.applyDeletion(record.offset(), record.timestamp());
    } else if (MachineRecords.kindOf(key) == OutboxRequest.RECORD_KIND) {
      String outbox = MachineRecords.nameOf(key);
      if (key.equals(OutboxRequest.registrationKey(outbox))) {
        readers.apply(Registration.decode(record.requireValue()));
      } else {
        failures.put(outbox, FailedEvent.decode(record.requireValue()));
      }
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

  /** Executes an {@link OutboxRequest} on the leader, and returns the encoded reply. */
  ByteBuffer handleRequest(MachineCall call) {
    OutboxRequest request = MachineFailure.parseRequest(() -> OutboxRequest.decode(call));
    String outbox = call.id();
    FieldWriter reply = new FieldWriter();
    if (request instanceof SetLimit limit) {
      reply.writeVarlong(register(outbox, Math.min(limit.offset(), requireLog().nextOffset())));
    } else if (request instanceof SetStatus change) {
      reply.writeVarlong(readers.setStatus(idOf(outbox).name(), change.status()) ? 1 : 0);
    } else if (request instanceof FindResumeOffset resume) {
      reply.writeVarlong(resumeOffset(resume, register(outbox, /* limit= */ 0)));
    } else if (request instanceof ReportFailure failure) {
      reply.writeVarlong(recordFailure(outbox, failure) ? 1 : 0);
    } else if (request instanceof SkipEvent skip) {
      reply.writeVarlong(skipEvent(outbox, skip) ? 1 : 0);
    } else {
      throw new IllegalArgumentException("unknown outbox request " + request);
    }
    return MachineReply.encodeSuccess(new Payload("", reply.toBuffer()));
  }

  private static ReaderId idOf(String outbox) {
    return new ReaderId(ReaderId.OUTBOX_PREFIX + outbox, "events", /* isByTag= */ false);
  }

  /** Registers an outbox or raises its limit, and returns the resulting limit. */
  private long register(String outbox, long limit) {
    String refusal = readers.refusalOf(idOf(outbox));
    if (refusal != null) {
      throw new MachineFailure(ErrorCode.INVALID_CONFIG, refusal);
    }
    return readers.register(idOf(outbox), /* isNewInstance= */ false, limit);
  }

  /** Returns the offset at which a restarted outbox must continue publishing. */
  private long resumeOffset(FindResumeOffset request, long limit) {
    // If the log has lost records, resume where the histories diverge. If the consumer group has
    // lost its offsets, skip the events below the limit, which are already published.
    long offset = Math.min(request.committedOffset(), requireLog().nextOffset());
    var epochEnd = epochs.endOffsetFor(request.leaderEpoch(), offset);
    return Math.max(limit, epochEnd.isDefined() ? Math.min(offset, epochEnd.endOffset()) : offset);
  }

  /**
   * Stores the event at which an outbox is stuck, and returns whether an operator has skipped it.
   */
  private boolean recordFailure(String outbox, ReportFailure request) {
    FailedEvent current = failures.getOrDefault(outbox, FailedEvent.NONE);
    long offset = Math.min(request.eventOffset(), requireLog().nextOffset());
    boolean isSkipped = current.isSkipped() && current.offset() == offset;
    if (readers.find(idOf(outbox)) != null) {
      appendFailure(outbox, new FailedEvent(offset, hashOf(request.event()), isSkipped));
    }
    return isSkipped;
  }

  /** Marks an event as skipped. Returns false if the outbox is not stuck at that event. */
  private boolean skipEvent(String outbox, SkipEvent request) {
    FailedEvent current = failures.getOrDefault(outbox, FailedEvent.NONE);
    boolean isStuck =
        current.eventHash().equals(hashOf(request.event()))
            && current.offset() >= register(outbox, /* limit= */ 0);
    if (isStuck) {
      appendFailure(outbox, new FailedEvent(current.offset(), current.eventHash(), true));
    }
    return isStuck;
  }

  private static String hashOf(String event) {
    return UUID.nameUUIDFromBytes(event.getBytes(StandardCharsets.UTF_8)).toString();
  }

  private void appendFailure(String outbox, FailedEvent event) {
    if (!event.equals(failures.get(outbox))) {
      ByteBuffer key = MachineRecords.key(OutboxRequest.RECORD_KIND, "failure", outbox);
      requireLog().append(key, event.encode(), List.of(), null);
    }
  }

  private void appendRegistration(Registration registration) {
    String outbox = registration.id().name().substring(ReaderId.OUTBOX_PREFIX.length());
    requireLog()
        .append(OutboxRequest.registrationKey(outbox), registration.encode(), List.of(), null);
  }

  void writeCheckpoint(CheckpointWriter out) {
    out.addEpochs(epochs);
    readers.writeCheckpoint(out.fields);
    out.fields.writeList(
        failures.entrySet(),
        (to, it) -> to.writeString(it.getKey()).writeBytes(it.getValue().encode()));
  }

  void readCheckpoint(CheckpointReader in) {
    epochs = in.readEpochs();
    readers.readCheckpoint(in.fields);
    in.fields.readList(it -> failures.put(it.readString(), FailedEvent.decode(it.readBytes())));
  }
}
