package io.tidemark.management.internal.status.diagnosis;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.broker.access.BrokerStatus;
import io.tidemark.internal.clock.ClockSkew;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.partition.ArchiveStatus;
import io.tidemark.internal.partition.ReplicaStatus;
import io.tidemark.internal.partition.compaction.CompactionStatus;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.BackupStatus;
import io.tidemark.internal.protocol.metadata.DeclaredRetention;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.protocol.metadata.RestoreOrigin;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicationDetails;
import io.tidemark.machines.internal.core.MachinesStatus;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.management.internal.status.ClusterHistory;
import io.tidemark.management.internal.status.ClusterHistoryEvent;
import io.tidemark.management.internal.status.ClusterView;
import io.tidemark.management.internal.status.MachineReplicaReport;
import io.tidemark.management.internal.status.MachineSummary;
import io.tidemark.management.internal.status.NodeObservation;
import io.tidemark.management.internal.status.NodeObservation.Contact;
import io.tidemark.management.internal.status.NodeReport;
import io.tidemark.management.internal.status.NodeReport.Disk;
import io.tidemark.management.internal.status.PartitionReport;
import io.tidemark.management.internal.status.Severity;
import io.tidemark.management.internal.status.diagnosis.Problem.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Each fault must be reported as exactly one kind of problem. Node 1 builds the report. */
class ClusterStatusReportTest {
  private static final long NOW_MS = 1_800_000_000_000L;

  private static final PartitionId ORDERS = new PartitionId(new UUID(1, 1), 0);
  private static final PartitionId SHOWS = new PartitionId(new UUID(1, 2), 0);
  private static final Disk HEALTHY_DISK =
      new Disk(
          "/data",
          /* freeBytes= */ 500,
          /* sizeBytes= */ 1_000,
          /* full= */ false,
          /* flushMs= */ 1,
          /* failure= */ null);
  private static final Disk FULL_DISK =
      new Disk(
          "/data",
          /* freeBytes= */ 0,
          /* sizeBytes= */ 1_000,
          /* full= */ true,
          /* flushMs= */ 1,
          /* failure= */ null);
  private static final Disk FAILED_DISK =
      new Disk(
          "/data",
          /* freeBytes= */ 0,
          /* sizeBytes= */ 0,
          /* full= */ false,
          /* flushMs= */ 0,
          /* failure= */ "is gone");
  private static final ReplicaStatus CAUGHT_UP = replicaEndingAt(ORDERS, 100);

  private final Map<Integer, NodeObservation> peers = new TreeMap<>();
  private final List<Voter> voters = new ArrayList<>();
  private final List<BackgroundFailures.Failure> failures = new ArrayList<>();

  private MetadataImage image = MetadataImage.EMPTY;

  /** What the next reports of state machine replicas say about their threads. */
  private int busyPercent;

  private boolean startedWithoutSample;

  private int controller = 1;
  private Set<PartitionId> loaded = Set.of();
  private boolean hasOutdatedVoters;
  private List<String> deadMembers = List.of();

  ClusterStatusReportTest() {
    for (int id = 1; id <= 3; id++) {
      UUID uuid = new UUID(0, id);
      register(id, uuid, /* rack= */ "");
      apply(new MetadataRecord.BrokerUnfenced(id, image.brokers().get(id).epoch()));
      voters.add(new Voter(id, uuid, "n" + id + ":1"));
      reportNode(id, HEALTHY_DISK, CAUGHT_UP);
    }
    apply(new MetadataRecord.TopicCreated("orders", ORDERS.topicId(), Map.of()));
    ledBy(1, /* isr= */ List.of(1, 2, 3));
  }

  private void apply(MetadataRecord record) {
    image = image.apply(image.nextOffset(), record);
  }

  private void ledBy(int leader, List<Integer> isr) {
    apply(
        new MetadataRecord.PartitionChanged(
            ORDERS,
            new PartitionState(
                List.of(1, 2, 3),
                isr,
                /* elr= */ List.of(),
                leader,
                /* leaderEpoch= */ leader,
                /* partitionEpoch= */ 0,
                /* recovering= */ false)));
  }

