package io.tidemark.machine.internal.core.state;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.record.Record;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MachineRecords;
import io.tidemark.machine.internal.core.model.MachineState;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.reflect.HeapSizeEstimator;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Computes the committed state of one in-memory state machine by applying its events and snapshots
 * in log order.
 *
 * <p>If a record is missing or an event handler throws, the instance drops its state and remembers
 * the reason (its fault), rather than serve wrong data. It does the same if the state's hash
 * differs from the hash that the leader stored with the event, provided that both nodes declare the
 * same version of the state machine type. The next readable snapshot makes the state machine
 * available again (M15).
 */
final class MachineInstance<S> {
  /** A snapshot, and the state that this replica had when it was taken (M16). */
  record Snapshot<S>(MachineState<S> own, String type, List<ByteBuffer> chunks) {
    Payload payload() {
      if (chunks.size() == 1) {
        return new Payload(type, chunks.get(0));
      }
      ByteBuffer all = ByteBuffer.allocate(Math.toIntExact(bytes()));
      chunks.forEach(it -> all.put(it.duplicate()));
      return new Payload(type, all.flip());
    }

    long bytes() {
      return chunks.stream().mapToLong(ByteBuffer::remaining).sum();
    }
  }

  /** A snapshot without its last chunk, and the events since its beginning. */
  private record Pending<S>(MachineState<S> begin, List<ByteBuffer> chunks, List<Event> events) {
    long bytes() {
      return chunks.isEmpty() ? 0 : (long) chunks.size() * chunks.get(0).remaining();
    }
  }

  private record Event(Payload payload, MachineRecords.Check check, long offset) {}

  /** The heap overhead of a cached state machine, without the application's state. */
  private static final int OWN_BYTES = 240;

  /**
   * The heap size is estimated again once the size of the state machine's records has changed by
   * the last estimate divided by this value.
   */
  private static final int WEIGH_AGAIN = 16;

  private final MachineLogic<S> logic;
  private final EmptyStateHistory<S> empty;
  private MachineState<S> tip;

  /** Why the state cannot be computed, or null while it is available. */
  private @Nullable String fault;

  private boolean hasDiverged;
  private boolean hasThrown;
  private @Nullable Pending<S> pending;
  private long weight;
  private long weighedAt;

  MachineInstance(MachineLogic<S> logic, EmptyStateHistory<S> empty, MachineState<S> tip) {
    this.empty = empty;
    this.logic = logic;
    this.tip = tip;
  }

  MachineState<S> tip() {
    return tip;
  }

  /** Returns the heap size that {@link #weigh} last estimated. */
  long weight() {
    return weight;
  }

  /** Updates the estimated heap size, and returns its growth in bytes. */
  long weigh() {
    long before = weight;
    long stored = tip.storedBytes() + (pending == null ? 0 : pending.bytes());
    if (Math.abs(stored - weighedAt) >= weight / WEIGH_AGAIN) {
      weighedAt = stored;
      // The estimator samples collections and can miss a large element, so the stored size is a
      // lower bound, less the events that even a small state accumulates between snapshots.
      long least = stored - logic.settings().snapshotBytes();
      S state = tip.state();
long stateBytes = state == null ? 0 : HeapSizeEstimator.of(state, stored);
weight = OWN_BYTES + tip.id().length() + Math.max(least, stateBytes);
    }
    return weight - before;
  }

  /** Returns why the state cannot be computed, or null while it is available. */
  @Nullable String fault() {
    return fault;
  }

  /** Returns whether the fault is that the computed state differs from the leader's. */
  boolean hasDiverged() {
    return hasDiverged;
  }

  /**
   * Returns whether the fault is an exception, which may be transient, as when the heap was briefly
   * full.
   */
  boolean hasThrown() {
    return hasThrown;
  }

  /**
   * Replaces the state, for example with one that this replica computed as the leader, and clears
   * any fault.
   */
  void set(MachineState<S> committed) {
    tip = committed;
    fault = null;
    hasDiverged = false;
    hasThrown = false;
    pending = null;
  }

  private void fail(String what, MachineFailure cause) {
    hasThrown = !cause.thrown.isEmpty();
    fail(what + ": " + cause.getMessage());
  }

  /** Drops the state, which makes the state machine unavailable. The reason is kept unless there is an earlier fault. */
  void fail(String reason) {
    if (fault == null) { fault = reason; }
    tip = tip.with(tip.offset(), tip.number(), null);
  }

