package io.tidemark.internal.controller.partition;

import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.ControllerEffect.Inform;
import io.tidemark.internal.controller.decision.ControllerEffect.Warn;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.PartitionLeaderElection;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Elects leaders on the active controller for partitions that have no live in-sync replica, for
 * example after all nodes have crashed (KIP-966).
 *
 * <p>The metadata says which replicas had all committed records, but a disk may have lost its last
 * writes without its node noticing. If that replica became the leader, the others would truncate
 * their intact copies. This class therefore asks the live replicas where their logs end, and elects
 * the furthest ({@link LogComparison}). It decides as soon as all replicas have responded, and
 * waits a bounded time for one that is down. The responses are kept only in memory, so a new
 * controller asks again.
 *
 * <p>Invariant: an election is clean only if a complete replica, that is, a member of the ISR or of
 * the eligible leader replicas (ELR), has responded. No election is unclean while such a replica is
 * live.
 */
public final class LogComparisonElections {
  /**
   * The maximum number of partitions whose replicas are asked for their log ends in one tick.
   * Requests for thousands of partitions would overflow the transport's queues.
   */
  static final int MAX_POLLS_PER_TICK = 250;

  /**
   * How long a clean election waits for a second complete replica, in case the first one's disk has
   * lost records.
   */
  static final long EXTENDED_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * How many session timeouts an election waits for missing replicas after a forced quorum
   * recovery, so that their nodes have time to start.
   */
  static final int RECOVERY_WAIT_TIMEOUTS = 15;

  /** The reason why a partition may elect a leader. Only the first gives a clean election. */
  private enum Reason {
    COMPLETE_REPLICA_IS_LIVE,
    /** The topic allows unclean elections, or an operator has requested one. */
    LOSS_IS_ACCEPTED,
    /** The complete replicas have kept their directories, but may have lost unflushed writes. */
    ALL_REPLICAS_HAVE_RETURNED,
    /** An operator has rebuilt the quorum from one node, so the ISR and ELR are unknown. */
    QUORUM_WAS_RECOVERED
  }

  private final long sessionTimeoutNanos;
  private final Set<PartitionId> leaderless = new LinkedHashSet<>();

  /**
   * The leaderless partitions that may have a candidate. The others are skipped until the metadata
   * changes.
   */
  private final Set<PartitionId> undecided = new LinkedHashSet<>();

  /** The metadata from which {@link #undecided} was computed. */
  private MetadataImage lastExaminedImage;

  private final Map<PartitionId, LogEndPoll> polls = new LinkedHashMap<>();

  /**
   * The partitions for which an operator has requested an unclean election. A request expires when
   * the wait for the replicas times out.
   */
  private final Set<PartitionId> uncleanElectionRequests = new HashSet<>();

  public LogComparisonElections(MetadataImage image, long sessionTimeoutNanos) {
    this.sessionTimeoutNanos = sessionTimeoutNanos;
    this.lastExaminedImage = image;
    image.partitions().forEach(this::track);
  }

  /** Updates the set of leaderless partitions from a record that the controller has appended. */
  public void handleRecord(MetadataRecord record) {
    if (record instanceof PartitionChanged changed) {
      track(changed.partition(), changed.state());
    } else if (record instanceof MetadataRecord.TopicDeleted deleted) {
      for (Set<PartitionId> partitions :
          List.of(leaderless, undecided, polls.keySet(), uncleanElectionRequests)) {
        partitions.removeIf(partition -> partition.topicId().equals(deleted.topicId()));
      }
    }
  }

  private void track(PartitionId partition, PartitionState state) {
    if (state.leader() == PartitionState.NO_LEADER) {
      leaderless.add(partition);
      undecided.add(partition);
    } else {
      leaderless.remove(partition);
      stopPolling(partition);
    }
  }

  private void stopPolling(PartitionId partition) {
    undecided.remove(partition);
    polls.remove(partition);
    uncleanElectionRequests.remove(partition);
  }

  /** Allows an unclean election of this leaderless partition, whatever its topic's settings are. */
  void requestUncleanElection(PartitionId partition) {
    uncleanElectionRequests.add(partition);
    undecided.add(partition);
  }

  /**
   * Stores a replica's report of where its log ends, if an election for its partition is in
   * progress.
   */
  public void handleLogEnd(ReplicaLogEnd report, MetadataImage image, long nowNanos) {
    LogEndPoll poll = polls.get(report.partition());
    if (poll != null) {
      poll.addReport(report, image, nowNanos);
    }
  }