  private void reportNode(int id, Disk disk, ReplicaStatus replica, Integer... silent) {
    BrokerStatus broker = brokerStatus(List.of(replica), /* notices= */ List.of());
    peers.put(
        id,
        NodeObservation.of(
            new NodeReport(
                600_000,
                broker,
                disk,
                List.of(),
                List.of(silent),
                List.of(),
                ClockSkew.NONE,
                List.copyOf(failures),
                loaded,
                hasOutdatedVoters,
                deadMembers,
                /* coordinatorPartitions= */ null,
                /* dashboard= */ null),
            0));
  }

  private ClusterView view() {
    return new ClusterView(1, image, controller, voters, peers, NOW_MS);
  }

  private ClusterStatusReport status() {
    return ClusterStatusReport.of(view(), List.of(), new ClusterHistory(), List.of());
  }

  @Test
  void an_old_backup_and_an_unfinished_restore_are_problems() {
    apply(new MetadataRecord.BackupsChanged(lastBackup(/* minutesAgo= */ 20, "no bucket")));
    assertOnly(Kind.BACKUP_OVERDUE, "for 20 min: no bucket");

    apply(new MetadataRecord.BackupsChanged(lastBackup(/* minutesAgo= */ 1, /* problem= */ "")));
    apply(new MetadataRecord.TopicRestored(ORDERS.topicId(), false));
    assertOnly(Kind.RESTORE_UNFINISHED, "wait in 1 topic");
  }

  @Test
  void a_forked_cluster_reports_an_unfinished_restore_with_paused_jobs_and_elections() {
    apply(new MetadataRecord.OriginChanged(RestoreOrigin.NONE.withOrder(RestoreOrder.NONE, true)));

    assertOnly(Kind.RESTORE_UNFINISHED, "jobs and elections are paused");
  }

  private void assertOnly(Kind kind, String text) {
    assertFalse(status().healthy());
    // A fixture with several partitions need not be balanced.
    assertEquals(
        List.of(kind),
        status().problems().stream()
            .map(Problem::kind)
            .filter(it -> it != Kind.REASSIGNMENT_WAITING)
            .toList());
    assertTrue(status().problems().get(0).text().contains(text), status().problems()::toString);
  }

  private void registerInRack(int id, String rack) {
    UUID uuid = new UUID(0, id);
    register(id, uuid, rack);
    apply(new MetadataRecord.BrokerUnfenced(id, image.brokers().get(id).epoch()));
    reportNode(id, HEALTHY_DISK, CAUGHT_UP);
  }

  @Test
  void a_rack_with_most_voters_or_replicas_is_reported() {
    registerInRack(1, "a");
    registerInRack(2, "a");
    registerInRack(3, "b");
    assertOnly(Kind.CRITICAL_RACK, "rack 'a' would stop the cluster, because it has 2 of the 3");

    registerInRack(4, "c");
    voters.set(1, new Voter(4, new UUID(0, 4), "n4:1"));
    assertOnly(Kind.CRITICAL_RACK, "rack 'a' would stop writes to topic 'orders'");

    registerInRack(2, "c");
    assertTrue(status().healthy(), status().problems()::toString);
  }

  @Test
  void a_healthy_cluster_has_no_problem() {
    assertTrue(status().healthy());
    assertEquals("The only partition is in sync on 3 nodes", status().summary());
  }

  @Test
  void a_dead_process_is_shown_as_down_before_the_controller_detects_it() {
    peers.put(3, NodeObservation.withoutReport(Contact.EXITED));
    assertOnly(Kind.NODE_DOWN, "2 of 3 left, and needs 2");
    assertEquals("Node 3 is down", status().summary());
  }

