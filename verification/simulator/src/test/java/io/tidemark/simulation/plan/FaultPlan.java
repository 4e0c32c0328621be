package io.tidemark.simulation.plan;

import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.plan.PlannedFault.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Draws a simulation's faults, and the steps at which they happen, from its random seed. The plan
 * is fixed before the run, so that a failed run can be repeated with some faults left out. A kind
 * of fault that appears several times in one of the lists is drawn more often.
 */
public final class FaultPlan {
  private static final List<Kind> PROCESS =
      List.of(
          Kind.CRASH,
          Kind.CRASH_LEADER,
          Kind.CRASH_LEADER,
          Kind.CRASH_AFTER_ACK,
          Kind.CRASH_AFTER_ACK,
          Kind.CRASH_AFTER_VOTE,
          Kind.CRASH_AFTER_VOTE,
          Kind.CRASH_AFTER_COMMIT,
          Kind.CRASH_DURING_LARGE_CHANGE,
          Kind.LOSE_POWER,
          Kind.LOSE_POWER,
          Kind.LOSE_POWER_EVERYWHERE,
          Kind.LOSE_CONFIRMED_WRITES,
          Kind.LOSE_CONFIRMED_WRITES,
          Kind.SLOW_DISK,
          Kind.LEAVE);

  private static final List<Kind> NETWORK =
      List.of(
          Kind.CUT_ONE_WAY,
          Kind.CUT_BOTH_WAYS,
          Kind.ISOLATE,
          Kind.ISOLATE_LEADER,
          Kind.ISOLATE_LEADER,
          Kind.DEPOSE_LEADER,
          Kind.ISOLATE_CONTROLLER,
          Kind.STORM,
          Kind.STORM,
          Kind.SLOW_NODE,
          Kind.PAUSE,
          Kind.FALSE_SUSPICION,
          Kind.LAG_BEFORE_CRASH,
          Kind.LAG_BEFORE_CRASH,
          Kind.LAG_BEFORE_CRASH,
          Kind.LAG_BEFORE_CRASH,
          Kind.OVERRULED_CONTROLLER,
          Kind.LATE_PROPOSAL,
          Kind.CREATE_TOPIC,
          Kind.REASSIGN,
          Kind.REASSIGN,
          Kind.ADMINISTER,
          Kind.ADMINISTER,
          Kind.ABANDON_REASSIGNMENT,
          Kind.SHRINK_TO_DEAD_REPLICA,
          Kind.CHANGE_VOTERS,
          Kind.CHANGE_VOTERS,
          Kind.REMOVE_CONTROLLER);

  private static final List<Kind> ODD =
      List.of(
          Kind.LAST_REPLICA_FAILS,
          Kind.LAST_REPLICA_FAILS,
          Kind.LAST_REPLICA_FAILS,
          Kind.LAST_REPLICA_FAILS,
          Kind.LAST_REPLICA_FAILS,
          Kind.WIPE_DISK,
          Kind.REMOVE_LOG,
          Kind.DAMAGE_LOG,
          Kind.FULL_DISK,
          Kind.HANGING_DISK,
          Kind.HANGING_DISK,
          Kind.CLOCK_JUMP,
          Kind.CLOCK_DRIFT,
          Kind.MISDIRECT,
          Kind.DAMAGE,
          Kind.FAIL_SNAPSHOTS,
          Kind.STRAY_MESSAGE);

  private static final List<Kind> AIMED =
      List.of(
          Kind.OVERRULED_CONTROLLER,
          Kind.LATE_PROPOSAL,
          Kind.LAG_BEFORE_CRASH,
          Kind.DEPOSE_LEADER,
          Kind.DEPOSE_PROPOSING_LEADER,
          Kind.DAMAGE_LOG);

  private static final List<Kind> REASSIGNMENTS =
      List.of(
          Kind.REASSIGN,
          Kind.ADMINISTER,
          Kind.ABANDON_REASSIGNMENT,
          Kind.ABANDON_REASSIGNMENT,
          Kind.SHRINK_TO_DEAD_REPLICA);

