package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.partition.leader.LeaderFixture.B;
import static io.tidemark.internal.partition.leader.LeaderFixture.C;
import static io.tidemark.internal.partition.leader.LeaderFixture.LEADER;
import static io.tidemark.internal.time.Deadlines.NEVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.replication.ReplicaSettings;
import java.util.List;
import org.junit.jupiter.api.Test;

/** When exactly a follower counts as late, and how long its probation keeps it out of the ISR. */
class SlowFollowerDetectorTest {
  private static final int D = 4;
  private static final int E = 5;
  private static final long LIMIT_MS = ReplicaSettings.DEFAULT.slowFollowerTimeMaxMs();
  private static final long POLL_MS = LIMIT_MS / 4;
  private static final long SLOW_WRITE_MS = LIMIT_MS / ReplicaSettings.SLOW_WRITES_PER_TIMEOUT;
  private static final long FIRST_PROBATION_MS = 2_000;
  private static final long RELAPSE_WINDOW_MS = 10_000;

  private LeaderFixture fixture;
  private SlowFollowerDetector detector;

  private void leadWith(Integer... followers) {
    leadEmptyLogWith(followers);
    fixture.append(1);
    for (int follower : followers) {
      fixture.fetch(follower, 1);
    }
    check();
  }

  private void leadEmptyLogWith(Integer... followers) {
    fixture = new LeaderFixture(followers);
    detector = new SlowFollowerDetector(fixture.isr, ReplicaSettings.DEFAULT);
    for (int follower : followers) {
      fixture.fetch(follower, 0);
    }
  }

  /** Runs the detector, and returns whether it reports a change. */
  private boolean check() {
    return detector.maybeRemoveLate(fixture.leader, fixture.writer, fixture.step());
  }

  private void replicateToB(int records) {
    fixture.append(records);
    fixture.fetch(B, fixture.endOffset());
    check();
  }

  /** Polls the detector for this long, and returns whether the last poll reports a change. */
  private boolean pollFor(long millis) {
    boolean changed = false;
    for (long remainingMs = millis; remainingMs > 0; remainingMs -= POLL_MS) {
      fixture.advanceMs(Math.min(POLL_MS, remainingMs));
      changed = check();
    }
    return changed;
  }

  /** Clears C's accumulated delay with a quick write, and lets time pass. */
  private void keepUpFor(long millis) {
    replicateToB(1);
    fixture.fetch(C, fixture.endOffset());
    check();
    pollFor(millis);
  }

  private void putCOnProbation() {
    replicateToB(1);
    pollFor(LIMIT_MS);
    fixture.fetch(C, fixture.endOffset());
    check();
  }

  @Test
  void the_detector_reports_a_change_only_at_the_moment_when_a_follower_becomes_late() {
    leadWith(B, C);
    replicateToB(1);
    assertEquals(fixture.inMs(POLL_MS), detector.nextDeadline());

    assertFalse(pollFor(LIMIT_MS - 1));
    assertTrue(pollFor(1));
    assertFalse(pollFor(1));
    assertEquals(NEVER, detector.nextDeadline());
  }

  @Test
  void a_follower_has_the_maximum_flush_time_for_the_first_records_of_a_partition() {
    leadEmptyLogWith(B, C);
    replicateToB(1);

    assertFalse(pollFor(ReplicaSettings.DEFAULT.flushTimeMaxMs() - 1));
    assertTrue(pollFor(1));
  }

  @Test
  void a_follower_has_eight_times_as_long_as_the_majority_for_the_first_records() {
    long majorityMs = ReplicaSettings.DEFAULT.flushTimeMaxMs();
    leadEmptyLogWith(B, C);
    fixture.append(1);
    check();
    pollFor(majorityMs);
    fixture.fetch(B, fixture.endOffset());
    check();

    assertFalse(pollFor(8 * majorityMs - 1));
    assertTrue(pollFor(1));
  }