  @Test
  void a_fenced_node_that_does_not_respond_is_reported_as_unreachable() {
    apply(new MetadataRecord.BrokerFenced(3, image.brokers().get(3).epoch(), true));
    peers.put(3, NodeObservation.withoutReport(Contact.UNRESPONSIVE));
    assertOnly(Kind.NODE_UNREACHABLE, "there is a network partition");
  }

  @Test
  void a_broken_link_between_two_other_nodes_is_shown_only_when_both_report_it() {
    reportNode(2, HEALTHY_DISK, CAUGHT_UP, 3);
    assertTrue(status().healthy());
    reportNode(3, HEALTHY_DISK, CAUGHT_UP, 2);
    assertOnly(Kind.NODE_UNREACHABLE, "Nodes 2 and 3");
  }

  @Test
  void a_replica_outside_the_isr_is_reported_as_lagging_disk_full_disk_failed_or_damaged() {
    ledBy(1, /* isr= */ List.of(1, 2));
    reportNode(3, HEALTHY_DISK, replicaEndingAt(ORDERS, 40));
    assertOnly(Kind.FOLLOWER_BEHIND, "60 records behind");
    reportNode(3, FULL_DISK, CAUGHT_UP);
    assertOnly(Kind.DISK_FULL, "node 3");
    reportNode(3, FAILED_DISK, CAUGHT_UP);
    assertOnly(Kind.DISK_FAILED, "/data is gone");
    reportNode(3, HEALTHY_DISK, failedReplica("I/O error", /* damaged= */ false));
    assertOnly(Kind.DISK_FAILED, "I/O error");
    reportNode(3, HEALTHY_DISK, failedReplica("checksum", /* damaged= */ true));
    assertOnly(Kind.LOG_DAMAGED, "partition 0 of topic 'orders' on node 3");
  }

  @Test
  void a_failed_or_overdue_compaction_is_reported_with_its_reason() {
    var failed = compaction("no space", /* overdueMs= */ 0, /* overdueReason= */ null);
    reportNode(3, HEALTHY_DISK, caughtUpReplica(failed, ArchiveStatus.NONE));
    assertOnly(Kind.COMPACTION_FAILED, "cannot compact partition 0 of topic 'orders': no space");
    var overdue = compaction(/* failure= */ null, MINUTES.toMillis(5), "a transaction is open");
    reportNode(3, HEALTHY_DISK, caughtUpReplica(overdue, ArchiveStatus.NONE));
    assertOnly(Kind.COMPACTION_OVERDUE, "on node 3 is 5 min overdue: a transaction is open");
  }

  @Test
  void a_replica_that_cannot_use_the_object_store_is_a_problem() {
    var missing = new ArchiveStatus("the object /backup/a is missing");
    reportNode(3, HEALTHY_DISK, caughtUpReplica(CompactionStatus.NONE, missing));

    assertOnly(Kind.OBJECT_STORE_FAILED, "topic 'orders': the object /backup/a is missing");
  }

  @Test
  void failing_background_work_of_another_node_is_a_problem() {
    failures.add(new BackgroundFailures.Failure("Job 'orders'", "no topic"));
    reportNode(3, HEALTHY_DISK, CAUGHT_UP);

    assertOnly(Kind.BACKGROUND_TASK_FAILED, "Job 'orders' fails on node 3. Cause: no topic");
  }

  private void assignReplicas(Integer... nodes) {
    List<Integer> all = List.of(nodes);
    apply(
        new MetadataRecord.PartitionChanged(
            ORDERS,
            new PartitionState(
                all,
                all,
                /* elr= */ List.of(),
                /* leader= */ 1,
                /* leaderEpoch= */ 1,
                /* partitionEpoch= */ 1,
                /* recovering= */ false)));
  }

  @Test
  void a_cluster_with_one_storage_node_reports_only_the_single_node_problem() {
    assignReplicas(1);
    voters.subList(1, 3).clear();
    for (int id = 2; id <= 3; id++) {
      apply(new MetadataRecord.NodeChanged(id, NodeState.ACTIVE.with(NodeState.Mode.NO_STORAGE)));
    }

    assertOnly(Kind.SINGLE_NODE, "Node 1 is alone");
  }

