package io.tidemark.internal.invariant;

import org.jspecify.annotations.Nullable;

/**
 * The invariants that a node checks in production, before the effects of a step leave its core.
 * docs/internals/protocol.md explains each of them.
 *
 * <p>A check may only compare a component's decision with what that component knew. A wrong
 * request, a damaged response or a disk that has lost data must be handled by ordinary validation,
 * because a failed check stops the component.
 *
 * <p>The {@code check} methods take a format and its values, and throw an {@link InvariantError} if
 * the condition is false. They allocate nothing otherwise, provided that the values are either all
 * numbers or all objects.
 */
public enum Invariant {
  // Leaders and followers, of partitions and of the metadata log
  COMMITTED_RECORDS_ARE_DURABLE,
  LEADER_HIGH_WATERMARK_NEVER_DECREASES,
  NEW_ROLE_COMMITS_NOTHING,
  LEADER_WRITES_IN_ITS_OWN_EPOCH,
  ONLY_MATCHING_LOGS_ACKNOWLEDGE,
  ONLY_DURABLE_RECORDS_ARE_ACKNOWLEDGED,
  ONLY_COMMITTED_RECORDS_ARE_READ,
  FOLLOWER_COMMITS_ONLY_AFTER_ITS_LEADER,

  // Truncation
  ONLY_FOLLOWERS_TRUNCATE,
  TRUNCATION_KEEPS_COMMITTED_RECORDS,
  TRUNCATION_KEEPS_MATCHING_RECORDS,
  TRUNCATION_REMOVES_DIVERGED_RECORDS,

  // A partition's leader
  COMMIT_NEEDS_MIN_ISR,
  COMMIT_NEEDS_EVERY_IN_SYNC_REPLICA,
  NEW_ISR_MEMBER_HAS_COMMITTED_RECORDS,
  ACKS_ALL_WAITS_FOR_COMMIT,
  ONLY_COMMITTED_RECORDS_ARE_DELETED,

  // The controller quorum
  COMMIT_NEEDS_MAJORITY,
  COMMIT_NEEDS_RECORD_OF_OWN_EPOCH,
  QUORUM_EPOCH_NEVER_DECREASES,
  ONE_VOTE_PER_EPOCH,
  VOTE_IS_DURABLE_BEFORE_IT_IS_SENT,
  VOTE_NEEDS_UP_TO_DATE_LOG,
  LEADER_NEEDS_MAJORITY_OF_VOTES,

  // The controller
  PARTITION_STATE_IS_CONSISTENT,
  PARTITION_EPOCHS_INCREASE,
  ONLY_LEADER_EXPANDS_ISR,
  REMOVAL_KEEPS_IN_SYNC_REPLICA,
  CONTROLLER_RESPONDS_AFTER_COMMIT,

  // The log
  LOG_OFFSETS_ARE_ORDERED,
  LOG_STATE_MATCHES_WRITE,

  // Standbys
  RECORDS_ARE_APPLIED_IN_ORDER,
  STATE_HAS_ONLY_COMMITTED_RECORDS,
  STANDBY_LEADS_WITH_COMPLETE_STATE,
  SEQUENCE_NUMBER_NEVER_DECREASES;

  /**
   * Whether the simulator ignores violations on this thread. It is read only after a check has
   * failed.
   */
  private static final ThreadLocal<Boolean> SUPPRESSED = ThreadLocal.withInitial(() -> false);

  public void check(boolean condition, String format, long first, long second) {
    if (!condition) {
      reportViolation(format, first, second);
    }
  }

  public void check(boolean condition, String format, long first, long second, long third) {
    if (!condition) {
      reportViolation(format, first, second, third);
    }
  }

  public void check(
      boolean condition, String format, @Nullable Object first, @Nullable Object second) {
    if (!condition) {
      reportViolation(format, first, second);
    }
  }

  public void check(
      boolean condition,
      String format,
      @Nullable Object first,
      @Nullable Object second,
      @Nullable Object third) {
    if (!condition) {
      reportViolation(format, first, second, third);
    }
  }

  private void reportViolation(String format, @Nullable Object... values) {
    if (!SUPPRESSED.get()) {
      throw new InvariantError(name(), format.formatted(values));
    }
  }

  /**
   * Runs the work on this thread, and ignores its violations. This is only for the simulator, which
   * must let a deliberate bug do its damage to prove that its own checkers detect that damage.
   */
  public static void suppressDuring(Runnable work) {
    boolean wasSuppressed = SUPPRESSED.get();
    SUPPRESSED.set(true);
    try {
      work.run();
    } finally {
      SUPPRESSED.set(wasSuppressed);
    }
  }
}
