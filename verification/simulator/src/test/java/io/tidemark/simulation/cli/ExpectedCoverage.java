package io.tidemark.simulation.cli;

import io.tidemark.simulation.AccountChecker;
import io.tidemark.simulation.ArchiveChecker;
import io.tidemark.simulation.BackupChecker;
import io.tidemark.simulation.NodeLifecycleFaults;
import io.tidemark.simulation.PermanentFault;
import io.tidemark.simulation.RecreatedTopicWorkload;
import io.tidemark.simulation.RepeatedChangesWorkload;
import io.tidemark.simulation.RollingUpgradeWorkload;
import io.tidemark.simulation.SecondCluster;
import io.tidemark.simulation.plan.PlannedFault;
import io.tidemark.simulation.plan.SimulationProfile;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Lists, for each simulator profile, the events that a run of many seeds should reach, such as an
 * unclean election or a particular error code. Their counters are printed even when they are zero,
 * which reveals that the simulator has stopped exercising a case.
 */
final class ExpectedCoverage {
  private static final String[] BRANCHES = {
    "broker-fenced broker-left broker-unfenced registered-unclean registered-without-log",
    "client-CORRUPT_MESSAGE client-OUT_OF_ORDER_SEQUENCE_NUMBER client-REQUEST_TIMED_OUT",
    "client-UNKNOWN_TOPIC_OR_PARTITION reader-out-of-range",
    "controller-activated controller-NONE controller-NOT_CONTROLLER",
    "controller-BROKER_ID_NOT_REGISTERED controller-DUPLICATE_BROKER_REGISTRATION",
    "controller-FENCED_LEADER_EPOCH controller-INELIGIBLE_REPLICA controller-INVALID_CONFIG",
    "controller-INVALID_REPLICATION_FACTOR controller-INVALID_REPLICA_ASSIGNMENT",
    "controller-INVALID_REQUEST controller-INVALID_TOPIC_EXCEPTION controller-INVALID_UPDATE_VERSION",
    "controller-LEADER_NOT_AVAILABLE controller-NO_REASSIGNMENT_IN_PROGRESS",
    "controller-REQUEST_TIMED_OUT controller-STALE_BROKER_EPOCH",
    "controller-TOPIC_ALREADY_EXISTS controller-UNKNOWN_TOPIC_ID",
    "crashed-after-ack crashed-after-commit crashed-after-vote proposal-late hanging-move-abandoned",
    "crashed-during-large-change fencing-unfinished transaction-unfinished",
    "delete-records-FENCED_LEADER_EPOCH delete-records-NONE",
    "delete-records-NOT_LEADER_OR_FOLLOWER delete-records-OFFSET_OUT_OF_RANGE",
    "delete-records-UNKNOWN_LEADER_EPOCH delete-records-UNKNOWN_TOPIC_ID",
    "election-from-elr election-from-isr election-offline election-unclean",
    "confirmed-records-lost confirmed-metadata-lost election-after-lost-writes",
    "election-after-unflushed-outage",
    "epoch-end-FENCED_LEADER_EPOCH epoch-end-NONE epoch-end-NOT_LEADER_OR_FOLLOWER",
    "epoch-end-UNKNOWN_LEADER_EPOCH epoch-end-UNKNOWN_TOPIC_ID",
    "confirm-epoch-NONE wake-follower-NONE fetch-producers-NONE",
    "fetch-FENCED_LEADER_EPOCH fetch-NONE fetch-NOT_LEADER_OR_FOLLOWER fetch-diverging",
    "fetch-OFFSET_OUT_OF_RANGE fetch-UNKNOWN_LEADER_EPOCH fetch-UNKNOWN_TOPIC_ID",
    "fetch-ahead-of-disk fetch-of-leader-end-only push-of-records push-of-high-watermark",
    "isr-expanded isr-shrunk replica-removed replica-restarted recovery-failed",
    "damaged-log-replaced batch-mended metadata-read-without-disk snapshot-read-without-disk",
    "list-offsets-FENCED_LEADER_EPOCH list-offsets-NONE list-offsets-NOT_LEADER_OR_FOLLOWER",
    "list-offsets-OFFSET_NOT_AVAILABLE list-offsets-UNKNOWN_LEADER_EPOCH",
    "list-offsets-UNKNOWN_TOPIC_ID",
    "message-cut message-damaged message-dropped message-duplicated message-echoed",
    "message-late message-misdirected torn-tail unflushed-tail-lost write-failed",
    "pre-vote-granted pre-vote-refused vote-FENCED_LEADER_EPOCH vote-INCONSISTENT_VOTER_SET",
    "vote-granted vote-refused",
    "produce-CORRUPT_MESSAGE produce-INVALID_PRODUCER_EPOCH produce-INVALID_REQUEST",
    "produce-LEADER_NOT_AVAILABLE produce-NONE produce-NOT_ENOUGH_REPLICAS",
    "produce-NOT_LEADER_OR_FOLLOWER produce-OUT_OF_ORDER_SEQUENCE_NUMBER produce-MESSAGE_TOO_LARGE",
    "produce-REQUEST_TIMED_OUT produce-UNKNOWN_TOPIC_ID",
    "quorum-leadership-lost quorum-led quorum-pre-vote quorum-resigned quorum-truncation",
    "quorum-snapshot-loaded controller-removed-itself voter-change-NONE",
    "voter-change-INVALID_REQUEST voter-change-REQUEST_TIMED_OUT",
    "quorum-vote truncation-at-divergence truncation-of-epochs-only truncation-restart"
  };

