package io.tidemark.machines.internal.core.state;

import static java.util.Objects.requireNonNull;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.NodeStart;
import io.tidemark.internal.standby.ReleaseCheckStatus;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.ReleaseCompatibility;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether the release that a replica starts with would change confirmed states (M27).
 *
 * <p>A state is rebuilt by replaying the events since its last snapshot. If a release changes an
 * event handler, a confirmed balance of 100 can therefore become 101, and Tidemark cannot see the
 * change in the code. This class looks at the results instead. It replays each state machine of the
 * previous process's {@link StateSample} up to the sampled offset, and compares the whole states. A
 * replica that has crashed or has an empty disk may have no sample, so the check also fails if a
 * state machine that is loaded during the start differs from the hashes in its events (M16).
 *
 * <p>A hash cannot be reproduced if it includes a value that the release has removed. The first
 * deployment of such a release therefore needs a sample, and fails the check without one.
 *
 * <p>Invariant: the status changes only once. A failure is final even if the leader repairs the
 * affected state machines, because they are only examples of what the release would change.
 */
final class ReleaseCheck<S> implements MachineLoader.Receiver {
  private static final int MAX_DIVERGED_IDS = 10_000;

  private static final String UNVERIFIED_ADVICE =
      ". A SchemaChange that removes a field, converts a class or has no steps can cause that, but so can a changed event handler, and this node has no current sample of the state to tell which. After a crash or with a new disk, start the previous release, stop it gracefully, and deploy again. If no event handler has changed, you can instead deploy once with the type in "
          + ReleaseCompatibility.SKIP_SETTING
          + ", which a state of more than 2 MiB requires";

  /** Says that a state machine does not have its confirmed state after the record at the offset. */
  private record Difference(long offset, String description) {}

  private final MachineLogic<S> logic;
  private final ReplicatedStateContext context;
  private final EmptyStateHistory<S> emptyStates;

  /** Makes the store compute a state again, so that it notices {@link #findDifferenceAt}. */
  private final Consumer<String> reload;

  private final NodeStart nodeStart;
  private final MachineProblems problems;
  private final MachineLoader loader;
  private final Map<String, StateSample.Entry> uncompared = new LinkedHashMap<>();
  private final Map<String, Difference> differences = new HashMap<>();

  /** The state machines that have diverged, but that a later snapshot may have repaired. */
  private final Set<String> divergedIds = new LinkedHashSet<>();

  /** Why each state machine that neither its hashes nor a sample can confirm is in doubt. */
  private final Map<String, String> doubts = new LinkedHashMap<>();

  private ReleaseCheckStatus status = ReleaseCheckStatus.RUNNING;
  private int sampleVersion;
  private boolean hasRecordsFromBeforeStart;
  private boolean isSampleDiscarded;

  ReleaseCheck(
      MachineLogic<S> logic,
      ReplicatedStateContext context,
      EmptyStateHistory<S> emptyStates,
      MachineProblems problems,
      NodeStart nodeStart,
      Consumer<String> reload) {
    this.nodeStart = nodeStart;
    this.logic = logic;
    this.context = context;
    this.emptyStates = emptyStates;
    this.reload = reload;
    this.problems = problems;
    this.loader = new MachineLoader(context, this::sampledHeadOf, this);
  }

  private StreamHead sampledHeadOf(String machineId) {
    StateSample.Entry entry = uncompared.get(machineId);
    return entry == null ? StreamHead.NONE : new StreamHead(entry.storedBytes(), entry.offset());
  }

  ReleaseCheckStatus status() {
    boolean isOptional = !isEnforced() || sampleVersion > logic.settings().version();
    return status == ReleaseCheckStatus.RUNNING && isOptional
        ? ReleaseCheckStatus.RUNNING_OPTIONAL
        : status;
  }