  /** Elects the leaders that can be elected now, and asks for the log ends that are missing. */
  public void advance(MetadataBatchBuilder changes, long nowNanos, List<ControllerEffect> effects) {
    if (mayHaveNewCandidates(changes.image())) {
      undecided.addAll(leaderless);
    }
    lastExaminedImage = changes.image();
    for (PartitionId partition : List.copyOf(undecided)) {
      if (changes.isFull()) {
        // The next tick continues with the other partitions.
        break;
      }
      tryToElect(partition, changes, nowNanos, effects);
    }
    // The most overdue polls go first, so that unresponsive replicas cannot hold up the others.
    polls.values().stream()
        .filter(poll -> poll.nextRequestNanos() <= nowNanos)
        .sorted(Comparator.comparingLong(LogEndPoll::nextRequestNanos))
        .limit(MAX_POLLS_PER_TICK)
        .forEach(poll -> poll.sendRequests(changes.image(), nowNanos, effects));
  }

  @SuppressWarnings("ReferenceEquality") // Images share the maps that have not changed.
  private boolean mayHaveNewCandidates(MetadataImage image) {
    return lastExaminedImage.brokers() != image.brokers()
        || lastExaminedImage.topicsById() != image.topicsById()
        || lastExaminedImage.backups().restoredTopics() != image.backups().restoredTopics()
        || lastExaminedImage.nodes().survivor() != image.nodes().survivor();
  }

  /**
   * Elects a leader for the partition, if an election is allowed and all replicas have reported
   * their logs or the wait for them has timed out.
   */
  private void tryToElect(
      PartitionId partition,
      MetadataBatchBuilder changes,
      long nowNanos,
      List<ControllerEffect> effects) {
    MetadataImage image = changes.image();
    PartitionState state = image.requirePartition(partition);
    PartitionLeaderElection election = changes.electionOf(partition);
    Optional<Reason> found = reasonToElect(partition, state, election);
    if (found.isEmpty()) {
      stopPolling(partition);
      return;
    }
    Reason reason = found.get();
    LogEndPoll poll = polls.computeIfAbsent(partition, id -> new LogEndPoll(id, nowNanos));
    LogComparison logs = poll.compare(election.liveReplicas(state), image);
    boolean allResponded = logs.missingReplicas().isEmpty();
    if (!allResponded && poll.waitedNanos(nowNanos) < maxWaitNanos(reason, logs)) {
      return;
    }
    if (reason == Reason.COMPLETE_REPLICA_IS_LIVE
        && mustHearRunningReplica(partition, logs, changes)) {
      if (poll.claimWarning()) {
        String message =
            "%s stays offline, because the running nodes %s have not reported their logs, which may be the only intact ones. Check those nodes' disks and log output. If you stop them, the election goes on without them, and may lose records";
        effects.add(
            new Warn(
                message.formatted(
                    image.nameOf(partition), silentCompleteReplicas(partition, logs, changes))));
      }
      return;
    }
    uncleanElectionRequests.remove(partition);

    if (reason == Reason.COMPLETE_REPLICA_IS_LIVE
        && allResponded
        && logs.furthestComplete(election::mayLead).isEmpty()) {
      // Polling resumes when a node restarts, perhaps with the services.
      stopPolling(partition);
      String message =
          "%s stays offline, because only nodes without the dependency tidemark-services have all its records. Add it to them. %s";
      effects.add(new Warn(message.formatted(image.nameOf(partition), logs.describe())));
    } else if (reason == Reason.COMPLETE_REPLICA_IS_LIVE) {
      electCleanly(partition, logs, changes, effects);
    } else if (reason != Reason.QUORUM_WAS_RECOVERED
        || hasLogFromBeforeRecovery(logs, image)
        || (allResponded && election.allowsUncleanElection())) {
      electUncleanly(partition, reason, logs, changes, effects);
    } else if (allResponded) {
      // Polling resumes when a node restarts, perhaps with its old disk.
      stopPolling(partition);
      String message =
          "%s stays offline, because all its replicas are empty after the forced recovery; see 'tidemark status'";
      effects.add(new Warn(message.formatted(image.nameOf(partition))));
    }
  }

  /**
   * Returns why the partition may elect a leader now, or empty if it has one or must stay offline.
   */
  private Optional<Reason> reasonToElect(
      PartitionId partition, PartitionState state, PartitionLeaderElection election) {
    List<Integer> live = election.liveReplicas(state);
    if (state.leader() != PartitionState.NO_LEADER || live.stream().noneMatch(election::mayLead)) {
      return Optional.empty();
    }
    if (live.stream().anyMatch(state::hasAllCommittedRecords)) {
      return Optional.of(Reason.COMPLETE_REPLICA_IS_LIVE);
    }
    if (uncleanElectionRequests.contains(partition)) {
      return Optional.of(Reason.LOSS_IS_ACCEPTED);
    }
    if (PartitionLeaderElection.awaitsRecovery(state)) {
      return Optional.of(Reason.QUORUM_WAS_RECOVERED);
    }
    if (election.allowsUncleanElection()) {
      return Optional.of(Reason.LOSS_IS_ACCEPTED);
    }
    if (!state.lastKnownElr().isEmpty() && live.containsAll(state.replicas())) {
      return Optional.of(Reason.ALL_REPLICAS_HAVE_RETURNED);
    }
    return Optional.empty();
  }

