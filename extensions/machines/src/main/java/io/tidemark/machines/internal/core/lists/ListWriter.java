package io.tidemark.machines.internal.core.lists;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.standby.TimeSlice;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineState;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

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

  private record UncommittedChange(long offset, boolean isPresent) {}

  private final String name;
  private final SortedIdSet ids;
  private final ListBackfill.Leader<S> leader;
  private final TimeSlice timeSlice;
  private final int ownVersion;

  /** The list's condition, or null if this release does not declare the list. */
  private final @Nullable Predicate<? super S> condition;

  private final Map<String, UncommittedChange> uncommitted = new HashMap<>();

  /** The version in the list's latest status record, which may be uncommitted. */
  private int statusVersion;

  /** The running backfill, or null if there is none. */
  private @Nullable ListBackfill<S> backfill;

  private Iterator<String> idsToVerify = Collections.emptyIterator();
  private boolean hasWrongEntries;
  private boolean hasStartedBackfill;

  /**
   * Creates the writer, and starts a backfill if the list does not match this release.
   *
   * @param statusVersion the version in the list's committed status record; see {@link
   *     ListRecord#versionOf}
   */
  ListWriter(String name, SortedIdSet ids, int statusVersion, ListBackfill.Leader<S> leader) {
    this.name = name;
    this.ids = ids;
    this.statusVersion = statusVersion;
    this.leader = leader;
    this.timeSlice = leader.log().newTimeSlice(() -> {});
    this.ownVersion = leader.logic().settings().version();
    this.condition = leader.logic().lists().get(name);
    if (condition != null && ids.isEmpty() && leader.store().size() == 0) {
      appendStatus(ownVersion);
    } else if (condition == null || needsBackfill()) {
      startBackfill();
    } else if (statusVersion > 0) {
      idsToVerify = leader.store().idsInMemory().iterator();
      handleTimePassed();
    }
  }

  /**
   * Returns whether the list must be built because it is new, was built by another version, or has
   * wrong entries. A new list is built only once all replicas have run this version (M17), because
   * a leader with an older version would remove the list again.
   */
  private boolean needsBackfill() {
    if (statusVersion < 0) {
      return leader.log().committedVersion() >= ownVersion;
    }
    return statusVersion != ownVersion || hasWrongEntries;
  }

  private void startBackfill() {
    hasStartedBackfill = true;
    backfill = new ListBackfill<>(leader, ids, this);
    appendStatus(isDeclared() ? 0 : -1);
    backfill.handleTimePassed();
  }

  /**
   * Appends the list's status record if the status has changed.
   *
   * @param newVersion the version that has built the list, 0 during a backfill, or −1 to remove the
   *     list
   */
  private void appendStatus(int newVersion) {
    if (newVersion != statusVersion) {
      statusVersion = newVersion;
      ByteBuffer value =
          newVersion < 0 ? null : new FieldWriter().writeVarlong(newVersion).toBuffer();
      leader.log().append(new ListRecord(name, "", true).key(), value, List.of(), null);
      leader.log().endGroup();
    }
  }

  /** Verifies some of the list's entries, and starts or continues a backfill if one is needed. */
  void handleTimePassed() {
    for (int i = 0; i < CHECKS_PER_TICK && idsToVerify.hasNext() && !timeSlice.isPaused(); i++) {
      timeSlice.run(this::verifyNextEntry);
    }
    if (backfill != null) {
      backfill.handleTimePassed();
    } else if (!hasStartedBackfill && needsBackfill()) {
      startBackfill();
    }
  }

  /** Returns whether the list contains the ID, taking uncommitted changes into account. */
  private boolean containsId(String machineId) {
    UncommittedChange last = uncommitted.get(machineId);
    return last == null ? ids.contains(machineId) : last.isPresent();
  }

  /**
   * Returns whether the state machine belongs in the list. A new or deleted state machine never
   * does.
   */
  private boolean meetsCondition(MachineState<S> machine) {
    if (machine.offset() < 0 || leader.store().empty.isEmpty(machine.requireState())) {
      return false;
    }
    if (condition == null) {
      throw new IllegalStateException("the undeclared list '" + name + "' can only be emptied");
    }
    return condition.test(machine.requireState());
  }

  /**
   * Adds a record to {@code changes} if the state change makes the state machine join or leave the
   * list.
   */
  void collectChange(MachineState<S> before, MachineState<S> after, List<ListRecord> changes) {
    if (statusVersion < 0) {
      return;
    }
    boolean shouldBeListed = meetsCondition(after);
    if (shouldBeListed != containsId(after.id())) {
      changes.add(new ListRecord(name, after.id(), shouldBeListed));
      verifyEntry(before);
    }
  }

  /**
   * Checks one cached state against its entry, to detect a condition that was changed without
   * raising the type's version.
   */
  private void verifyNextEntry() {
    MachineState<S> machine = leader.findLatestState().apply(idsToVerify.next());
    if (machine != null && machine.state() != null) {
      verifyEntry(machine);
    }
    if (hasWrongEntries || !idsToVerify.hasNext()) {
      idsToVerify = Collections.emptyIterator();
    }
  }

  /**
   * Checks that a completely built list agrees with its condition for this state. If not, reports
   * the problem and marks the list for a backfill.
   */
  private void verifyEntry(MachineState<S> machine) {
    if (statusVersion > 0
        && !hasWrongEntries
        && !conditionYields(machine, containsId(machine.id()))) {
      hasWrongEntries = true;
      reportProblem(
          machine.id(),
          "its entry was wrong. A condition may use only the state. If you have changed it, raise the type's version with withVersion");
    }
  }

  /**
   * Returns whether the list's condition gives the expected result for this state, without
   * throwing.
   */
  private boolean conditionYields(MachineState<S> machine, boolean expected) {
    try {
      return leader.store().testState(machine, this::meetsCondition) == expected;
    } catch (MachineFailure e) {
      return false;
    }
  }

  void append(ListRecord entry) {
    ByteBuffer value = entry.isPresent() ? LengthPrefixedList.EMPTY : null;
    long offset = leader.log().append(entry.key(), value, List.of(), null);
    uncommitted.put(entry.machineId(), new UncommittedChange(offset, entry.isPresent()));
  }

  /**
   * Stops tracking an ID's uncommitted change once the record at this offset is committed, unless a
   * later change has replaced it.
   */
  void handleCommitted(String machineId, long offset) {
    uncommitted.computeIfPresent(machineId, (it, last) -> last.offset() == offset ? null : last);
  }

  @Override
  public boolean isDeclared() {
    return condition != null;
  }

  @Override
  public void updateEntry(MachineState<S> machine) {
    boolean shouldBeListed = leader.store().testState(machine, this::meetsCondition);
    if (shouldBeListed != containsId(machine.id())) {
      if (shouldBeListed && leader.context().diskFullReason() != null) {
        throw new MachineFailure(ErrorCode.DISK_FULL, leader.context().diskFullReason());
      } else if (shouldBeListed && !leader.memory().hasRoom(0)) {
        throw new MachineFailure(ErrorCode.MEMORY_FULL, leader.memory().rejectionMessage());
      }
      append(new ListRecord(name, machine.id(), shouldBeListed));
      leader.log().endGroup();
    }
  }

  @Override
  public void reportProblem(String machineId, String problem) {
    leader.problems().addNote(machineId, "list '%s': %s".formatted(name, problem));
  }

  @Override
  public void completeBackfill() {
    backfill = null;
    appendStatus(isDeclared() ? ownVersion : -1);
  }

  boolean isBackfilling() {
    return backfill != null;
  }

  /** Returns the error for a client that reads the list before it is completely built. */
  MachineFailure notBuiltFailure() {
    if (statusVersion < 0 && !needsBackfill()) {
      // Let readers retry instead of failing: the leader learns that all replicas run this version
      // only a moment after the last node has started.
      return new MachineFailure(
          ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
          "it is new, and is filled when all replicas run version " + ownVersion);
    }
    MachineFailure failure = backfill == null ? null : backfill.failure();
    if (failure != null) {
      return failure;
    }
    return new MachineFailure(
        ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "its leader still fills it; try again later");
  }

  void close() {
    if (backfill != null) {
      backfill.close();
    }
  }
}
