package io.tidemark.management.internal.status.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tidemark.management.internal.metrics.LagMeters;
import io.tidemark.management.internal.monitor.ClusterMonitor;
import io.tidemark.management.internal.status.Figure;
import io.tidemark.management.internal.status.GroupLag;
import io.tidemark.management.internal.status.GroupLag.State;
import io.tidemark.management.internal.status.NodeObservation.Contact;
import io.tidemark.management.internal.status.RangeContent;
import io.tidemark.management.internal.status.diagnosis.Problem.Kind;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The log has 500 records, and a group counts as stalled after 60 seconds. */
class GroupDiagnosisTest {
  private final ReportedCluster cluster = new ReportedCluster();

  private GroupLag assertPoll(long second, Figure lag, State state) {
    GroupLag group = cluster.pollAt(second);
    assertEquals(List.of(lag, state), List.of(group.lag(), group.state()));
    return group;
  }

  private void assertProblem(Kind kind, String text) {
    assertThat(cluster.status().problems())
        .anyMatch(it -> it.kind() == kind && it.text().contains(text));
  }

  @Test
  void a_new_group_that_hangs_at_the_first_record_lags_by_the_whole_log_and_is_stalled() {
    assertPoll(0, Figure.of(500), State.BEHIND);
    assertPoll(90, Figure.of(500), State.STALLED);

    assertProblem(Kind.GROUP_NEVER_COMMITTED, "where it has never committed");
  }

  @Test
  void a_member_that_has_never_committed_leaves_the_cluster_healthy() {
    cluster.pollAt(0);
    cluster.highWatermark = 600;
    cluster.pollAt(900);

    assertTrue(cluster.status().healthy());
  }

  @Test
  void a_group_stalls_only_while_it_has_lag_and_commits_nothing() {
    cluster.committed = 40;
    cluster.pollAt(0);
    cluster.pollAt(90);
    assertProblem(Kind.GROUP_STALLED, "for 90 s in partition 0 of topic 'orders', at offset 40");
    assertFalse(cluster.status().healthy());

    cluster.committed = 41;
    assertPoll(100, Figure.of(459), State.BEHIND);
    cluster.committed = 500;
    assertPoll(110, Figure.of(0), State.UP_TO_DATE);
    cluster.highWatermark = 501;
    assertPoll(900, Figure.of(1), State.BEHIND);
  }

  @ParameterizedTest
  @ValueSource(longs = {-1, 100})
  void a_consumer_that_keeps_restarting_is_stalled_although_no_poll_sees_a_member(long committed) {
    cluster.committed = committed;
    cluster.hasMember = false;
    cluster.sinceJoinMs = 25_000;
    cluster.pollAt(0);
    cluster.pollAt(28);

    assertEquals(90_000, cluster.pollAt(90).stalledMs());
    assertProblem(
        committed < 0 ? Kind.GROUP_NEVER_COMMITTED : Kind.GROUP_STALLED,
        "a consumer that joins and leaves again");
  }

  @Test
  void a_consumer_that_was_stopped_after_its_last_commit_leaves_the_cluster_healthy() {
    cluster.committed = 100;
    cluster.hasMember = false;
    cluster.pollAt(0);
    cluster.sinceJoinMs = 100_000;

    assertPoll(90, Figure.of(400), State.STOPPED);
    assertProblem(Kind.GROUP_EMPTY, "Its lag is 400 records");
    assertTrue(cluster.status().healthy());
  }

