package io.tidemark.machines.internal.core.state;

import static java.util.Objects.requireNonNull;

import io.tidemark.common.Header;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.reflect.StateFingerprint;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Appends state machines' events, snapshots and tombstones to the log during one leader epoch. It
 * keeps the resulting uncommitted states, so the next command can run without waiting for
 * replication (M2).
 *
 * <p>Snapshots let compaction remove older events (M10). A large state is serialized on another
 * thread and written in chunks, so that it does not block commands.
 */
public final class MachineWriter<S> {
  /**
   * Replaces the state that is kept with an uncommitted record, once a later record of the same
   * state machine will commit atomically with it. Nobody can read the state between the two, and a
   * burst of small commands would otherwise keep a whole state in memory for each record.
   */
  public static final String SUPERSEDED = "superseded";

  /** Limits concurrent chunked snapshots, because each holds a whole serialized state in memory. */
  private static final int MAX_CHUNKED_SNAPSHOTS = 2;

  /**
   * How many bytes of snapshot, beyond one chunk, each byte of events justifies when a diverged
   * replica needs repair.
   */
  private static final int REPAIR_FACTOR = 16;

  /** A snapshot in chunks. One chunk at a time is uncommitted, so that commands get through. */
  private static final class ChunkedSnapshot {
    private final long beginOffset;
    private final Runnable onComplete;

    /**
     * The part of the serialized state that has yet to be appended. It is empty until the state is
     * serialized.
     */
    private Payload unwritten = Payload.NONE;

    private long lastChunkOffset = Long.MAX_VALUE;

    ChunkedSnapshot(long beginOffset, Runnable onComplete) {
      this.onComplete = onComplete;
      this.beginOffset = beginOffset;
    }
  }

  /** A serialized state, or the reason why it could not be serialized. */
  private record SerializedState(@Nullable Payload payload, @Nullable String failure) {}

  private final MachineLogic<S> logic;
  private final ReplicatedStateContext context;
  private final ReplicatedStateLog log;
  private final MachineProblems problems;

  /** The newest state of each state machine with uncommitted records or a snapshot in progress. */
  private final Map<String, MachineState<S>> uncommitted = new HashMap<>();

  private final Map<String, ChunkedSnapshot> chunkedSnapshots = new HashMap<>();
  private long snapshotCount;

  public MachineWriter(
      MachineLogic<S> logic,
      ReplicatedStateContext context,
      ReplicatedStateLog log,
      MachineProblems problems) {
    this.logic = logic;
    this.context = context;
    this.log = log;
    this.problems = problems;
  }

  /**
   * Returns the state including uncommitted events, or null if the committed state is the newest.
   */
  public @Nullable MachineState<S> findUncommitted(String machineId) {
    return uncommitted.get(machineId);
  }

  /**
   * Appends an event with a link to the previous record and the hashes of its result, and returns
   * the resulting state.
   */
  public MachineState<S> appendEvent(
      MachineState<S> before, MachineState.Transition<S> transition) {
    Payload event = transition.event();
    MachineState<S> after = transition.after();
    MachineRecords.StateCheck check =
        new MachineRecords.StateCheck(
            logic.settings().version(),
            logic.settings().compatibility().sameClassesSince(),
            after.fingerprint(),
            transition.changeHash());
    StreamLinkHeader link = new StreamLinkHeader(before.offset(), after.sequenceNumber());
    return append(after, event.bytes(), MachineRecords.eventHeaders(link, event.type(), check));
  }

  /**
   * Stops a chunked snapshot. Call this only together with appending a record of the state machine,
   * whose commit removes the entry from {@code uncommitted}.
   */
  public void abandonSnapshot(String machineId) {
    chunkedSnapshots.remove(machineId);
  }

  public void appendTombstone(MachineState<S> emptyState) {
    abandonSnapshot(emptyState.id());
    append(emptyState, null, List.of());
  }

  /**
   * Returns whether a snapshot or tombstone may replace the state machine's events. It may not if a
   * newer version wrote some of them, because it could lose data that the newer version derives
   * from them and has shown to clients (M17).
   */
  public boolean mayReplaceEvents(MachineState<S> machine) {
    return machine.otherVersion() < logic.settings().version();
  }

