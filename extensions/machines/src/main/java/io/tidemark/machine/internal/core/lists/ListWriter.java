package io.tidemark.machine.internal.core.lists;

import org.jspecify.annotations.Nullable;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.standby.TimeSlice;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineState;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Keeps one list (a secondary index of the state machines whose state meets a condition) up to date
 * during one leader epoch. It evaluates the condition after each state change, and appends a record
 * when an ID joins or leaves the list.
 *
 * <p>A deployment can change the condition, so the log also has a status record for each list,
 * which names the version of the machine type ({@code MachineType.withVersion}) that built the
 * list. A leader with another version rebuilds the list in the background with a {@link
 * ListBackfill}.
 *
 * <p>Invariant: as long as the status record names a version, every state change has been checked
 * against that version's condition. A leader that runs another version, or does not declare the
 * list, marks the list as incomplete or removed before it runs any command.
 */
final class ListWriter<S> implements ListBackfill.Target<S> {
  private static final int CHECKS_PER_TICK = 1_000;

  private record Uncommitted(long offset, boolean isPresent) {}

  private final String name;
  private final SortedIdSet ids;
  private final ListBackfill.Leader<S> leader;
  private final TimeSlice turn;
  private final int ownVersion;

  /** The list's condition, or null if this release does not declare the list. */
  private final @Nullable Predicate<? super S> condition;

  private final Map<String, Uncommitted> uncommitted = new HashMap<>();

  /** The version in the list's latest status record, which may be uncommitted. */
  private int version;

  /** The running backfill, or null if there is none. */
  private @Nullable ListBackfill<S> backfill;

  private Iterator<String> unchecked = Collections.emptyIterator();
  private boolean hasWrongEntries;
  private boolean hasStartedBackfill;

  /**
   * Creates the writer, and starts a backfill if the list does not match this release.
   *
   * @param version the version in the list's committed status record; see {@link ListRecord#versionOf}
   */
  ListWriter(String name, SortedIdSet ids, int version, ListBackfill.Leader<S> leader) {
    this.name = name;
    this.ids = ids;
    this.version = version;
    this.leader = leader;
    this.turn = leader.log().newTurn(() -> {});
    this.ownVersion = leader.logic().settings().version();
    this.condition = leader.logic().lists().get(name);
    if (condition != null && ids.isEmpty() && leader.store().size() == 0) {
      setStatus(ownVersion);
    } else if (condition == null || needsBackfill()) {
      startBackfill();
    } else if (version > 0) {
      unchecked = leader.store().idsInMemory().iterator();
      timePassed();
    }
  }

  /**
   * Returns whether the list must be built because it is new, was built by another version, or has wrong entries. A new list is built only once all replicas have run this version (M17), because a leader with
   * an older version would remove the list again.
   */
  private boolean needsBackfill() {
    if (version < 0) { return leader.log().version() >= ownVersion; }
return version != ownVersion || hasWrongEntries;
  }

  private void startBackfill() {
    hasStartedBackfill = true;
    backfill = new ListBackfill<>(leader, ids, this);
    setStatus(isDeclared() ? 0 : -1);
    backfill.timePassed();
  }

  /**
   * Appends the list's status record if the status has changed.
   *
   * @param next the version that has built the list, 0 during a backfill, or −1 to remove the list
   */
  private void setStatus(int next) {
    if (next != version) {
      version = next;
      ByteBuffer value = next < 0 ? null : new FieldWriter().number(next).toBuffer();
      leader.log().append(new ListRecord(name, "", true).key(), value, List.of(), null);
      leader.log().endGroup();
    }
  }

  /** Verifies some of the list's entries, and starts or continues a backfill if one is needed. */
  void timePassed() {
    for (int i = 0; i < CHECKS_PER_TICK && unchecked.hasNext() && !turn.isPaused(); i++) {
      turn.run(this::checkNext);
    }
    if (backfill != null) {
      backfill.timePassed();
    } else if (!hasStartedBackfill && needsBackfill()) {
      startBackfill();
    }
  }

  /** Returns whether the list contains the ID, taking uncommitted changes into account. */
  private boolean has(String id) {
    Uncommitted last = uncommitted.get(id);
    return last == null ? ids.contains(id) : last.isPresent();
  }