  @Test
  void too_few_replicas_or_voters_to_tolerate_a_node_failure_are_reported() {
    assignReplicas(1);
    assertOnly(Kind.TOO_FEW_REPLICAS, "lose records of topic 'orders'");
    assignReplicas(1, 2);
    assertOnly(Kind.TOO_FEW_REPLICAS, "stop writes to topic 'orders'");
    assignReplicas(1, 2, 3);
    voters.remove(2);
    assertOnly(Kind.TOO_FEW_VOTERS, "has 2 voters");
  }

  @Test
  void a_dead_member_that_akka_still_lists_is_reported_once() {
    deadMembers = List.of("gone:25520");
    reportNode(1, HEALTHY_DISK, CAUGHT_UP);
    reportNode(2, HEALTHY_DISK, CAUGHT_UP);

    assertEquals(
        List.of(Kind.DEAD_MEMBER_LISTED), status().problems().stream().map(Problem::kind).toList());
    assertTrue(status().problems().get(0).text().contains("the dead member gone:25520"));
    assertTrue(status().healthy());
  }

  @Test
  void an_outdated_voters_setting_is_reported() {
    hasOutdatedVoters = true;
    reportNode(1, HEALTHY_DISK, CAUGHT_UP);

    assertEquals(Kind.VOTERS_SETTING_OUTDATED, status().problems().get(0).kind());
  }

  @Test
  void
      a_journal_partition_is_reported_as_having_no_standby_until_a_second_replica_has_loaded_its_state() {
    var host =
        new StateMachineHosts.Host(1, image.brokers().get(1).incarnation(), DeclaredRetention.NONE);
    apply(new MetadataRecord.TopicCreated("__journal", SHOWS.topicId(), Map.of()));
    apply(new MetadataRecord.PartitionChanged(SHOWS, image.partition(ORDERS)));
    apply(
        new MetadataRecord.HostingChanged(
            "__journal", new StateMachineHosts(0, DeclaredRetention.NONE, List.of(host))));
    loaded = Set.of(SHOWS);
    reportNode(1, HEALTHY_DISK, CAUGHT_UP);
    assertOnly(Kind.NO_STANDBY, "topic '__journal'");

    reportNode(3, HEALTHY_DISK, CAUGHT_UP);
    assertTrue(status().healthy());
  }

  private void reportHealthyStandby(int id, boolean leads) {
    reportStandby(id, leads, /* silentMs= */ 0, /* divergences= */ 0, /* unavailable= */ 0);
  }

  private void reportUnavailableMachine(int id) {
    reportStandby(
        id, /* leads= */ false, /* silentMs= */ 0, /* divergences= */ 0, /* unavailable= */ 1);
  }

  private void reportDivergedMachine(int id) {
    reportStandby(
        id, /* leads= */ false, /* silentMs= */ 0, /* divergences= */ 1, /* unavailable= */ 0);
  }

  private void reportBlockedStandby(int id, long silentMs) {
    reportStandby(id, /* leads= */ false, silentMs, /* divergences= */ 0, /* unavailable= */ 0);
  }

  private void reportStandby(
      int id, boolean leads, long silentMs, int divergences, int unavailable) {
    var state =
        new MachinesStatus(
            "show",
            /* machines= */ 7,
            /* inMemory= */ 5,
            /* timers= */ 2,
            /* parked= */ 0,
            /* oldestParked= */ List.of(),
            /* commands= */ 0,
            /* failedCommands= */ 0,
            /* snapshots= */ 0,
            divergences,
            startedWithoutSample,
            unavailable,
            Map.of("hamlet", "no handler"));
    reportMachineReplicas(
        id,
        List.of(
            new MachineReplicaReport(
                SHOWS, leads, unavailable == 0, silentMs, busyPercent, state)));
  }