  /**
   * Appends a record with the resulting state attached, and keeps that state as the latest
   * uncommitted one.
   */
  private MachineState<S> append(
      MachineState<S> after, @Nullable ByteBuffer value, List<Header> headers) {
    log.append(MachineRecords.key(after.id()), value, headers, after);
    MachineState<S> before = uncommitted.put(after.id(), after);
    if (before != null) {
      log.replaceAttachment(before.offset(), SUPERSEDED);
    }
    return after;
  }

  /**
   * Appends one record of a snapshot, which lets compaction remove the state machine's records
   * below {@code keepFromOffset}.
   */
  private void appendSnapshotPart(
      MachineState<S> before, char kind, Payload part, long keepFromOffset) {
    StreamLinkHeader link = new StreamLinkHeader(before.offset(), before.sequenceNumber());
    MachineRecords.SnapshotPart header =
        new MachineRecords.SnapshotPart(
            kind, part.type(), logic.settings().compatibility().sameClassesSince());
    append(
        before.withPositionAndState(log.nextOffset(), before.sequenceNumber(), before.state()),
        part.bytes(),
        MachineRecords.snapshotHeaders(link, header, keepFromOffset));
  }

  /**
   * Takes a snapshot once the events since the last one reach both that snapshot's size and the
   * configured minimum, which bounds write amplification. No snapshot follows the first event,
   * unless the state is too large for replicas to compare by its hash.
   *
   * @param remainingBytes how many more bytes can be committed atomically with the command's events
   */
  public void snapshotIfDue(MachineState<S> machine, long remainingBytes) {
    if (machine.eventBytes() >= Math.max(logic.settings().snapshotBytes(), machine.snapshotBytes())
        && (machine.sequenceNumber() > 1
            || StateFingerprint.isPartial(machine.requireState(), logic.converters()))) {
      takeSnapshot(machine, remainingBytes, () -> {});
    }
  }

  /**
   * Takes a snapshot early to repair a replica that has diverged. A large state must first
   * accumulate enough events, so that repeated repairs do not flood the log.
   */
  public void snapshotForRepair(MachineState<S> machine) {
    if (machine.eventBytes() > 0
        && machine.snapshotBytes() <= chunkBytes() + REPAIR_FACTOR * machine.eventBytes()
        && !log.isBacklogged()) {
      log.endGroup();
      takeSnapshot(machine, chunkBytes(), () -> {});
      log.endGroup();
    }
  }

  /**
   * Appends a snapshot as one record if it fits into {@code remainingBytes} and one chunk, and
   * otherwise starts to write it in chunks. The snapshot is skipped if one is already in progress
   * for this state machine, if too many others are, or if a newer version wrote some of the events.
   *
   * @param onComplete runs after the snapshot's last record is appended, and may append records
   *     that commit atomically with it. It never runs if the snapshot is skipped, fails or is
   *     abandoned
   */
  public void takeSnapshot(MachineState<S> machine, long remainingBytes, Runnable onComplete) {
    if (chunkedSnapshots.containsKey(machine.id())) {
      return;
    }
    if (!mayReplaceEvents(machine)) {
      problems.addNote(
          machine.id(),
          "it gets no snapshot, so its log grows: version %s has written some of its events. Deploy that version again, or give this code a higher one"
              .formatted(machine.otherVersion()));
      return;
    }
    long estimatedBytes = machine.storedBytes();
    Payload whole = estimatedBytes <= chunkBytes() ? serialize(machine).payload() : null;
    if (whole != null && whole.bytes().remaining() <= Math.min(remainingBytes, chunkBytes())) {
      snapshotCount++;
      appendSnapshotPart(
          machine.withSizes(0, whole.bytes().remaining()),
          MachineRecords.SNAPSHOT_WHOLE,
          whole,
          log.nextOffset());
      onComplete.run();
    } else if (chunkedSnapshots.size() < MAX_CHUNKED_SNAPSHOTS) {
      // The event size is reset now, so that a failing snapshot is not retried after every event.
      ChunkedSnapshot snapshot = new ChunkedSnapshot(log.nextOffset(), onComplete);
      chunkedSnapshots.put(machine.id(), snapshot);
      appendSnapshotPart(
          machine.withSizes(0, estimatedBytes),
          MachineRecords.SNAPSHOT_BEGIN,
          new Payload("", LengthPrefixedList.EMPTY),
          0);
      context.offload(
          () -> serialize(machine), result -> handleSerialized(machine.id(), snapshot, result));
    }
  }

