package io.tidemark.machine.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.record.Record;
import io.tidemark.standby.StateLog;
import io.tidemark.stream.FieldReader;
import io.tidemark.stream.FieldWriter;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The empty states of a partition's leaders. A machine's first event, and its deletion, mean
 * something only together with an empty state, and a release can change that (M10).
 *
 * <p>Invariant: a leader's empty state is the last one in the log. So the log has one more for each
 * time that the lead has passed to a release with another one.
 */
final class EmptyStates<S> {
  static final char KIND = 'e';

  /** No machine has this ID, so it stands for all that have no records. */
  static final Need ANY_NEW = new Need.State("", false);

  /** Its value is the offset of the state that deleted machines had. */
  private static final ByteBuffer DELETED = MachineRecords.key(KIND, "", "");

  /**
   * @param isOwn whether this code has the same one
   * @param problem why this code cannot take it for an empty state; or null
   */
  private record Stored(Payload payload, boolean isOwn, String problem) {}

  private final MachineLogic<S> logic;
  private final SharedEmpty<S> shared;
  private final NavigableMap<Long, Stored> byOffset = new TreeMap<>();

  /** Null until a machine is deleted. */
  private Stored ofDeleted;

  /** While it leads: the offset of its empty state; −1 if that does not fit into the log. */
  private long own;

  private boolean hasNotedDeletion;

  EmptyStates(MachineLogic<S> logic) {
    this.logic = logic;
    this.shared = new SharedEmpty<>(logic);
  }

  void apply(Record record) {
    FieldReader in = new FieldReader(record.value());
    if (record.key().equals(DELETED)) {
      ofDeleted = byOffset.get(in.number());
    } else {
      byOffset.put(record.offset(), examine(Payload.read(in).copy()));
    }
  }

  private Stored examine(Payload payload) {
    try {
      return CallFailure.guarded(
          () -> {
            boolean isOwn = logic.matches(of("").state(), payload);
            return new Stored(
                payload,
                isOwn,
                isOwn || logic.wasEmpty(payload)
                    ? null
                    : "the empty state was %.200s; run the release that had it, or declare Migration.changeEmptyState"
                        .formatted(logic.restore(payload)));
          });
    } catch (CallFailure e) {
      return new Stored(payload, false, e.getMessage());
    }
  }

  void lead(StateLog log, int maxBytes) {
    hasNotedDeletion = ofDeleted != null && ofDeleted.isOwn();
    // The oldest one, because the most releases read it as their own.
    own =
        byOffset.entrySet().stream()
            .filter(it -> it.getValue().isOwn())
            .mapToLong(Map.Entry::getKey)
            .findFirst()
            .orElse(log.nextOffset());
    if (byOffset.isEmpty() || !byOffset.lastEntry().getValue().isOwn()) {
      ByteBuffer value = shared.bytes.end(new FieldWriter());
      if (value.remaining() > maxBytes) {
        own = -1;
      } else {
        log.append(
            MachineRecords.key(KIND, "", String.valueOf(log.nextOffset())), value, List.of(), null);
        log.endGroup();
      }
    }
  }

  /** A machine without records. */
  MachineState<S> of(String id) {
    return shared.of(id);
  }

  /** A machine before its first record, which has this offset. Throws if that is unreadable. */
  MachineState<S> before(String id, long offset) {
    Map.Entry<Long, Stored> then = byOffset.floorEntry(offset);
    return then == null || then.getValue().isOwn()
        ? of(id)
        : CallFailure.guarded(
            () -> MachineState.of(id, -1, 0, logic.restore(then.getValue().payload())));
  }

  /** Whether this code may serve a machine without records, which may be a deleted one. */
  boolean knowsDeleted() {
    return ofDeleted == null || ofDeleted.problem() == null;
  }

  /** Why no handler may run for a machine without records; or null. */
  CallFailure refusal() {
    if (!knowsDeleted()) {
      return new CallFailure(
          ErrorCode.MACHINE_UNAVAILABLE,
          "it may have been deleted with another empty state: " + ofDeleted.problem(),
          ANY_NEW,
          List.of());
    }
    if (own < 0) {
      return new CallFailure(
          ErrorCode.MESSAGE_TOO_LARGE,
          "its empty state does not fit into one record; begin with a smaller one");
    }
    return null;
  }

  /** Also if no tombstone may stand for it yet. */
  boolean isEmpty(S state) {
    return shared.isEqualTo(state) && logic.mayDelete(state, Integer.MAX_VALUE);
  }

  /** Whether a tombstone may stand for this state. */
  boolean mayDelete(S state, int version) {
    return shared.isEqualTo(state) && knowsDeleted() && own >= 0 && logic.mayDelete(state, version);
  }

  /** Call it before a tombstone, in the same group. */
  void noteDeletion(StateLog log) {
    if (!hasNotedDeletion) {
      hasNotedDeletion = true;
      log.append(DELETED.duplicate(), new FieldWriter().number(own).toBuffer(), List.of(), null);
    }
  }
}
