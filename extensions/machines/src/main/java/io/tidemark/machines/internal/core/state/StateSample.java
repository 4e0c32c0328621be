package io.tidemark.machines.internal.core.state;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.model.Payload;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The whole states of a partition's most recently changed state machines, which a replica saves in
 * its checkpoint for the next release's {@link ReleaseCheck}. They are serialized like snapshots
 * instead of being hashed, so that a release with renamed or added fields can still compare them.
 *
 * @param version the version of the state machine type that computed the states
 */
record StateSample(int version, List<Entry> entries) {
  private static final int MAX_STATES = 100;

  /**
   * Beyond this number of states, the sample ends once {@link #MAX_REPLAYED_BYTES} are reached.
   * Replaying a record reads its whole batch, so a restart would otherwise read much of the log.
   */
  private static final int MIN_STATES = 8;

  private static final int MAX_REPLAYED_BYTES = 32 << 10;

  /** Limits the size of all states together, because a shutdown waits for their serialization. */
  static final int MAX_BYTES = 2 << 20;

  /**
   * The state of one state machine after its record at the offset.
   *
   * @param storedBytes how many bytes must be read from the log to compute that state
   */
  record Entry(String machineId, long offset, long storedBytes, Payload state) {}

  /** Selects and serializes a sample of the committed states. Any thread may call this. */
  static <S> StateSample of(List<MachineState<S>> machines, MachineLogic<S> logic) {
    int version = logic.settings().version();
    List<Entry> entries = new ArrayList<>();
    long remainingBytes = MAX_BYTES;
    long replayedBytes = 0;
    for (MachineState<S> machine : newestFirst(machines, version)) {
      if (entries.size() >= MIN_STATES && replayedBytes >= MAX_REPLAYED_BYTES) {
        break;
      }
      Payload state = machine.snapshotBytes() > remainingBytes ? null : serialize(machine, logic);
      if (state != null && state.bytes().remaining() <= remainingBytes) {
        remainingBytes -= state.bytes().remaining();
        replayedBytes += machine.storedBytes();
        entries.add(new Entry(machine.id(), machine.offset(), machine.storedBytes(), state));
      }
    }
    return new StateSample(version, entries);
  }

  /** Returns the most recently changed state machines that can reveal a changed event handler. */
  private static <S> List<MachineState<S>> newestFirst(
      List<MachineState<S>> machines, int version) {
    Comparator<MachineState<S>> byOffset = Comparator.comparingLong(MachineState::offset);
    Queue<MachineState<S>> newest = new PriorityQueue<>(byOffset);
    for (MachineState<S> machine : machines) {
      // No handler runs to load a state machine that has no events after its snapshot. And what
      // this release makes of a newer version's events is not what that version has confirmed.
      if (machine.state() != null && machine.eventBytes() > 0 && machine.otherVersion() < version) {
        newest.add(machine);
        if (newest.size() > MAX_STATES) {
          newest.remove();
        }
      }
    }
    return newest.stream().sorted(byOffset.reversed()).toList();
  }

  /** Returns the serialized state, or null if it cannot be stored or was mutated in place. */
  private static <S> @Nullable Payload serialize(MachineState<S> machine, MachineLogic<S> logic) {
    try {
      Payload state = MachineFailure.runGuarded(() -> logic.snapshot(machine.requireState()));
      return machine.isUnmodified() ? state : null;
    } catch (MachineFailure reportedAtTheNextSnapshot) {
      return null;
    }
  }

  void write(FieldWriter out) {
    out.writeVarlong(version)
        .writeList(
            entries,
            (to, it) ->
                to.writeString(it.machineId())
                    .writeVarlong(it.offset())
                    .writeVarlong(it.storedBytes())
                    .writeBytes(it.state().writeAsLastField(new FieldWriter())));
  }

  static StateSample read(ByteBuffer bytes) {
    FieldReader in = new FieldReader(bytes);
    return new StateSample(
        (int) in.readVarlong(),
        in.readList(
            it ->
                new Entry(
                    it.readString(),
                    it.readVarlong(),
                    it.readVarlong(),
                    Payload.read(new FieldReader(it.readBytes())))));
  }
}
