package io.tidemark.management.internal.status.diagnosis;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.metadata.BackupStatus;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.management.internal.status.ClusterHealth;
import io.tidemark.management.internal.status.ClusterView;
import io.tidemark.management.internal.status.ClusterView.State;
import io.tidemark.management.internal.status.GroupLag;
import io.tidemark.management.internal.status.QuantityFormatter;
import io.tidemark.management.internal.status.diagnosis.Problem.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/**
 * Produces the list of problems and the one-line summary that the dashboard and {@code tidemark
 * status} show, so that operators need not interpret raw metrics.
 *
 * <p>It checks the controller quorum, partitions and backups, and adds the findings of the other
 * diagnosis classes. Likely causes, such as a failed disk, are sorted before their effects, such as
 * offline partitions.
 */
final class ClusterDiagnosis {

  private ClusterDiagnosis() {}

  /**
   * Runs all checks, and returns the cluster's problems with likely causes before their effects.
   */
  static List<Problem> findProblems(ClusterView view, ClusterHealth counts, List<GroupLag> groups) {
    List<Problem> problems = new ArrayList<>();
    view.image()
        .brokers()
        .values()
        .forEach(it -> problems.addAll(NodeDiagnosis.findProblems(view, it)));
    checkQuorum(view, problems);
    checkAkkaMembers(view, problems);
    problems.addAll(ReassignmentDiagnosis.findProblems(view));
    problems.addAll(RedundancyDiagnosis.findProblems(view));
    problems.addAll(MachineDiagnosis.findProblems(view));
    problems.addAll(ParkedWorkDiagnosis.findProblems(view));
    checkBackups(view, problems);
    // Without a controller, the metadata lacks the most recent failures.
    String bound = view.isStale() ? "at least " : "";
    if (counts.offline() > 0) {
      checkLostPartitions(view.image(), problems);
      problems.add(
          Kind.PARTITIONS_OFFLINE.of(
              "Reads and writes fail in %s without a leader.",
              bound + QuantityFormatter.count(counts.offline(), "partition")));
    }
    if (counts.underMinIsr() > counts.offline()) {
      problems.add(
          Kind.UNDER_MIN_ISR.of(
              "Writes with acks = all fail in %s with too few replicas in sync.",
              bound
                  + QuantityFormatter.count(counts.underMinIsr() - counts.offline(), "partition")));
    }
    problems.addAll(GroupDiagnosis.findProblems(view, groups));
    problems.sort(Comparator.comparing(Problem::kind));
    return problems;
  }

  /** Asks all nodes, because a node that Akka has not admitted knows no members. */
  private static void checkAkkaMembers(ClusterView view, List<Problem> problems) {
    view.reports()
        .flatMap(report -> report.deadMembers().stream())
        .distinct()
        .sorted()
        .forEach(
            address ->
                problems.add(
                    Kind.DEAD_MEMBER_LISTED.of(
                        "Akka still lists the dead member %s. Until it is downed, its singletons and shards do not move, and restarted nodes stay outside the Akka cluster.",
                        address)));
  }

  /** Adds problems for overdue or failing backups, and for a restore that has not been finished. */
  private static void checkBackups(ClusterView view, List<Problem> problems) {
    BackupStatus status = view.image().backups().status();
    RestoreState restore = view.image().backups().restore();
    if (status.overdue(view.wallClockMs())) {
      problems.add(
          Kind.BACKUP_OVERDUE.of(
              "No backup has completed for %s%s.",
              QuantityFormatter.duration(status.ageMs(view.wallClockMs())),
              status.problem().isEmpty() ? "" : ": " + status.problem()));
    } else if (!status.problem().isEmpty()) {
      problems.add(Kind.BACKUP_FAILED.of("Backups have a problem: %s.", status.problem()));
    } else if (status.enabled() && status.lastCompleteMs() == 0 && !restore.running()) {
      problems.add(Kind.BACKUP_OVERDUE.of("The first backup is not complete yet."));
    }
    if (restore.cancelled()) {
      problems.add(
          Kind.RESTORE_CANCELLED.of(
              "The restore was cancelled, so the cluster serves no requests."));
    } else if (restore.running()) {
      problems.add(
          Kind.RESTORING.of(
              "The backup of %s is being restored. Its topics have no leaders yet.",
              restore.backup().time()));
    } else if (view.image().backups().isClosedForRestore()) {
      problems.add(
          Kind.RESTORE_PENDING.of(
              "The cluster serves no requests until tidemark.restore.from has filled it."));
    } else if (view.image().backups().pausesSideEffects()) {
      problems.add(
          Kind.RESTORE_UNFINISHED.of(
              "Consumers, timers, jobs%s are paused until you confirm this restored or forked cluster.",
              view.image().backups().restoredTopics().isEmpty()
                  ? " and elections"
                  : ", elections, retention and compaction"));
    } else if (!view.image().backups().restoredTopics().isEmpty()) {
      problems.add(
          Kind.RESTORE_UNFINISHED.of(
              "Retention and compaction wait in %s, because a restore is not finished.",
              QuantityFormatter.count(view.image().backups().restoredTopics().size(), "topic")));
    }
  }