  private int chunkBytes() {
    return Math.min(logic.settings().chunkBytes(), context.maxBytes() / 2);
  }

  /** Serializes the state, and checks that no handler has mutated it. Any thread may call this. */
  private SerializedState serialize(MachineState<S> machine) {
    try {
      Payload bytes = MachineFailure.runGuarded(() -> logic.snapshot(machine.requireState()));
      return machine.isUnmodified()
          ? new SerializedState(bytes, null)
          : new SerializedState(null, "a handler has changed its state in place");
    } catch (MachineFailure e) {
      return new SerializedState(null, e.getMessage());
    }
  }

  /**
   * Appends the first chunk of a state that was serialized in the background, or reports why
   * serialization failed. An abandoned snapshot is ignored.
   */
  private void handleSerialized(
      String machineId, ChunkedSnapshot snapshot, SerializedState result) {
    if (chunkedSnapshots.get(machineId) != snapshot) {
      return;
    }
    if (result.payload() == null) {
      chunkedSnapshots.remove(machineId);
      uncommitted.computeIfPresent(
          machineId, (it, machine) -> machine.offset() < context.appliedOffset() ? null : machine);
      problems.addNote(machineId, "it gets no snapshot, so its log grows: " + result.failure());
    } else {
      snapshot.unwritten = new Payload(result.payload().type(), result.payload().bytes().slice());
      appendChunk(machineId, snapshot);
    }
  }

  /** Appends a snapshot's next chunk, and completes the snapshot if that was the last. */
  private void appendChunk(String machineId, ChunkedSnapshot snapshot) {
    ByteBuffer unwritten = snapshot.unwritten.bytes();
    int length = Math.min(chunkBytes(), unwritten.remaining());
    Payload chunk =
        new Payload(snapshot.unwritten.type(), unwritten.slice(unwritten.position(), length));
    unwritten.position(unwritten.position() + length);
    MachineState<S> machine =
        requireNonNull(uncommitted.get(machineId), "the state is kept until its snapshot ends");
    snapshot.lastChunkOffset = log.nextOffset();
    if (unwritten.hasRemaining()) {
      appendSnapshotPart(machine, MachineRecords.SNAPSHOT_CHUNK, chunk, 0);
    } else {
      snapshotCount++;
      chunkedSnapshots.remove(machineId);
      appendSnapshotPart(
          machine.withSizes(machine.eventBytes(), unwritten.limit()),
          MachineRecords.SNAPSHOT_END,
          chunk,
          snapshot.beginOffset);
      snapshot.onComplete.run();
    }
    log.endGroup();
  }

  /**
   * Handles the commit of the record that produced this state. It appends the next chunk if the
   * record was a snapshot's chunk, and forgets the state if nothing else is pending for its state
   * machine.
   */
  @SuppressWarnings("ReferenceEquality") // Comparing states would be slow, and is not needed.
  public void handleCommitted(MachineState<S> machine) {
    ChunkedSnapshot snapshot =
        chunkedSnapshots.isEmpty() ? null : chunkedSnapshots.get(machine.id());
    if (snapshot == null && uncommitted.get(machine.id()) == machine) {
      uncommitted.remove(machine.id());
    } else if (snapshot != null && machine.offset() == snapshot.lastChunkOffset) {
      appendChunk(machine.id(), snapshot);
    }
  }

  /**
   * Abandons the snapshots in progress, so that no chunks are appended after the epoch has ended.
   */
  public void close() {
    chunkedSnapshots.clear();
  }

  public long snapshotCount() {
    return snapshotCount;
  }
}