  /** Returns whether the state machine belongs in the list. A new or deleted state machine never does. */
  private boolean belongs(MachineState<S> tip) {
    if (tip.offset() < 0 || leader.store().empty.isEmpty(tip.requireState())) { return false; }
if (condition == null) { throw new IllegalStateException("the undeclared list '" + name + "' can only be emptied"); }
return condition.test(tip.requireState());
  }

  /** Adds a record to {@code changes} if the state change makes the state machine join or leave the list. */
  void addChange(MachineState<S> before, MachineState<S> after, List<ListRecord> changes) {
    if (version < 0) {
      return;
    }
    boolean belongs = belongs(after);
    if (belongs != has(after.id())) {
      changes.add(new ListRecord(name, after.id(), belongs));
      check(before);
    }
  }

  /**
   * Checks one cached state against its entry, to detect a condition that was changed without
   * raising the type's version.
   */
  private void checkNext() {
    MachineState<S> tip = leader.newest().apply(unchecked.next());
    if (tip != null && tip.state() != null) {
      check(tip);
    }
    if (hasWrongEntries || !unchecked.hasNext()) {
      unchecked = Collections.emptyIterator();
    }
  }

  /** Checks that a completely built list agrees with its condition for this state. If not, reports the problem and marks the list for a backfill. */
  private void check(MachineState<S> tip) {
    if (version > 0 && !hasWrongEntries && !conditionYields(tip, has(tip.id()))) {
      hasWrongEntries = true;
      note(
          tip.id(),
          "its entry was wrong. A condition may use only the state. If you have changed it, raise the type's version with withVersion");
    }
  }

  /** Returns whether the list's condition gives the expected result for this state, without throwing. */
  private boolean conditionYields(MachineState<S> tip, boolean expected) {
    try {
      return leader.store().examine(tip, this::belongs) == expected;
    } catch (MachineFailure e) {
      return false;
    }
  }

  void append(ListRecord entry) {
    ByteBuffer value = entry.isPresent() ? LengthPrefixedList.NONE : null;
    long offset = leader.log().append(entry.key(), value, List.of(), null);
    uncommitted.put(entry.id(), new Uncommitted(offset, entry.isPresent()));
  }

  /** Stops tracking an ID's uncommitted change once the record at this offset is committed, unless a later change has replaced it. */
  void committed(String id, long offset) {
    uncommitted.computeIfPresent(id, (it, last) -> last.offset() == offset ? null : last);
  }

  @Override
  public boolean isDeclared() {
    return condition != null;
  }

  @Override
  public void correct(MachineState<S> tip) {
    boolean belongs = leader.store().examine(tip, this::belongs);
    if (belongs != has(tip.id())) {
      if (belongs && leader.host().diskFull() != null) {
        throw new MachineFailure(ErrorCode.DISK_FULL, leader.host().diskFull());
      } else if (belongs && !leader.memory().hasRoom(0)) {
        throw new MachineFailure(ErrorCode.MEMORY_FULL, leader.memory().refusal());
      }
      append(new ListRecord(name, tip.id(), belongs));
      leader.log().endGroup();
    }
  }

  @Override
  public void note(String id, String problem) {
    leader.problems().note(id, "list '%s': %s".formatted(name, problem));
  }

  @Override
  public void filled() {
    backfill = null;
    setStatus(isDeclared() ? ownVersion : -1);
  }

  boolean isFilling() {
    return backfill != null;
  }

  /** Returns the error for a client that reads the list before it is completely built. */
  MachineFailure whyUnfilled() {
    if (version < 0 && !needsBackfill()) {
      // Let readers retry instead of failing: the leader learns that all replicas run this version
      // only a moment after the last node has started.
      return new MachineFailure(
          ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
          "it is new, and is filled when all replicas run version " + ownVersion);
    }
    MachineFailure failure = backfill == null ? null : backfill.failure();
    if (failure != null) { return failure; }
return new MachineFailure(
            ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "its leader still fills it; try again later");
  }

  void close() {
    if (backfill != null) {
      backfill.close();
    }
  }
}