  /**
   * Accepts the previous process's sample, unless this release has declared that states change, or
   * is a rollback to a lower version, which cannot know what the higher version has declared.
   */
  void setSample(StateSample sample) {
    sampleVersion = sample.version();
    if (isEnforced() && logic.settings().expectsSameStatesAs(sample.version())) {
      sample.entries().forEach(it -> uncompared.put(it.machineId(), it));
    }
  }

  void handleSampleDiscarded() {
    isSampleDiscarded = true;
  }

  /** Notes a state machine's record that the replica has read from its log. */
  void handleApplied(Record record) {
    hasRecordsFromBeforeStart |=
        status == ReleaseCheckStatus.RUNNING && record.timestamp() < nodeStart.timestampMs();
  }

  /**
   * Returns whether the check has passed although no sample covered the previous process's last
   * records. After a crash, a sample from an earlier checkpoint does not cover them.
   */
  boolean hasPassedWithoutSample() {
    return status == ReleaseCheckStatus.PASSED
        && isEnforced()
        && hasRecordsFromBeforeStart
        && lacksCurrentSample();
  }

  private boolean lacksCurrentSample() {
    return !nodeStart.hasCurrentSamples() || (isSampleDiscarded && hasRecordsFromBeforeStart);
  }

  /** Notes whether a state machine is in doubt, after records have been applied to it. */
  void handleReplayed(MachineInstance<S> instance) {
    if (status == ReleaseCheckStatus.RUNNING) {
      String doubt = findDoubt(instance);
      if (doubt == null) {
        doubts.remove(instance.currentState().id());
      } else if (doubts.size() < MAX_DIVERGED_IDS) {
        doubts.put(instance.currentState().id(), doubt);
      }
    }
  }

  private @Nullable String findDoubt(MachineInstance<S> instance) {
    boolean isInDoubt =
        instance.unverifiedReason() != null
            && (lacksCurrentSample()
                || instance.currentState().snapshotBytes() > StateSample.MAX_BYTES);
    return isInDoubt ? instance.unverifiedReason() : null;
  }

  /** Returns why a state that nothing confirms must not be served, or null if it may be. */
  @Nullable String findRefusal(MachineInstance<S> instance) {
    String doubt = findDoubt(instance);
    return doubt != null && refusesDoubts() ? doubt + UNVERIFIED_ADVICE : null;
  }

  /**
   * Returns whether the release that made hashes irreproducible has yet to pass a check. Old events
   * stay in the log, and must not fail each later start without a sample.
   */
  private boolean refusesDoubts() {
    return status != ReleaseCheckStatus.PASSED
        && isEnforced()
        && context.isCaughtUp()
        && Math.max(sampleVersion, context.committedVersion())
            < logic.settings().compatibility().reproducibleSince();
  }

  /**
   * Returns whether this replica may count as running its version (M17). It may not while the check
   * can refuse that version, because a version in the log counts as having passed.
   */
  boolean mayReportVersion() {
    return status == ReleaseCheckStatus.PASSED
        || (status == ReleaseCheckStatus.RUNNING && context.isCaughtUp() && doubts.isEmpty());
  }

  private boolean isEnforced() {
    return logic.settings().compatibility().isEnforced();
  }

  /** Notes a state machine whose state differs from the hash in one of its events. */
  void handleDiverged(String machineId) {
    if (status == ReleaseCheckStatus.RUNNING
        && isEnforced()
        && divergedIds.size() < MAX_DIVERGED_IDS) {
      divergedIds.add(machineId);
    }
  }