  private void reportMachineReplicas(int id, List<MachineReplicaReport> machines) {
    var replicas = List.of(CAUGHT_UP, replicaEndingAt(SHOWS, 9));
    var broker = brokerStatus(replicas, /* notices= */ List.of());
    peers.put(
        id,
        NodeObservation.of(
            new NodeReport(
                600_000,
                broker,
                HEALTHY_DISK,
                List.of(),
                List.of(),
                machines,
                ClockSkew.NONE,
                List.copyOf(failures),
                loaded,
                hasOutdatedVoters,
                deadMembers,
                /* coordinatorPartitions= */ null,
                /* dashboard= */ null),
            0));
  }

  @Test
  void state_machines_are_counted_once_across_replicas_and_each_kind_of_fault_is_reported() {
    startMachineType("show");
    List.of(1, 2, 3).forEach(id -> reportHealthyStandby(id, /* leads= */ id < 3));
    assertTrue(status().healthy());
    assertEquals(
        List.of(
            new MachineSummary(
                "show",
                /* machines= */ 7,
                /* inMemory= */ 5,
                /* timers= */ 2,
                /* parked= */ 0,
                /* led= */ 1,
                /* partitions= */ 1,
                /* leaders= */ Map.of(1, 1L),
                /* loaded= */ 3,
                /* replicas= */ 3)),
        status().machines());

    reportUnavailableMachine(3);
    assertOnly(
        Kind.MACHINE_FAILED, "1 state machine of type 'show'. State machine 'hamlet': no handler");
    assertThat(status().withoutApplicationData().toString())
        .doesNotMatch("(?s).*(hamlet|no handler).*");
    assertEquals(2, status().machines().get(0).loaded());
    reportDivergedMachine(3);
    assertOnly(Kind.MACHINE_DIVERGED, "On node 3, state machines of type 'show' differed");
    reportBlockedStandby(3, SECONDS.toMillis(20));
    assertOnly(Kind.MACHINES_BLOCKED, "blocked for 20 s");
    reportBlockedStandby(2, SECONDS.toMillis(20));
    assertOnly(Kind.MACHINES_BLOCKED, "On nodes 2 and 3");
    reportHealthyStandby(2, /* leads= */ false);
    reportMachineReplicas(3, List.of());
    assertOnly(Kind.MACHINES_NOT_STARTED, "Node 3 has replicas of machine type 'show'");
  }

  @Test
  void a_saturated_thread_is_a_problem_only_on_the_leader() {
    startMachineType("show");
    busyPercent = 95;
    reportHealthyStandby(2, /* leads= */ false);
    reportHealthyStandby(1, /* leads= */ true);

    assertOnly(
        Kind.MACHINES_SATURATED,
        "On node 1, partition 0 of machine type 'show' is saturated, and busy 95% of the time.");
  }

  @Test
  void a_start_without_a_sample_of_states_is_reported_with_its_node_and_type() {
    startMachineType("show");
    reportHealthyStandby(1, /* leads= */ true);
    startedWithoutSample = true;
    reportHealthyStandby(2, /* leads= */ false);

    assertEquals(
        List.of(Kind.RELEASE_UNCHECKED),
        status().problems().stream()
            .map(Problem::kind)
            .filter(it -> it != Kind.REASSIGNMENT_WAITING)
            .toList());
    assertTrue(
        status().problems().stream()
            .anyMatch(
                it -> it.text().matches("Node 2 started without a current sample .*: show.")));
    assertTrue(status().healthy());
  }

  /** Lets node 1 report these parked timers as the leader of the type's only partition. */
  private void reportParkedTimers(String type, int count, ParkedWorkEntry... oldest) {
    var state =
        new MachinesStatus(
            type,
            /* machines= */ 7,
            /* inMemory= */ 5,
            /* timers= */ count,
            /* parked= */ count,
            List.of(oldest),
            /* commands= */ 0,
            /* failedCommands= */ 0,
            /* snapshots= */ 0,
            /* divergences= */ 0,
            startedWithoutSample,
            /* unavailable= */ 0,
            /* problems= */ Map.of());
    reportMachineReplicas(
        1,
        List.of(
            new MachineReplicaReport(
                SHOWS,
                /* leads= */ true,
                /* loaded= */ true,
                /* silentMs= */ 0,
                busyPercent,
                state)));
  }