  /**
   * Returns whether a clean election must wait, without a time limit, for a complete replica that
   * is live but silent. That replica would follow the winner at once, and truncate what may be the
   * only intact log. A topic with a min ISR of 1 has chosen availability instead.
   */
  private static boolean mustHearRunningReplica(
      PartitionId partition, LogComparison logs, MetadataBatchBuilder changes) {
    return !logs.hasTwoCompleteLogs()
        && OfflineReplicas.minIsr(changes.image(), partition) > 1
        && !silentCompleteReplicas(partition, logs, changes).isEmpty();
  }

  private static List<Integer> silentCompleteReplicas(
      PartitionId partition, LogComparison logs, MetadataBatchBuilder changes) {
    return changes.electionOf(partition).liveReplicas(logs.state()).stream()
        .filter(id -> logs.state().hasAllCommittedRecords(id) && !logs.hasReported(id))
        .toList();
  }

  /** Returns how long the election waits for the next replica before it decides without it. */
  private long maxWaitNanos(Reason reason, LogComparison logs) {
    return switch (reason) {
      case COMPLETE_REPLICA_IS_LIVE ->
          logs.hasTwoCompleteLogs()
              ? sessionTimeoutNanos
              : Math.max(sessionTimeoutNanos, EXTENDED_WAIT_NANOS);
      case LOSS_IS_ACCEPTED -> sessionTimeoutNanos;
      case QUORUM_WAS_RECOVERED -> sessionTimeoutNanos * RECOVERY_WAIT_TIMEOUTS;
      // Any replica may be the only one that has flushed a record, and nobody has accepted its
      // loss.
      case ALL_REPLICAS_HAVE_RETURNED -> Long.MAX_VALUE;
    };
  }

  /**
   * Returns whether some replica has reported a log from before the forced quorum recovery. An
   * empty log is trusted only on the recovery's surviving node, if that had kept up. On any other
   * node, the disk may have been replaced.
   */
  private static boolean hasLogFromBeforeRecovery(LogComparison logs, MetadataImage image) {
    boolean survivorHasKeptUp = !logs.state().recovering();
    return (survivorHasKeptUp && logs.hasReported(image.nodes().survivor()))
        || logs.logs().stream().anyMatch(log -> !log.epochs().isEmpty() || log.endOffset() > 0);
  }

  private static void electCleanly(
      PartitionId partition,
      LogComparison logs,
      MetadataBatchBuilder changes,
      List<ControllerEffect> effects) {
    PartitionLeaderElection election = changes.electionOf(partition);
    Optional<Integer> winner =
        logs.furthestComplete(election::mayLead).map(ReplicaLogEnd::brokerId);
    if (winner.isEmpty()) {
      return;
    }
    PartitionState elected = election.electCleanly(logs.state(), winner.get()).orElseThrow();
    // The ELR is empty if the winner can commit by itself, which makes the election final.
    boolean isProvisional = logs.missingReplicas().stream().anyMatch(elected.elr()::contains);
    changes.add(new PartitionChanged(partition, isProvisional ? elected.asProvisional() : elected));
    // After most outages, all logs are equal. A line for each partition would hide those that
    // differ.
    if (!logs.haveSameEnd()) {
      String message =
          "%s had no in-sync replica, and broker %s leads it after a comparison of the logs. %s";
      effects.add(
          new Inform(
              message.formatted(changes.image().nameOf(partition), winner.get(), logs.describe())));
    }
  }

  private static void electUncleanly(
      PartitionId partition,
      Reason reason,
      LogComparison logs,
      MetadataBatchBuilder changes,
      List<ControllerEffect> effects) {
    PartitionLeaderElection election = changes.electionOf(partition);
    Optional<Integer> winner =
        logs.furthest().map(ReplicaLogEnd::brokerId).filter(election::mayLead);
    if (winner.isEmpty()) {
      return;
    }
    PartitionState elected = election.electUncleanly(logs.state(), winner.get());
    changes.add(new PartitionChanged(partition, elected));
    String loss =
        reason == Reason.ALL_REPLICAS_HAVE_RETURNED
            ? "recent records may be lost, because all in-sync replicas went down with writes that may not have been flushed"
            : "acknowledged records may be lost";
    String message = "unclean election of %s: broker %s leads in epoch %s; %s. %s";
    String name = changes.image().nameOf(partition);
    effects.add(
        new Warn(
            message.formatted(
                name, elected.leader(), elected.leaderEpoch(), loss, logs.describe())));
  }
}