  private static final String COMPACTION =
      "sweep-finished tombstones-removed copy-begun copy-begun-again half-copy-dropped"
          + " cleaned-log-dropped pass-truncated compact-NONE fault-leader-fails-during-copy"
          + " fault-cleaned-log-diverges";

  private static final String MACHINES =
      "sweep-finished tombstones-removed copy-begun standby-reloaded machine-evicted"
          + " machine-COMMAND-replied machine-COMMAND-HANDLER_FAILED machine-READ-replied"
          + " machine-READ_LOCAL-replied machine-WATCH-replied"
          + " fault-wrong-clock key-used-again timer-parked machine-COMMAND-IDEMPOTENCY_KEY_REUSED"
          + " machine-COMMAND-unknown-SESSION_EXPIRED machine-COMMAND-unknown-REQUEST_TIMED_OUT";

  private static final String JOURNAL =
      "sweep-finished tombstones-removed copy-begun standby-reloaded checkpoint-read checkpoint-compared journal-write"
          + " journal-write-OUT_OF_ORDER_SEQUENCE_NUMBER journal-write-REQUEST_TIMED_OUT"
          + " journal-recover journal-delete journal-save journal-load journal-drop journal-purge"
          + " journal-state-put journal-state-get journal-state-delete";

  private static final List<String> MIXED =
      List.of(
          "lease-ended",
          "level-raised",
          "outputs-compared",
          "quorum-recovered",
          "fault-die-for-good",
          "fault-wrong-clock",
          "machines-restored",
          "journal-restored",
          "accounts-after-possible-loss",
          "machines-after-possible-loss",
          "journal-after-possible-loss");

  private ExpectedCoverage() {}

  static List<String> of(SimulationProfile profile) {
    return switch (profile) {
      case MIXED -> Stream.concat(MIXED.stream(), PermanentFault.COVERAGE.stream()).toList();
      case ENDLESS -> PermanentFault.COVERAGE;
      case AIMED -> List.of("deposed-during-proposal", "proposal-late");
      case HOSTILE -> hostile();
      case REASSIGNMENTS ->
          List.of("hanging-move-abandoned", "fault-shrink-to-dead-replica", "replica-removed");
      case RECREATED_TOPICS -> RecreatedTopicWorkload.COVERAGE;
      case REPEATED_CHANGES -> RepeatedChangesWorkload.COVERAGE;
      case JOURNAL -> List.of(JOURNAL.split(" "));
      case RELEASES -> List.of("release-deployed", "release-rolled-back", "machine-unreadable");
      case MACHINES -> List.of(MACHINES.split(" "));
      case LISTS -> List.of(AccountChecker.COVERAGE.split(" "));
      case LIST_BACKUPS -> List.of("timers-restored");
      case SECOND_CLUSTER -> SecondCluster.COVERAGE;
      case UPGRADES -> RollingUpgradeWorkload.COVERAGE;
      case OPERATIONS -> NodeLifecycleFaults.COVERAGE;
      case BACKUP -> BackupChecker.COVERAGE;
      case ARCHIVE, ARCHIVED_TRANSACTIONS -> List.of(ArchiveChecker.COVERAGE.split(" "));
      case COMPACTION, COMPACTED_TRANSACTIONS -> List.of(COMPACTION.split(" "));
      default -> List.of();
    };
  }

  private static List<String> hostile() {
    List<String> names = new ArrayList<>();

    for (PlannedFault.Kind kind : PlannedFault.Kind.values()) {
      if (!kind.needsCompaction()
          && !kind.needsHealing()
          && kind != PlannedFault.Kind.WRONG_CLOCK
          && kind != PlannedFault.Kind.DEPOSE_PROPOSING_LEADER) {
        names.add(kind.counter());
      }
    }
    for (String line : BRANCHES) {
      names.addAll(List.of(line.split(" ")));
    }
    return names;
  }
}
