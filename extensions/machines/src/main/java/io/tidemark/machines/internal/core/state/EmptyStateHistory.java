package io.tidemark.machines.internal.core.state;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.RequiredCapability;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Records in a partition's log which empty (initial) state was defined by the application release
 * that each leader ran.
 *
 * <p>A state machine's first event is applied to the empty state, and a deleted state machine
 * returns to it. If a release changed the initial balance from 0 to 10, replaying old events would
 * silently change every account. Replay therefore starts from the empty state that was in force at
 * the first event's offset (M10).
 *
 * <p>Invariant: the last empty state in the log is that of the current leader's release, because a
 * new leader appends its empty state if the last one differs. If that state does not fit into a
 * record, the leader rejects requests to new state machines instead.
 */
public final class EmptyStateHistory<S> {
  public static final char KIND = 'e';

  /**
   * The capability to serve state machines that have no records. It uses the empty ID, which no
   * real state machine can have.
   */
  static final RequiredCapability SERVE_NEW_MACHINES =
      new RequiredCapability.ComputeState("", false);

  /**
   * The key of the record that says which empty state deleted state machines had. Its value is the
   * log offset of that empty state.
   */
  private static final ByteBuffer DELETED_STATE_KEY = MachineRecords.key(KIND, "", "");

  /**
   * An empty state from the log.
   *
   * @param isOwn whether it equals the running release's empty state
   * @param problem why the running release cannot accept it as a current or former empty state, or
   *     null if it can
   */
  private record StoredEmptyState(Payload payload, boolean isOwn, @Nullable String problem) {}

  private final MachineLogic<S> logic;
  private final SharedEmptyState<S> shared;
  private final NavigableMap<Long, StoredEmptyState> byOffset = new TreeMap<>();

  /** The empty state that deleted state machines had, or null before the first deletion. */
  private @Nullable StoredEmptyState ofDeleted;

  private long deletedStateOffset = -1;

  /**
   * On a leader, the log offset of this release's empty state, or −1 if that state does not fit
   * into a record.
   */
  private long ownOffset;

  private boolean hasRecordedDeletion;

  EmptyStateHistory(MachineLogic<S> logic) {
    this.logic = logic;
    this.shared = new SharedEmptyState<>(logic);
  }

  /**
   * Applies a committed record, which either holds an empty state or says which empty state deleted
   * state machines had.
   */
  public void apply(Record record) {
    FieldReader in = new FieldReader(record.requireValue());
    if (record.requireKey().equals(DELETED_STATE_KEY)) {
      setDeletedState(in.readVarlong());
    } else {
      byOffset.put(record.offset(), checkCompatibility(Payload.read(in).copy()));
    }
  }

  /** Remembers that deleted state machines had the empty state at this log offset. */
  private void setDeletedState(long offset) {
    deletedStateOffset = offset;
    ofDeleted = byOffset.get(offset);
  }

  /**
   * Compares an empty state from the log with this release's own, and with the former empty states
   * that this release declares.
   */
  private StoredEmptyState checkCompatibility(Payload payload) {
    try {
      return MachineFailure.runGuarded(
          () -> {
            boolean isOwn = logic.matchesSnapshot(stateOf("").requireState(), payload);
            if (isOwn || logic.isCurrentOrFormerEmptyState(payload)) {
              return new StoredEmptyState(payload, isOwn, null);
            }
            return new StoredEmptyState(
                payload,
                false,
                "the empty state was %.200s; run the release that had it, or declare SchemaChange.changeEmptyState"
                    .formatted(logic.restore(payload)));
          });
    } catch (MachineFailure e) {
      return new StoredEmptyState(payload, false, e.getMessage());
    }
  }

  /**
   * Appends this release's empty state at the start of a leader epoch, unless it is already the
   * last one in the log or exceeds {@code maxBytes}.
   */
  public void becomeLeader(ReplicatedStateLog log, int maxBytes) {
    hasRecordedDeletion = ofDeleted != null && ofDeleted.isOwn();
    // Of several matching records, choose the oldest, which the most releases can recognize as
    // their own empty state.
    ownOffset =
        byOffset.entrySet().stream()
            .filter(it -> it.getValue().isOwn())
            .mapToLong(Map.Entry::getKey)
            .findFirst()
            .orElse(log.nextOffset());
    if (byOffset.isEmpty() || !byOffset.lastEntry().getValue().isOwn()) {
      ByteBuffer value = shared.serialized.writeAsLastField(new FieldWriter());
      if (value.remaining() > maxBytes) {
        ownOffset = -1;
      } else {
        log.append(
            MachineRecords.key(KIND, "", String.valueOf(log.nextOffset())), value, List.of(), null);
        log.endGroup();
      }
    }
  }

