package io.tidemark.simulation.plan;

/**
 * A fault that a simulation will inject, such as a crash or a network partition.
 *
 * @param index its position in the plan, by which {@code --faults} selects it
 * @param step the number of events after which it happens
 * @param salt its own random seed for the target and duration, so that leaving out other faults
 *     does not change those draws
 */
public record PlannedFault(int index, long step, Kind kind, long salt) {

  public enum Kind {
    CRASH,
    CRASH_LEADER,
    CRASH_AFTER_ACK,
    CRASH_AFTER_VOTE,
    CRASH_AFTER_COMMIT,
    CRASH_DURING_LARGE_CHANGE,
    LOSE_POWER,
    LOSE_POWER_EVERYWHERE,
    LOSE_CONFIRMED_WRITES,
    WIPE_DISK,
    REMOVE_LOG,
    DAMAGE_LOG,
    FULL_DISK,
    SLOW_DISK,
    HANGING_DISK,
    LEAVE,
    CUT_ONE_WAY,
    CUT_BOTH_WAYS,
    ISOLATE,
    ISOLATE_LEADER,
    DEPOSE_LEADER,
    DEPOSE_PROPOSING_LEADER,
    ISOLATE_CONTROLLER,
    LAG_BEFORE_CRASH,
    LAST_REPLICA_FAILS,
    LATE_PROPOSAL,
    OVERRULED_CONTROLLER,
    STORM,
    SLOW_NODE,
    PAUSE,
    FALSE_SUSPICION,
    CLOCK_JUMP,
    CLOCK_DRIFT,
    WRONG_CLOCK,
    MISDIRECT,
    DAMAGE,
    CREATE_TOPIC,
    REASSIGN,
    ADMINISTER,
    ABANDON_REASSIGNMENT,
    SHRINK_TO_DEAD_REPLICA,
    CHANGE_VOTERS,
    REMOVE_CONTROLLER,
    FAIL_SNAPSHOTS,
    STRAY_MESSAGE,
    LEADER_FAILS_DURING_COPY,
    LEADER_CLEANS_DURING_COPY,
    CLEANED_LOG_DIVERGES,
    JOIN,
    DRAIN,
    DIE_FOR_GOOD,
    RETURN_FROM_OLD_COPY,
    FORCED_RECOVERY;

    /** Returns whether this fault occurs only in runs with {@link SimulationFeature#OPERATIONS}. */
    public boolean needsHealing() {
      return compareTo(JOIN) >= 0 && compareTo(FORCED_RECOVERY) <= 0;
    }

    public boolean needsCompaction() {
      return this == LEADER_FAILS_DURING_COPY
          || this == LEADER_CLEANS_DURING_COPY
          || this == CLEANED_LOG_DIVERGES;
    }

    public String counter() {
      return "fault-" + name().toLowerCase(java.util.Locale.ROOT).replace('_', '-');
    }
  }

  @Override
  public String toString() {
    return "fault " + index + ": " + kind;
  }
}