  @Test
  void the_lag_in_a_partition_without_a_leader_is_unknown_although_followers_report_offsets() {
    cluster.committed = 100;
    cluster.pollAt(0);
    cluster.elect(ReportedCluster.ORDERS, -1);

    assertPoll(30, Figure.unknown(), State.UNKNOWN);
    assertProblem(Kind.GROUP_LAG_UNKNOWN, "such as 'billing'");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void an_outage_neither_counts_against_a_consumer_nor_clears_its_stall(boolean losesLeader) {
    cluster.committed = 100;
    cluster.pollAt(0);
    cluster.pollAt(20);

    pollDuringOutage(25, losesLeader);
    assertPoll(300, Figure.of(400), State.BEHIND);
    assertPoll(345, Figure.of(400), State.STALLED);
    pollDuringOutage(350, losesLeader);
    assertEquals(355_000, assertPoll(355, Figure.of(400), State.STALLED).stalledMs());
  }

  private void pollDuringOutage(long second, boolean losesLeader) {
    cluster.elect(ReportedCluster.ORDERS, losesLeader ? -1 : 2);
    cluster.coordinatorResponds = losesLeader;
    assertPoll(second, Figure.unknown(), State.UNKNOWN);
    cluster.elect(ReportedCluster.ORDERS, 2);
    cluster.coordinatorResponds = true;
  }

  @Test
  void a_consumer_that_starts_after_a_pause_has_the_whole_time_for_its_first_commit() {
    cluster.committed = 100;
    cluster.pollAt(0);
    cluster.hasMember = false;
    assertPoll(900, Figure.of(400), State.STOPPED);

    cluster.hasMember = true;
    cluster.sinceJoinMs = 1_000;
    assertPoll(905, Figure.of(400), State.BEHIND);
    assertTrue(cluster.status().healthy());
    assertPoll(970, Figure.of(400), State.STALLED);
  }

  @Test
  void an_old_offset_is_not_beyond_the_end_because_of_a_late_report_or_a_new_leader() {
    cluster.committed = 500;
    cluster.pollAt(0);

    cluster.highWatermark = 450;
    assertPoll(900, Figure.of(0), State.UP_TO_DATE);
    cluster.offsetsAboveHighWatermark = 50;
    assertPoll(905, Figure.of(0), State.UP_TO_DATE);
    assertPoll(990, Figure.of(0), State.UP_TO_DATE);

    cluster.offsetsAboveHighWatermark = 0;
    cluster.pollAt(995);
    assertPoll(1_000, Figure.of(450), State.BEYOND_END);
  }

  @Test
  void a_group_stays_listed_as_unknown_until_its_coordinator_responds_again() {
    cluster.committed = 500;
    cluster.pollAt(0);
    cluster.coordinatorResponds = false;

    GroupLag group = assertPoll(5, Figure.unknown(), State.UNKNOWN);
    assertEquals(500, group.partitions().getFirst().committed());
    assertFalse(cluster.status().healthy());
    cluster.coordinatorResponds = true;
    cluster.groupIds = List.of();
    assertNull(cluster.pollAt(10));
  }

  @Test
  void a_node_that_has_never_seen_the_groups_of_a_dead_coordinator_says_that_its_list_is_partial() {
    cluster.silentNodes.put(3, Contact.EXITED);

    assertNull(cluster.pollAt(0));
    assertEquals(1, cluster.status().unavailableCoordinators());
    assertProblem(Kind.GROUP_LAG_UNKNOWN, "may be incomplete");
  }

  @Test
  void the_metrics_of_a_group_with_unknown_lag_are_nan() {
    var registry = new SimpleMeterRegistry();
    var meters = new LagMeters(registry);
    cluster.pollAt(0);
    cluster.silentNodes.put(3, Contact.EXITED);

    meters.update(
        new ClusterMonitor.Snapshot(cluster.view(), List.of(cluster.pollAt(5)), cluster.status()));

    assertThat(registry.get("tidemark.group.lag").gauge().value()).isNaN();
    assertThat(registry.get("tidemark.group.stalled").gauge().value()).isNaN();
  }

  @Test
  void a_topic_that_retention_has_emptied_has_no_lag_but_the_missed_records_are_reported() {
    cluster.committed = 100;
    cluster.pollAt(0);
    cluster.startOffset = 500;

    assertPoll(90, Figure.of(0), State.BELOW_START);
    assertProblem(Kind.GROUP_MISSED_RECORDS, "the records before offset 500 have been deleted");
  }

  @Test
  void an_offset_beyond_the_end_is_a_problem_unless_the_leaders_report_was_only_older() {
    cluster.committed = 5_000;
    cluster.pollAt(0);
    assertTrue(cluster.status().healthy());

    assertPoll(5, Figure.of(500), State.BEYOND_END);
    assertProblem(
        Kind.GROUP_OFFSET_BEYOND_END,
        "offset 5000 in partition 0 of topic 'orders', but the log ends at 500");
    assertFalse(cluster.status().healthy());
  }

  @Test
  void transaction_markers_are_neither_lag_nor_missed_records() {
    cluster.committed = 499;
    cluster.unread = RangeContent.NOTHING;
    cluster.pollAt(0);
    assertPoll(90, Figure.of(0), State.UP_TO_DATE);

    cluster.startOffset = 500;
    assertPoll(180, Figure.of(0), State.UP_TO_DATE);
  }

  @Test
  void a_record_after_offsets_without_records_gives_the_lag_that_a_restarted_node_computes() {
    cluster.committed = 490;
    cluster.unread = RangeContent.OPEN_TRANSACTION;
    cluster.pollAt(0);
    assertPoll(90, Figure.of(10), State.BEHIND);
    cluster.unread = RangeContent.NOTHING;
    assertPoll(180, Figure.of(0), State.UP_TO_DATE);
    cluster.unread = RangeContent.RECORDS;
    assertPoll(270, Figure.of(0), State.UP_TO_DATE);

    cluster.highWatermark = 501;
    assertPoll(280, Figure.of(11), State.BEHIND);
    assertEquals(70_000, cluster.pollAt(350).stalledMs());
  }

  @Test
  void stalled_groups_that_the_status_does_not_name_are_counted() {
    cluster.groupIds = IntStream.range(0, 8).mapToObj(it -> "g" + it).toList();
    cluster.committed = 100;
    cluster.pollAt(0);
    cluster.pollAt(90);

    assertProblem(Kind.GROUP_STALLED, "The same applies to 3 more groups.");
  }
}