  /** Returns the state of a state machine that has no records. */
  public MachineState<S> stateOf(String machineId) {
    return shared.stateOf(machineId);
  }

  /**
   * Returns the empty state from which to replay a state machine whose first record has this
   * offset. Throws if this release cannot deserialize that state.
   */
  MachineState<S> initialStateAt(String machineId, long offset) {
    Map.Entry<Long, StoredEmptyState> inForce = byOffset.floorEntry(offset);
    if (inForce == null || inForce.getValue().isOwn()) {
      return stateOf(machineId);
    }
    return MachineFailure.runGuarded(
        () ->
            MachineState.of(
                machineId, -1, 0, logic.restore(inForce.getValue().payload()), logic.converters()));
  }

  /**
   * Returns whether the state machine's last record was written by a release with another empty
   * state, which this release declares as a former one.
   */
  public boolean isFromFormerRelease(MachineState<S> machine) {
    Map.Entry<Long, StoredEmptyState> inForce = byOffset.floorEntry(machine.offset());
    return inForce != null && !inForce.getValue().isOwn() && inForce.getValue().problem() == null;
  }

  /**
   * Returns whether the state equals the empty state of the release that wrote the state machine's
   * last record.
   */
  public boolean wasEmptyForWriter(MachineState<S> machine) {
    Payload former = byOffset.floorEntry(machine.offset()).getValue().payload();
    return MachineFailure.succeeds(
        () -> logic.matchesSnapshot(machine.requireState(), former) ? machine : null);
  }

  /**
   * Records that deleted state machines have the empty state of the former release that deleted one
   * at this offset, so that this former release still works after another rollback. See also {@link
   * #recordDeletion}.
   */
  public void recordFormerDeletion(ReplicatedStateLog log, long offset) {
    if (!hasRecordedDeletion && acceptsDeletedState()) {
      appendDeletedState(log, byOffset.floorKey(offset));
    }
  }

  /** Appends the record that says which empty state deleted state machines have. */
  private static void appendDeletedState(ReplicatedStateLog log, long emptyStateOffset) {
    log.append(
        DELETED_STATE_KEY.duplicate(),
        new FieldWriter().writeVarlong(emptyStateOffset).toBuffer(),
        List.of(),
        null);
  }

  /**
   * Returns whether this release accepts the empty state that deleted state machines had. If not,
   * it must not serve any state machine without records, which might be a deleted one.
   */
  boolean acceptsDeletedState() {
    return ofDeleted == null || ofDeleted.problem() == null;
  }

  /**
   * Returns why no handler may run for a state machine without records, or null if handlers may
   * run.
   */
  @Nullable MachineFailure findRejection() {
    if (ofDeleted != null && ofDeleted.problem() != null) {
      return new MachineFailure(
          ErrorCode.MACHINE_UNAVAILABLE,
          "it may have been deleted with another empty state: " + ofDeleted.problem(),
          SERVE_NEW_MACHINES,
          List.of());
    }
    if (ownOffset < 0) {
      return new MachineFailure(
          ErrorCode.MESSAGE_TOO_LARGE,
          "its empty state does not fit into one record; begin with a smaller one");
    }
    return null;
  }

  /** Returns whether the state is empty, even if its tombstone must still wait. */
  public boolean isEmpty(S state) {
    return shared.isEqualTo(state) && logic.mayDelete(state, Integer.MAX_VALUE);
  }

  /**
   * Returns whether the state is empty, and a tombstone may safely replace the state machine's
   * records.
   *
   * @param version the highest version of the state machine type that all replicas have run
   */
  public boolean mayDelete(S state, int version) {
    return shared.isEqualTo(state)
        && acceptsDeletedState()
        && ownOffset >= 0
        && logic.mayDelete(state, version);
  }

  /**
   * Records which empty state deleted state machines have. Call this before appending a tombstone,
   * so that both records commit atomically.
   */
  public void recordDeletion(ReplicatedStateLog log) {
    if (!hasRecordedDeletion) {
      hasRecordedDeletion = true;
      appendDeletedState(log, ownOffset);
    }
  }

  void writeCheckpoint(CheckpointWriter out) {
    out.fields.writeList(
        byOffset.entrySet(),
        (to, it) ->
            to.writeVarlong(it.getKey())
                .writeBytes(it.getValue().payload().writeAsLastField(new FieldWriter())));
    out.fields.writeVarlong(deletedStateOffset);
  }

  void readCheckpoint(CheckpointReader in) {
    in.fields.readList(
        it ->
            byOffset.put(
                it.readVarlong(),
                checkCompatibility(Payload.read(new FieldReader(it.readBytes())).copy())));
    setDeletedState(in.fields.readVarlong());
  }
}