  /**
   * Applies a committed record. If that completes a snapshot which the caller should compare with
   * this replica's state, returns the snapshot, and otherwise null.
   */
  @Nullable Snapshot<S> apply(Record record) {
    StreamLinkHeader link = StreamLinkHeader.requireIn(record.headers());
    if (link.previous() < 0) {
      begin(record.offset());
    } else if (link.previous() != tip.offset()) {
      pending = null;
      fail("its record at offset %s is missing".formatted(link.previous()));
    }
    Snapshot<S> toCompare = null;
    Payload event = MachineRecords.eventOf(record.value(), record.headers());
    if (event == null) {
      tip = tip.with(record.offset(), link.number(), tip.state());
      toCompare = applyPart(MachineRecords.partOf(record.headers()), record);
    } else {
      MachineRecords.Check check = MachineRecords.checkOf(record.headers());
      if (pending != null) {
        pending.events().add(new Event(event.copy(), check, record.offset()));
      }
      applyEvent(event, check, record.offset());
    }
    if (tip.offset() != record.offset() || tip.number() != link.number()) {
      tip = tip.with(record.offset(), link.number(), tip.state());
    }
    return toCompare;
  }

  /** Resets the state to the empty (initial) state that was in force when the state machine's first record was written at this offset. */
  private void begin(long offset) {
    try {
      set(empty.before(tip.id(), offset));
    } catch (MachineFailure e) {
      set(empty.of(tip.id()));
      fail("the state before its first event cannot be read", e);
    }
  }

  /** Runs the event handler, and compares the new state's hash with the leader's if both run the same version. An unavailable state machine skips the event. */
  private void applyEvent(Payload event, MachineRecords.Check check, long offset) {
    if (fault != null) {
      return;
    }
    try {
      tip =
          MachineFailure.guarded(
              () -> tip.afterEvent(offset, event, logic.apply(tip.requireState(), event)));
    } catch (MachineFailure e) {
      fail("its event %s at offset %s failed".formatted(event.type(), offset), e);
      return;
    }
    if (check.version() != logic.settings().version()) {
      tip = tip.withOtherVersion(check.version());
    } else if (check.fingerprint() != tip.fingerprint()) {
      hasDiverged = true;
      fail(
          "its state after the event %s at offset %s differed from the leader's. Event handlers must be deterministic. If you have changed one, or the fields of %s, raise the type's version above %s with withVersion"
              .formatted(
                  event.type(), offset, tip.requireState().getClass().getSimpleName(), check.version()));
    }
  }

  /** Collects one record of a snapshot. Returns the snapshot if it is now complete and should be compared with this replica's state, and otherwise null. */
  private @Nullable Snapshot<S> applyPart(MachineRecords.@Nullable Part part, Record record) {
    if (part == null || !part.hasKnownKind()) {
fail("only a later release can read its record at offset " + record.offset());
return null;
}
char kind = part.kind();
if (kind == MachineRecords.BEGIN || kind == MachineRecords.WHOLE) { pending = new Pending<>(tip, new ArrayList<>(), new ArrayList<>()); }
    if (pending == null || kind == MachineRecords.BEGIN) {
      return null;
    }
    pending.chunks().add(LengthPrefixedList.copyOf(record.requireValue()));
    if (kind == MachineRecords.CHUNK) { return null; }
return complete(pending, part.type(), record.offset());
  }

  /** Returns a complete snapshot for comparison with this replica's state. If that state is unavailable or stems from another version's events, this method instead replaces it with the snapshot and returns null. */
  private @Nullable Snapshot<S> complete(Pending<S> all, String type, long offset) {
    pending = null;
    Snapshot<S> snapshot = new Snapshot<>(all.begin(), type, all.chunks());
    // Compare only if this version wrote all the events. Another version may legitimately compute a
    // different state, so its snapshot is adopted below, as it would be after a restart.
    if (fault == null && tip.otherVersion() == 0) {
      tip = tip.withSizes(tip.eventBytes() - all.begin().eventBytes(), snapshot.bytes());
      return snapshot;
    }
    try {

      set(
          MachineFailure.guarded(
                  () ->
                      MachineState.of(
                          tip.id(),
                          offset,
                          all.begin().number(),
                          logic.restore(snapshot.payload()),
                          logic.converters()))
              .withSizes(0, snapshot.bytes()));
      all.events().forEach(it -> applyEvent(it.payload(), it.check(), it.offset()));
    } catch (MachineFailure e) {
      fault = null;
      hasDiverged = false;
      fail("its snapshot at offset %s cannot be read".formatted(offset), e);
    }
    return null;
  }
}