  private void startMachineType(String type) {
    apply(new MetadataRecord.TopicCreated("__machines." + type, SHOWS.topicId(), Map.of()));
    apply(new MetadataRecord.PartitionChanged(SHOWS, image.partition(ORDERS)));
    List.of(1, 2, 3).forEach(id -> reportHealthyStandby(id, /* leads= */ id == 1));
  }

  @Test
  void the_parked_timers_of_a_type_are_one_problem_with_their_count_and_an_example() {
    startMachineType("show");
    var expire =
        new ParkedWorkEntry(
            "hamlet", "deadline", "Expire", 4, "no handler at Show.run(Show.java:7)");
    var remind = new ParkedWorkEntry("lear", "reminder", "Remind", 1, "a bug");

    reportParkedTimers("show", 3, expire, remind);
    assertOnly(
        Kind.WORK_PARKED,
        "3 timers of type 'show' are parked. For example, timer 'deadline' (Expire) of state machine 'hamlet' failed: no handler");
    assertThat(status().problems().get(0).text()).doesNotContain("Show.java");
    assertThat(status().withoutApplicationData().toString())
        .doesNotMatch("(?s).*(hamlet|deadline|no handler).*");

    reportParkedTimers("show", 1);
    assertOnly(Kind.WORK_PARKED, "1 timer of type 'show' is parked.");
  }

  @Test
  void a_failing_scheduled_job_does_not_hide_an_overdue_job() {
    String jobs = "tidemark.jobs";
    startMachineType(jobs);
    var failing = new ParkedWorkEntry("export", "run", "FailedRun", 4, "export failed");
    var overdue = new ParkedWorkEntry("invoices", "overdue", "OverdueRun", 1, "invoices hangs");

    reportParkedTimers(jobs, 2, failing);
    assertOnly(Kind.WORK_PARKED, "2 scheduled jobs are failing. For example: export failed");
    reportParkedTimers(jobs, 1, overdue);
    assertOnly(Kind.JOB_OVERDUE, "1 scheduled job is overdue. Reason: invoices hangs");

    reportParkedTimers(jobs, 3, failing, overdue);
    assertThat(status().problems())
        .extracting(problem -> problem.kind() + ": " + problem.text())
        .contains(
            "WORK_PARKED: At least 1 scheduled job is failing. For example: export failed",
            "JOB_OVERDUE: At least 1 scheduled job is overdue. For example: invoices hangs");
  }

  @Test
  void a_drained_node_is_a_warning_while_it_runs_and_not_after_it_has_stopped() {
    UUID uuid = new UUID(0, 4);
    register(4, uuid, /* rack= */ "");
    apply(new MetadataRecord.BrokerUnfenced(4, image.brokers().get(4).epoch()));
    apply(new MetadataRecord.NodeChanged(4, NodeState.ACTIVE.with(NodeState.Mode.DRAINING)));
    reportNode(4, HEALTHY_DISK, CAUGHT_UP);
    assertOnly(Kind.DRAINED_NODE_RUNS, "Node 4 is drained, but still runs");

    peers.put(4, NodeObservation.withoutReport(Contact.EXITED));
    assertTrue(status().healthy(), status().problems()::toString);
  }

  @Test
  void a_voter_whose_directory_id_has_changed_is_reported_as_lost() {
    voters.set(2, new Voter(3, new UUID(9, 9), "n3:1"));
    assertOnly(Kind.VOTER_LOST, "voter 3");
    assertFalse(status().nodes().get(2).voter());
  }