  /**
   * Continues the check once the replica has caught up with its log.
   *
   * @param isStoreLoading whether the store still loads state machines that may turn out to differ
   */
  void handleTimePassed(boolean isStoreLoading) {
    loader.handleTimePassed();
    if (status != ReleaseCheckStatus.RUNNING || !context.isCaughtUp()) {
      return;
    }
    List.copyOf(uncompared.keySet()).forEach(it -> loader.start(it, null));
    for (String machineId : divergedIds) {
      String fault = problems.faultOf(machineId);
      if (fault != null) {
        fail(machineId, fault);
      }
    }
    divergedIds.clear();
    if (refusesDoubts()) {
      doubts.forEach((machineId, doubt) -> fail(machineId, doubt + UNVERIFIED_ADVICE));
    }
    doubts.clear();
    if (status == ReleaseCheckStatus.RUNNING
        && uncompared.isEmpty()
        && !isStoreLoading
        && context.isLoaded()) {
      status = ReleaseCheckStatus.PASSED;
      if (hasPassedWithoutSample()) {
        context.warn(
            "the release check had no current sample of states, as after a crash or with a new disk, and could only compare the hashes in events, which do not cover every change of a large state. If the event handlers are unchanged, there is nothing to do. Otherwise, confirmed states may have changed: stop all nodes, and start the previous release with \"%s\" in %s"
                .formatted(logic.name(), ReleaseCompatibility.SKIP_SETTING));
      }
    }
  }

  @Override
  public void handleLoaded(String machineId, Collection<Record> records) {
    StateSample.Entry sampled = requireNonNull(uncompared.remove(machineId), "it is loaded once");
    MachineInstance<S> replayed =
        new MachineInstance<>(logic, emptyStates, emptyStates.stateOf(machineId));
    records.forEach(replayed::apply);
    String fault = replayed.fault();
    if (fault == null) {
      compare(replayed.currentState().requireState(), sampled, records);
    } else if (replayed.hasDiverged()) {
      fail(machineId, fault);
    } else {
      handleUnreadable(machineId, fault);
    }
  }

  /** Compares a replayed state with the sampled state, and fails the check if they differ. */
  private void compare(S replayed, StateSample.Entry sampled, Collection<Record> records) {
    try {
      if (MachineFailure.runGuarded(
          () -> logic.matchesSnapshotInAnyOrder(replayed, sampled.state()))) {
        return;
      }
    } catch (MachineFailure e) {
      handleUnreadable(sampled.machineId(), "its last state cannot be read: " + e.getMessage());
      return;
    }
    String description =
        "replaying its events %s at the offsets %s to %s gives another state than version %s computed before this node's restart. %s"
            .formatted(
                eventTypesIn(records),
                records.iterator().next().offset(),
                sampled.offset(),
                sampleVersion,
                MachineInstance.DIVERGENCE_ADVICE);
    differences.put(sampled.machineId(), new Difference(sampled.offset(), description));
    fail(sampled.machineId(), description);
    reload.accept(sampled.machineId());
  }

  private static List<String> eventTypesIn(Collection<Record> records) {
    return records.stream()
        .map(it -> MachineRecords.eventOf(it.value(), it.headers()))
        .filter(Objects::nonNull)
        .map(Payload::type)
        .distinct()
        .toList();
  }

  /**
   * Fails the check if an earlier version could compute a state that this release cannot. With the
   * same version, this release may be the rollback of one that added a class, and must become
   * ready.
   */
  private void handleUnreadable(String machineId, String reason) {
    if (sampleVersion < logic.settings().version()) {
      fail(machineId, reason);
    }
  }

  /** Skips a state machine whose sampled records are gone, usually because of a newer snapshot. */
  @Override
  public void handleLoadFailed(String machineId, ErrorCode error) {
    uncompared.remove(machineId);
  }

  /**
   * Returns why the state that this release computes up to the offset is not the confirmed state,
   * or null if no such difference is known.
   */
  @Nullable String findDifferenceAt(String machineId, long offset) {
    Difference difference = differences.get(machineId);
    return difference != null && difference.offset() == offset ? difference.description() : null;
  }

  private void fail(String machineId, String reason) {
    if (status == ReleaseCheckStatus.RUNNING) {
      status = ReleaseCheckStatus.FAILED;
      problems.addNote(machineId, reason);
      context.warn(
          "state machine '%s' fails the release check, so a starting node does not become ready: %s. Roll back, or deploy a corrected release. To start this code anyway, add \"%s\" to %s"
              .formatted(machineId, reason, logic.name(), ReleaseCompatibility.SKIP_SETTING));
    }
  }
}
