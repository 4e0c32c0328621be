package io.tidemark.machine.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.log.LeaderEpochs;
import io.tidemark.memory.Limit;
import io.tidemark.memory.MemoryAccount;
import io.tidemark.memory.MemoryUse;
import io.tidemark.protocol.Parts;
import io.tidemark.record.Record;
import io.tidemark.standby.StateHost;
import io.tidemark.standby.StateLog;
import io.tidemark.stream.FieldReader;
import io.tidemark.stream.FieldWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/** How far each outbox has published a partition. The cleaner stays below all of them (E14). */
final class OutboxHolds {
  static final char KIND = 'h';

  private static final int MAX_HOLDS = 1_000;

  /**
   * @param failsAt the offset of the last event that has failed; −1 for none
   * @param event a hash of its name, so that the ID leaves the disk with its machine
   */
  private record Hold(long offset, long failsAt, String event, boolean isSkipped) {
    static final Hold NEW = new Hold(0, -1, "", false);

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
  private final Map<ByteBuffer, Hold> committed = new HashMap<>();

  /** With uncommitted changes; null unless it leads, as is the log. */
  private Map<ByteBuffer, Hold> newest;

  private StateLog log;
  private LeaderEpochs epochs = LeaderEpochs.EMPTY;

  OutboxHolds(StateHost host) {
    this.memory = host.memory(MemoryUse.INDEXES);
  }

  void epochAt(int epoch, long offset) {
    epochs = epoch > epochs.latest() ? epochs.assign(epoch, offset) : epochs;
  }

  void apply(Record record) {
    if (record.value() == null) {
      committed.remove(record.key());
    } else {
      FieldReader in = new FieldReader(record.value());
      committed.put(
          Parts.copyOf(record.key()),
          new Hold(in.number(), in.number(), in.text(), in.number() != 0));
    }
    memory.report(Limit.OUTBOXES, (double) committed.size() / MAX_HOLDS);
  }

  long compactionLimit(long applied) {
    return committed.isEmpty()
        ? applied
        : committed.values().stream().mapToLong(Hold::offset).reduce(applied, Math::min);
  }

  void lead(StateLog leadersLog) {
    log = leadersLog;
    newest = new HashMap<>(committed);
  }

  void stepDown() {
    log = null;
    newest = null;
  }

  ByteBuffer run(MachineCall call) {
    OutboxCall asked = CallFailure.parsed(() -> OutboxCall.of(call));
    ByteBuffer key = MachineRecords.key(KIND, "", asked.outbox());
    Hold old = newest.getOrDefault(key, Hold.NEW);
    String event =
        UUID.nameUUIDFromBytes(asked.event().getBytes(StandardCharsets.UTF_8)).toString();
    long offset = Math.min(asked.offset(), log.nextOffset());
    long reply =
        switch (asked.action()) {
          case HOLD -> {
            long held = Math.max(old.offset(), offset);
            write(
                key,
                offset < 0 ? null : new Hold(held, old.failsAt(), old.event(), old.isSkipped()));
            yield held;
          }
          case RESUME -> {
            write(key, old);
            // After a loss of records, it continues where the histories part. After a loss of the
            // group's offsets, the events below the hold are out already.
            var end = epochs.endOffsetFor(asked.epoch(), offset);
            yield Math.max(
                old.offset(), end.isDefined() ? Math.min(offset, end.endOffset()) : offset);
          }
          case FAIL -> {
            boolean isSkipped = old.isSkipped() && old.failsAt() == offset;
            if (newest.containsKey(key)) {
              write(key, new Hold(old.offset(), offset, event, isSkipped));
            }
            yield isSkipped ? 1 : 0;
          }
          case SKIP -> {
            boolean fails = old.event().equals(event) && old.failsAt() >= old.offset();
            if (fails) {
              write(key, new Hold(old.offset(), old.failsAt(), event, true));
            }
            yield fails ? 1 : 0;
          }
        };
    return MachineReply.of(new Payload("", new FieldWriter().number(reply).toBuffer()));
  }

  /** Null removes the hold. */
  private void write(ByteBuffer key, Hold hold) {
    if (Objects.equals(hold, newest.get(key))) {
      return;
    }
    if (newest.size() >= MAX_HOLDS && !newest.containsKey(key)) {
      throw new CallFailure(
          ErrorCode.INVALID_REQUEST, "allowed are %s outboxes; remove one".formatted(MAX_HOLDS));
    }
    newest.compute(key, (it, old) -> hold);
    log.append(key.duplicate(), hold == null ? null : hold.value(), List.of(), null);
  }
}