  @Test
  void a_node_without_an_active_controller_reports_that_its_status_may_be_out_of_date() {
    controller = -1;
    assertOnly(Kind.NO_CONTROLLER, "out of date");
  }

  @Test
  void clock_skew_can_be_attributed_to_the_local_node() {
    BrokerStatus broker = peers.get(1).report().broker();
    ClockSkew skew = new ClockSkew(300_000, false);
    peers.put(
        1,
        NodeObservation.of(
            new NodeReport(
                600_000,
                broker,
                HEALTHY_DISK,
                List.of(),
                List.of(),
                List.of(),
                skew,
                List.of(),
                loaded,
                false,
                deadMembers,
                /* coordinatorPartitions= */ null,
                /* dashboard= */ null),
            0));
    assertOnly(Kind.CLOCK_SKEW, "node 1 is 5 min ahead");
  }

  @Test
  void identical_leader_and_isr_changes_are_merged_into_one_history_event_each() {
    MetadataImage before = image;
    ledBy(2, /* isr= */ List.of(2, 3));
    ClusterHistory history = new ClusterHistory();
    for (int ms = 0; ms < 1_000; ms++) {
      for (ClusterHistory.Change change :
          ClusterHistory.changesIn(new MetadataChange(before, image, Set.of(ORDERS)))) {
        history.add(change, ms);
      }
    }
    assertEquals(
        List.of(
            "Node 2 became the leader of 1,000 partitions",
            "Node 1 left the in-sync replicas of 1,000 partitions"),
        history.events(view(), List.of()).stream().map(ClusterHistoryEvent::text).toList());
  }

  @Test
  void a_node_that_has_just_registered_is_reported_as_fenced_and_not_as_unreachable() {
    register(3, /* incarnation= */ new UUID(7, 7), /* rack= */ "");
    peers.put(3, NodeObservation.withoutReport(Contact.PENDING));
    assertOnly(Kind.NODE_FENCED, "not in service yet");
  }

  @Test
  void a_notice_of_another_node_becomes_an_event_with_a_timestamp_corrected_for_clock_skew() {
    var notices =
        List.of(
            new BrokerStatus.Notice(
                9_000, true, "Log a.seg on broker 3 is damaged. It is restored soon"));
    peers.put(
        3,
        NodeObservation.of(
            new NodeReport(
                0,
                brokerStatus(/* replicas= */ List.of(), notices),
                HEALTHY_DISK,
                List.of(),
                List.of(),
                List.of(),
                ClockSkew.NONE,
                List.copyOf(failures),
                loaded,
                hasOutdatedVoters,
                deadMembers,
                /* coordinatorPartitions= */ null,
                /* dashboard= */ null),
            4_000));
    assertEquals(
        List.of(new ClusterHistoryEvent(5_000, Severity.WARNING, "Log a.seg on node 3 is damaged")),
        status().events());
  }

  @Test
  void redaction_hides_application_data_regardless_of_punctuation_in_the_problem_text() {
    Problem problem = Kind.BACKGROUND_TASK_FAILED.of("Job 'a: b. c' fails.").withDetails("secret");

    assertEquals(
        "Job 'a: b. c' fails. The details need a login that may read state machines and entities.",
        problem.withoutApplicationData().text());
  }

  @Test
  void an_event_still_names_its_topic_after_the_topic_is_deleted() {
    MetadataImage before = image;
    ledBy(2, /* isr= */ List.of(1, 2, 3));
    ClusterHistory history = new ClusterHistory();
    ClusterHistory.changesIn(MetadataChange.between(before, image))
        .forEach(it -> history.add(it, 0));

    apply(new MetadataRecord.TopicDeleted(ORDERS.topicId()));

    assertThat(history.events(view(), List.of()))
        .extracting(ClusterHistoryEvent::text)
        .containsExactly("Node 2 became the leader of partition 0 of topic 'orders'");
  }