  /** Adds a problem if there are partitions whose committed records no replica is known to have. */
  private static void checkLostPartitions(MetadataImage image, List<Problem> problems) {
    List<String> lost =
        image.partitions().keySet().stream().filter(image::isLost).map(image::nameOf).toList();
    if (!lost.isEmpty()) {
      problems.add(
          Kind.PARTITIONS_LOST.of(
              "No replica is known to have the records of %s, such as %s.",
              QuantityFormatter.count(lost.size(), "partition"), Collections.min(lost)));
    }
  }

  /**
   * Adds problems for a missing active controller, and for voters that are not registered or cannot
   * vote.
   */
  private static void checkQuorum(ClusterView view, List<Problem> problems) {
    if (view.isStale()) {
      problems.add(
          Kind.NO_CONTROLLER.of(
              "Node %s knows no controller. Leaders cannot move, and this view may be out of date.",
              view.self()));
    } else if (!view.image().brokers().containsKey(view.self())) {
      problems.add(Kind.NODE_FENCED.of("Node %s is not registered.", view.self()));
      return;
    }
    for (Voter voter : view.voters()) {
      RegisteredBroker broker = view.image().brokers().get(voter.id());
      if (broker == null) {
        problems.add(
            Kind.NODE_DOWN.of("Voter %s (%s) is not registered.", voter.id(), voter.address()));
      } else if (!broker.directoryId().equals(voter.directoryId())) {
        problems.add(
            Kind.VOTER_LOST.of(
                "The controller quorum has lost voter %s of its %s voters. That node has a new directory, so it cannot vote yet.",
                voter.id(), view.voters().size()));
      }
    }
    view.image()
        .nodes()
        .states()
        .forEach(
            (id, node) -> {
              if (node.takesVoteOf() == id
                  && view.voters().stream().noneMatch(it -> it.id() == id)) {
                problems.add(
                    Kind.VOTER_LOST.of(
                        "Node %s is meant to be a voter, but does not vote yet.", id));
              }
            });
  }

  /**
   * Returns the status's headline, such as "Node 2 is down. 3 of 12 partitions are
   * under-replicated".
   *
   * @param problemCount the number of problems that are more severe than INFO
   */
  static String summarize(ClusterView view, ClusterHealth counts, long problemCount) {
    List<String> sentences = new ArrayList<>();
    addNodeSentence(view.nodesInState(State.DOWN), "down", sentences);
    addNodeSentence(view.nodesInState(State.UNREACHABLE), "unreachable", sentences);
    if (view.isStale()) {
      sentences.add("Node %s knows no controller".formatted(view.self()));
    } else if (counts.offline() > 0) {
      sentences.add(formatPartitionShare(counts.offline(), counts, "has", "have") + " no leader");
    } else if (counts.underMinIsr() > 0) {
      sentences.add(
          formatPartitionShare(counts.underMinIsr(), counts, "rejects", "reject") + " writes");
    } else if (counts.underReplicated() > 0) {
      sentences.add(
          formatPartitionShare(counts.underReplicated(), counts, "is", "are")
              + " under-replicated");
    } else if (sentences.isEmpty()) {
      String problemClause =
          problemCount == 1
              ? ", but there is a problem"
              : ", but there are " + problemCount + " problems";
      sentences.add(describeAllInSync(counts) + (problemCount == 0 ? "" : problemClause));
    }
    return String.join(". ", sentences);
  }

  /** Adds a sentence such as "Nodes 2 and 3 are down", unless there are no such nodes. */
  private static void addNodeSentence(List<Integer> ids, String state, List<String> sentences) {
    if (!ids.isEmpty()) {
      sentences.add(
          QuantityFormatter.capitalize(QuantityFormatter.nodes(ids))
              + (ids.size() == 1 ? " is " : " are ")
              + state);
    }
  }

  /** Formats the start of a sentence, such as "3 of 12 partitions have". */
  private static String formatPartitionShare(
      long affected, ClusterHealth counts, String singularVerb, String pluralVerb) {
    return String.format(
        Locale.ROOT,
        "%,d of %s %s",
        affected,
        QuantityFormatter.count(counts.partitions(), "partition"),
        affected == 1 ? singularVerb : pluralVerb);
  }

  /** Returns the headline for a cluster in which all partitions are in sync. */
  private static String describeAllInSync(ClusterHealth counts) {
    String nodes = QuantityFormatter.count(counts.brokers() - counts.fenced(), "node");
    if (counts.partitions() == 0) {
      return "The cluster runs on " + nodes + " and has no topics yet";
    }
    if (counts.partitions() == 1) {
      return "The only partition is in sync on " + nodes;
    }
    return "All "
        + QuantityFormatter.count(counts.partitions(), "partition")
        + " are in sync on "
        + nodes;
  }
}