  @Test
  void probation_ends_at_its_deadline_without_another_write() {
    leadWith(B, C);
    putCOnProbation();
    assertTrue(detector.isBarredFromIsr(C));
    assertEquals(fixture.inMs(FIRST_PROBATION_MS), detector.nextDeadline());

    assertTrue(pollFor(FIRST_PROBATION_MS));

    assertFalse(detector.isBarredFromIsr(C));
    assertEquals(NEVER, detector.nextDeadline());
  }

  @Test
  void probation_quadruples_if_the_follower_is_late_again_within_ten_seconds() {
    leadWith(B, C);
    putCOnProbation();
    keepUpFor(FIRST_PROBATION_MS + RELAPSE_WINDOW_MS - LIMIT_MS - 1);

    putCOnProbation();

    assertEquals(fixture.inMs(4 * FIRST_PROBATION_MS), detector.nextDeadline());
  }

  @Test
  void probation_does_not_grow_if_the_follower_has_kept_up_for_ten_seconds() {
    leadWith(B, C);
    putCOnProbation();
    keepUpFor(FIRST_PROBATION_MS + RELAPSE_WINDOW_MS - LIMIT_MS);

    putCOnProbation();

    assertEquals(fixture.inMs(FIRST_PROBATION_MS), detector.nextDeadline());
  }

  @Test
  void a_late_follower_is_no_longer_barred_when_min_isr_rises_to_the_replication_factor() {
    leadWith(B, C);
    replicateToB(1);
    pollFor(LIMIT_MS);
    assertTrue(detector.isBarredFromIsr(C));

    fixture.setMinIsr(3);
    check();

    assertFalse(detector.isBarredFromIsr(C));
  }

  @Test
  void the_only_follower_of_a_partition_never_becomes_late() {
    leadWith(B);
    fixture.append(1);
    check();

    assertFalse(pollFor(LIMIT_MS));
    assertFalse(detector.isBarredFromIsr(B));
  }

  @Test
  void a_joining_follower_that_delays_commits_is_barred_from_the_isr() {
    leadWith(B, C);
    fixture.setIsr(LEADER, B);
    replicateToB(1);

    pollFor(LIMIT_MS);

    assertTrue(detector.isBarredFromIsr(C));
  }

  @Test
  void no_follower_is_late_while_only_a_minority_has_the_records() {
    leadWith(B, C, D, E);
    replicateToB(1);

    pollFor(LIMIT_MS);

    assertFalse(detector.isBarredFromIsr(C));
  }

  @Test
  void silent_followers_stay_in_the_isr_if_less_than_a_majority_would_remain() {
    leadWith(B, C);

    detector.maybeRemoveSilent(List.of(B, C), fixture.leader, fixture.step());

    assertFalse(fixture.isr.hasPendingProposal());
  }

  @Test
  void the_delay_of_a_slow_write_counts_towards_the_limit_of_the_next_write() {
    leadWith(B, C);
    replicateToB(1);
    pollFor(SLOW_WRITE_MS);
    fixture.fetch(C, 1);
    replicateToB(1);

    pollFor(LIMIT_MS - SLOW_WRITE_MS);

    assertTrue(detector.isBarredFromIsr(C));
  }

  @Test
  void acknowledging_part_of_a_backlog_neither_shortens_nor_extends_the_limit() {
    leadWith(B, C);
    replicateToB(2);
    pollFor(SLOW_WRITE_MS);
    fixture.fetch(C, 1);
    check();

    pollFor(LIMIT_MS - SLOW_WRITE_MS - 1);
    assertFalse(detector.isBarredFromIsr(C));
    pollFor(1);

    assertTrue(detector.isBarredFromIsr(C));
  }

  @Test
  void the_minimum_in_sync_end_offset_considers_only_the_followers_in_the_isr() {
    leadWith(B, C);
    replicateToB(2);
    fixture.fetch(C, 2);

    assertEquals(2, detector.minInSyncEndOffset(fixture.leader));
    fixture.setIsr(LEADER, B);
    assertEquals(3, detector.minInSyncEndOffset(fixture.leader));
    fixture.setIsr(LEADER);
    assertEquals(-1, detector.minInSyncEndOffset(fixture.leader));
  }
}