  /**
   * The faults that test leases: they stop or delay a broker's heartbeats, or replace the
   * controller.
   */
  private static final List<Kind> SILENCE =
      List.of(
          Kind.CRASH,
          Kind.LOSE_POWER,
          Kind.LEAVE,
          Kind.CUT_ONE_WAY,
          Kind.CUT_BOTH_WAYS,
          Kind.ISOLATE,
          Kind.ISOLATE,
          Kind.ISOLATE_LEADER,
          Kind.ISOLATE_CONTROLLER,
          Kind.ISOLATE_CONTROLLER,
          Kind.STORM,
          Kind.STORM,
          Kind.SLOW_NODE,
          Kind.PAUSE,
          Kind.PAUSE,
          Kind.PAUSE,
          Kind.FALSE_SUSPICION,
          Kind.OVERRULED_CONTROLLER);

  private FaultPlan() {}

  /** Returns the faults, ordered by their steps. */
  public static List<PlannedFault> of(WorkloadAndFaultMix mix, SeededRandom random) {
    List<PlannedFault> plan = new ArrayList<>();
    int faults = mix.faults() == 0 ? 0 : 3 + random.below(mix.faults() - 2);
    for (int i = 0; i < faults; i++) {
      long step = 250 + random.below(mix.steps() - 300);
      Kind kind = kind(mix, random);
      plan.add(new PlannedFault(i, step, fits(kind, mix) ? kind : Kind.PAUSE, random.next()));
    }
    plan.sort(Comparator.comparingLong(PlannedFault::step));
    List<PlannedFault> numbered = new ArrayList<>();
    for (PlannedFault fault : plan) {
      numbered.add(new PlannedFault(numbered.size(), fault.step(), fault.kind(), fault.salt()));
    }
    return numbered;
  }

  private static boolean fits(Kind kind, WorkloadAndFaultMix mix) {
    return switch (kind) {
      // A lease is only as safe as the monotonic clocks are.
      case CLOCK_JUMP, CLOCK_DRIFT -> !mix.has(SimulationFeature.LEASES);
      // These wait for the lag time, whose default would make a seed ten times as long.
      case LAG_BEFORE_CRASH,
          ABANDON_REASSIGNMENT,
          LAST_REPLICA_FAILS,
          LEADER_FAILS_DURING_COPY,
          LEADER_CLEANS_DURING_COPY,
          CLEANED_LOG_DIVERGES ->
          mix.hasTinyLimits();
      default -> true;
    };
  }

  private static Kind kind(WorkloadAndFaultMix mix, SeededRandom random) {
    if (mix.has(SimulationFeature.SILENCE)) {
      return random.oneOf(SILENCE);
    }
    if (mix.has(SimulationFeature.OPERATIONS) && random.happens(0.4)) {
      return random.oneOf(
          List.of(
              Kind.JOIN,
              Kind.JOIN,
              Kind.DRAIN,
              Kind.DRAIN,
              Kind.DIE_FOR_GOOD,
              Kind.WIPE_DISK,
              Kind.RETURN_FROM_OLD_COPY,
              Kind.RETURN_FROM_OLD_COPY,
              Kind.FORCED_RECOVERY));
    }
    if (mix.has(SimulationFeature.REASSIGNMENTS) && random.happens(0.7)) {
      return random.oneOf(REASSIGNMENTS);
    }
    if (mix.has(SimulationFeature.AIMED) && random.happens(0.7)) {
      return random.oneOf(AIMED);
    }
    if (mix.has(SimulationFeature.COMPACTION)
        && random.happens(mix.has(SimulationFeature.UNCLEAN) ? 0.7 : 0.2)) {
      return random.oneOf(
          List.of(
              Kind.LEADER_FAILS_DURING_COPY,
              Kind.LEADER_CLEANS_DURING_COPY,
              Kind.CLEANED_LOG_DIVERGES));
    }
    if (mix.has(SimulationFeature.UNCLEAN) && random.happens(0.5)) {
      return Kind.LAST_REPLICA_FAILS;
    }
    if ((mix.hasMachines() || mix.has(SimulationFeature.TRANSACTIONS)) && random.happens(0.08)) {
      return Kind.WRONG_CLOCK;
    }
    if (mix.has(SimulationFeature.ODD) && random.happens(0.2)) {
      return random.oneOf(ODD);
    }
    return random.oneOf(random.below(10) < mix.rates().disks() ? PROCESS : NETWORK);
  }
}