  @Test
  void many_later_isr_changes_do_not_hide_a_truncation_from_the_report_of_its_partition() {
    var truncation = new ReplicationDetails.Truncation(60_000, "Node 3 truncated offset 7");
    var details = new ReplicationDetails(List.of(), List.of(), List.of(truncation));
    var replica =
        new ReplicaMessage.Described(
            ORDERS,
            /* brokerId= */ 3,
            /* leader= */ false,
            /* leaderEpoch= */ 1,
            /* lastEpoch= */ 1,
            /* startOffset= */ 0,
            /* endOffset= */ 100,
            /* highWatermark= */ 100,
            /* truncatedRecords= */ 1,
            /* refusedBatches= */ 0,
            /* failure= */ null,
            /* bytes= */ 0,
            details);
    var change = new ClusterHistoryEvent(NOW_MS, Severity.WARNING, "Node 3 left the ISR");

    PartitionReport report =
        PartitionReport.of(
            view(), ORDERS, Map.of(3, replica), Collections.nCopies(50, change), NOW_MS);

    assertThat(report.events())
        .extracting(ClusterHistoryEvent::text)
        .endsWith(truncation.description())
        .hasSize(21);
  }

  private void register(int id, UUID incarnation, String rack) {
    apply(
        new MetadataRecord.BrokerRegistered(
            id,
            incarnation,
            /* directoryId= */ new UUID(0, id),
            "n" + id + ":1",
            /* livenessPort= */ 0,
            rack,
            /* maxMessageBytes= */ 1 << 20,
            /* kafkaAddress= */ "",
            /* clientPort= */ 0,
            /* version= */ "",
            /* minLevel= */ 0,
            /* maxLevel= */ 0));
  }

  private BrokerStatus brokerStatus(
      List<ReplicaStatus> replicas, List<BrokerStatus.Notice> notices) {
    return new BrokerStatus(
        /* controller= */ 1,
        voters,
        replicas,
        notices,
        /* truncatedRecords= */ 0,
        /* maxFollowerLagMs= */ 0);
  }

  private static ReplicaStatus replicaEndingAt(PartitionId partition, long endOffset) {
    return new ReplicaStatus(
        partition,
        /* startOffset= */ 0,
        endOffset,
        /* highWatermark= */ endOffset,
        /* bytes= */ 0,
        /* failure= */ null,
        /* damaged= */ false,
        CompactionStatus.NONE,
        /* aheadOfLeader= */ false,
        ArchiveStatus.NONE);
  }

  private static ReplicaStatus failedReplica(String failure, boolean damaged) {
    return new ReplicaStatus(
        ORDERS,
        /* startOffset= */ -1,
        /* endOffset= */ -1,
        /* highWatermark= */ -1,
        /* bytes= */ 0,
        failure,
        damaged,
        CompactionStatus.NONE,
        /* aheadOfLeader= */ false,
        ArchiveStatus.NONE);
  }

  private static ReplicaStatus caughtUpReplica(CompactionStatus compaction, ArchiveStatus archive) {
    return new ReplicaStatus(
        ORDERS,
        /* startOffset= */ 0,
        /* endOffset= */ 100,
        /* highWatermark= */ 100,
        /* bytes= */ 0,
        /* failure= */ null,
        /* damaged= */ false,
        compaction,
        /* aheadOfLeader= */ false,
        archive);
  }

  private static CompactionStatus compaction(String failure, long overdueMs, String overdueReason) {
    return new CompactionStatus(
        failure,
        overdueMs,
        overdueReason,
        /* passes= */ 0,
        /* freedBytes= */ 0,
        /* cleanedBytes= */ 0,
        /* logBytes= */ 0,
        /* deadBytes= */ 0);
  }

  private static BackupStatus lastBackup(int minutesAgo, String problem) {
    return new BackupStatus(
        /* sinceMs= */ 1,
        /* lastCompleteMs= */ NOW_MS - MINUTES.toMillis(minutesAgo),
        /* overdueMs= */ MINUTES.toMillis(15),
        /* holdMs= */ 0,
        problem);
  }
}
