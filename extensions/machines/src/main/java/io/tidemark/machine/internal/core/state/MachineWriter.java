package io.tidemark.machine.internal.core.state;

import org.jspecify.annotations.Nullable;
import static java.util.Objects.requireNonNull;
import io.tidemark.common.Header;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MachineRecords;
import io.tidemark.machine.internal.core.model.MachineState;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.reflect.StateFingerprint;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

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
  private static final int MAX_SAVES = 2;

  /** How many bytes of snapshot, beyond one chunk, each byte of events justifies when a diverged replica needs repair. */
  private static final int REPAIR_FACTOR = 16;

  /** A snapshot in chunks. One chunk at a time is uncommitted, so that commands get through. */
  private static final class Save {
    private final long begin;
    private final Runnable completed;
    /** The part of the serialized state that has yet to be appended. It is empty until the state is serialized. */
    private Payload left = Payload.NONE;
    private long lastChunk = Long.MAX_VALUE;

    Save(long begin, Runnable completed) {
      this.completed = completed;
      this.begin = begin;
    }
  }

  /** A serialized state, or the reason why it could not be serialized. */
  private record Saved(@Nullable Payload payload, @Nullable String failure) {}

  private final MachineLogic<S> logic;
  private final ReplicatedStateContext host;
  private final ReplicatedStateLog log;
  private final MachineProblems problems;

  /** The newest state of each state machine with uncommitted records or a snapshot in progress. */
  private final Map<String, MachineState<S>> uncommitted = new HashMap<>();

  private final Map<String, Save> saves = new HashMap<>();
  private long snapshots;

  public MachineWriter(
      MachineLogic<S> logic,
      ReplicatedStateContext host,
      ReplicatedStateLog log,
      MachineProblems problems) {
    this.logic = logic;
    this.host = host;
    this.log = log;
    this.problems = problems;
  }

  /**
   * Returns the state including uncommitted events, or null if the committed state is the newest.
   */
  public @Nullable MachineState<S> find(String id) {
    return uncommitted.get(id);
  }

  /** Appends an event with a link to the previous record and a hash of the resulting state, and returns that state. */
  public MachineState<S> appendEvent(MachineState<S> before, Payload event, MachineState<S> after) {
    MachineRecords.Check check =
        new MachineRecords.Check(logic.settings().version(), after.fingerprint());
    StreamLinkHeader link = new StreamLinkHeader(before.offset(), after.number());
    return append(after, event.bytes(), MachineRecords.eventHeaders(link, event.type(), check));
  }

  /**
   * Stops a chunked snapshot. Call this only together with appending a record of the state machine,
   * whose commit removes the entry from {@code uncommitted}.
   */
  public void abandonSnapshot(String id) {
    saves.remove(id);
  }

  public void appendDeletion(MachineState<S> empty) {
    abandonSnapshot(empty.id());
    append(empty, null, List.of());
  }

  /** Returns whether a snapshot or tombstone may replace the state machine's events. It may not if a newer version wrote some of them, because it could lose data that the newer version derives from them and has shown to clients (M17). */
  public boolean mayReplaceEvents(MachineState<S> tip) {
    return tip.otherVersion() < logic.settings().version();
  }

  /** Appends a record with the resulting state attached, and keeps that state as the latest uncommitted one. */
  private MachineState<S> append(MachineState<S> after, @Nullable ByteBuffer value, List<Header> headers) {
    log.append(MachineRecords.key(after.id()), value, headers, after);
    MachineState<S> before = uncommitted.put(after.id(), after);
    if (before != null) {
      log.replaceAttachment(before.offset(), SUPERSEDED);
    }
    return after;
  }

  /** Appends one record of a snapshot, which lets compaction remove the state machine's records below {@code keepFrom}. */
  private void appendPart(MachineState<S> before, char kind, Payload part, long keepFrom) {
    StreamLinkHeader link = new StreamLinkHeader(before.offset(), before.number());
    MachineRecords.Part header = new MachineRecords.Part(kind, part.type());
    append(
        before.with(log.nextOffset(), before.number(), before.state()),
        part.bytes(),
        MachineRecords.snapshotHeaders(link, header, keepFrom));
  }

  /**
   * Takes a snapshot once the events since the last one reach both that snapshot's size and the
   * configured minimum, which bounds write amplification. No snapshot follows the first event,
   * unless the state is too large for replicas to compare by its hash.
   *
   * @param room how many more bytes can be committed atomically with the command's events
   */
  public void snapshotIfDue(MachineState<S> tip, long room) {
    if (tip.eventBytes() >= Math.max(logic.settings().snapshotBytes(), tip.snapshotBytes())
        && (tip.number() > 1 || StateFingerprint.isPartial(tip.requireState(), logic.converters()))) {
      snapshot(tip, room, () -> {});
    }
  }

  /**
   * Takes a snapshot early to repair a replica that has diverged. A large state must first
   * accumulate enough events, so that repeated repairs do not flood the log.
   */
  public void repair(MachineState<S> tip) {
    if (tip.eventBytes() > 0
        && tip.snapshotBytes() <= chunkBytes() + REPAIR_FACTOR * tip.eventBytes()
        && !log.isBusy()) {
      log.endGroup();
      snapshot(tip, chunkBytes(), () -> {});
      log.endGroup();
    }
  }

  /**
   * Appends a snapshot as one record if it fits into {@code room} and one chunk, and otherwise starts to write it in chunks. The snapshot is skipped if one is already in progress for this state machine, if too many others are, or if a newer version wrote some of the events.
   *
   * @param completed runs after the snapshot's last record is appended, and may append records that
   *     commit atomically with it. It never runs if the snapshot is skipped, fails or is abandoned
   */
  public void snapshot(MachineState<S> tip, long room, Runnable completed) {
    if (saves.containsKey(tip.id())) {
      return;
    }
    if (!mayReplaceEvents(tip)) {
      problems.note(
          tip.id(),
          "it gets no snapshot, so its log grows: version %s has written some of its events. Deploy that version again, or give this code a higher one"
              .formatted(tip.otherVersion()));
      return;
    }
    long estimate = tip.storedBytes();
    Payload whole = estimate <= chunkBytes() ? save(tip).payload() : null;
if (whole != null && whole.bytes().remaining() <= Math.min(room, chunkBytes())) {
snapshots++;
      appendPart(tip.withSizes(0, whole.bytes().remaining()), MachineRecords.WHOLE, whole, log.nextOffset());
      completed.run();
    } else if (saves.size() < MAX_SAVES) {
      // The event size is reset now, so that a failing snapshot is not retried after every event.
      Save save = new Save(log.nextOffset(), completed);
      saves.put(tip.id(), save);
      appendPart(
          tip.withSizes(0, estimate),
          MachineRecords.BEGIN,
          new Payload("", LengthPrefixedList.NONE),
          0);
      host.offload(() -> save(tip), saved -> saved(tip.id(), save, saved));
    }
  }

  private int chunkBytes() {
    return Math.min(logic.settings().chunkBytes(), host.maxBytes() / 2);
  }

  /** Serializes the state, and checks that no handler has mutated it. Any thread may call this. */
  private Saved save(MachineState<S> tip) {
    try {
      Payload bytes = MachineFailure.guarded(() -> logic.snapshot(tip.requireState()));
      return tip.isIntact()
          ? new Saved(bytes, null)
          : new Saved(null, "a handler has changed its state in place");
    } catch (MachineFailure e) {
      return new Saved(null, e.getMessage());
    }
  }

  /** Appends the first chunk of a state that was serialized in the background, or reports why serialization failed. An abandoned snapshot is ignored. */
  private void saved(String id, Save save, Saved result) {
    if (saves.get(id) != save) {
      return;
    }
    if (result.payload() == null) {
      saves.remove(id);
      uncommitted.computeIfPresent(id, (it, tip) -> tip.offset() < host.applied() ? null : tip);
      problems.note(id, "it gets no snapshot, so its log grows: " + result.failure());
    } else {
      save.left = new Payload(result.payload().type(), result.payload().bytes().slice());
      appendChunk(id, save);
    }
  }

  /** Appends a snapshot's next chunk, and completes the snapshot if that was the last. */
  private void appendChunk(String id, Save save) {
    ByteBuffer left = save.left.bytes();
    int length = Math.min(chunkBytes(), left.remaining());
    Payload chunk = new Payload(save.left.type(), left.slice(left.position(), length));
    left.position(left.position() + length);
    MachineState<S> tip = requireNonNull(uncommitted.get(id), "the state is kept until its snapshot ends");
    save.lastChunk = log.nextOffset();
    if (left.hasRemaining()) {
      appendPart(tip, MachineRecords.CHUNK, chunk, 0);
    } else {
      snapshots++;
      saves.remove(id);
      appendPart(
          tip.withSizes(tip.eventBytes(), left.limit()), MachineRecords.END, chunk, save.begin);
      save.completed.run();
    }
    log.endGroup();
  }

  /** Handles the commit of the record that produced this state. It appends the next chunk if the record was a snapshot's chunk, and forgets the state if nothing else is pending for its state machine. */
  @SuppressWarnings("ReferenceEquality") // Comparing states would be slow, and is not needed.
  public void committed(MachineState<S> tip) {
    Save save = saves.isEmpty() ? null : saves.get(tip.id());
    if (save == null && uncommitted.get(tip.id()) == tip) {
      uncommitted.remove(tip.id());
    } else if (save != null && tip.offset() == save.lastChunk) {
      appendChunk(tip.id(), save);
    }
  }

  /**
   * Abandons the snapshots in progress, so that no chunks are appended after the epoch has ended.
   */
  public void close() {
    saves.clear();
  }

  public long snapshots() {
    return snapshots;
  }
}
