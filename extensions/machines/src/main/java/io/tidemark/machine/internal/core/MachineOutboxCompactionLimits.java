package io.tidemark.machine.internal.core;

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
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineRecords;
import io.tidemark.machine.internal.core.model.MachineReply;
import io.tidemark.machine.internal.core.model.Payload;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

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
   * @param failsAt the offset of the last event that has failed; −1 for none
   * @param event a hash of that event's description. The description itself contains a state
   *     machine's ID, which must not stay on disk after the state machine is deleted
   */
  private record OutboxLimit(long offset, long failsAt, String event, boolean isSkipped) {
    static final OutboxLimit NEW = new OutboxLimit(0, -1, "", false);

    ByteBuffer value() {
      return new FieldWriter()
          .number(offset)
          .number(failsAt)
          .text(event)
          .number(isSkipped ? 1 : 0)
          .toBuffer();
    }
  }

  private final MemoryAccount memory;
  private final Map<ByteBuffer, OutboxLimit> committed = new HashMap<>();

  /** The limits including uncommitted changes. Like the log, this is null on a follower. */
  private Map<ByteBuffer, OutboxLimit> newest;

  private ReplicatedStateLog log;
  private LeaderEpochs epochs = LeaderEpochs.EMPTY;

  MachineOutboxCompactionLimits(ReplicatedStateContext host) {
    this.memory = host.memory(MemoryCategory.INDEXES);
  }

  void epochAt(int epoch, long offset) {
    epochs = epoch > epochs.latest() ? epochs.assign(epoch, offset) : epochs;
  }

  void apply(Record record) {
    set(record.key(), record.value());
  }

  private void set(ByteBuffer key, ByteBuffer value) {
    if (value == null) {
      committed.remove(key);
    } else {
      FieldReader in = new FieldReader(value);
      committed.put(
          LengthPrefixedList.copyOf(key),
          new OutboxLimit(in.number(), in.number(), in.text(), in.number() != 0));
    }
    memory.report(CapacityLimit.OUTBOXES, (double) committed.size() / MAX_OUTBOXES);
  }

  long compactionLimit(long applied) {
    return committed.isEmpty()
        ? applied
        : committed.values().stream().mapToLong(OutboxLimit::offset).reduce(applied, Math::min);
  }

  void lead(ReplicatedStateLog leadersLog) {
    log = leadersLog;
    newest = new HashMap<>(committed);
  }

  void stepDown() {
    log = null;
    newest = null;
  }

  ByteBuffer run(MachineCall call) {
    OutboxRequest request = MachineFailure.parsed(() -> OutboxRequest.of(call));
    ByteBuffer key = MachineRecords.key(KIND, "", request.outbox());
    OutboxLimit old = newest.getOrDefault(key, OutboxLimit.NEW);
    String event =
        UUID.nameUUIDFromBytes(request.event().getBytes(StandardCharsets.UTF_8)).toString();
    long offset = Math.min(request.offset(), log.nextOffset());
    long reply =
        switch (request.action()) {
          case HOLD -> {
            long held = Math.max(old.offset(), offset);
            write(
                key,
                offset < 0
                    ? null
                    : new OutboxLimit(held, old.failsAt(), old.event(), old.isSkipped()));
            yield held;
          }
          case RESUME -> {
            write(key, old);
            // If the log has lost records, resume where the histories diverge. If the consumer
            // group has lost its offsets, skip the events below the limit, which are already
            // published.
            var end = epochs.endOffsetFor(request.epoch(), offset);
            yield Math.max(
                old.offset(), end.isDefined() ? Math.min(offset, end.endOffset()) : offset);
          }
          case FAIL -> {
            boolean isSkipped = old.isSkipped() && old.failsAt() == offset;
            if (newest.containsKey(key)) {
              write(key, new OutboxLimit(old.offset(), offset, event, isSkipped));
            }
            yield isSkipped ? 1 : 0;
          }
          case SKIP -> {
            boolean fails = old.event().equals(event) && old.failsAt() >= old.offset();
            if (fails) {
              write(key, new OutboxLimit(old.offset(), old.failsAt(), event, true));
            }
            yield fails ? 1 : 0;
          }
        };
    return MachineReply.of(new Payload("", new FieldWriter().number(reply).toBuffer()));
  }

  /** Appends an outbox's new compaction limit, or a tombstone if the limit is null. */
  private void write(ByteBuffer key, OutboxLimit limit) {
    if (Objects.equals(limit, newest.get(key))) {
      return;
    }
    if (newest.size() >= MAX_OUTBOXES && !newest.containsKey(key)) {
      throw new MachineFailure(
          ErrorCode.INVALID_REQUEST,
          "a machine type can have at most %s outboxes; remove one".formatted(MAX_OUTBOXES));
    }
    newest.compute(key, (it, old) -> limit);
    log.append(key.duplicate(), limit == null ? null : limit.value(), List.of(), null);
  }

  void writeCheckpoint(CheckpointWriter out) {
    out.addEpochs(epochs);
    out.fields.list(
        committed.entrySet(), (to, it) -> to.bytes(it.getKey()).bytes(it.getValue().value()));
  }

  void readCheckpoint(CheckpointReader in) {
    epochs = in.readEpochs();
    for (long left = in.fields.number(); left > 0; left--) {
      set(in.fields.bytes(), in.fields.bytes());
    }
  }
}
