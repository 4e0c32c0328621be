package io.tidemark.internal.controller.partition;

import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.ControllerEffect.AskLogEnd;
import io.tidemark.internal.controller.decision.ControllerEffect.Warn;
import io.tidemark.internal.controller.decision.ControllerInput.LogEndReported;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.PartitionLeaderElection;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Runs unclean leader elections on the active controller, for partitions in which no live replica
 * is known to have all committed records. Such an election runs if the topic's settings allow it,
 * if an operator requests it, or after an operator has rebuilt the controller quorum from one
 * surviving node. To lose as little as possible, this class elects the replica whose last record
 * has the highest leader epoch, and among those the replica with the highest end offset (KIP-966).
 *
 * <p>It asks the live replicas where their logs end, and decides when all replicas have answered.
 * If some do not answer, it chooses among the others after the timeout for brokers' heartbeats, or
 * after 15 times as long if the quorum was rebuilt. The answers are only kept in memory, so a new
 * controller asks again.
 */
public final class UncleanElections {
  static final long ASK_AGAIN_NANOS = 200_000_000;

  /** Maximum number of elections at the same time; others wait. */
  static final int MAX_AT_ONCE = 500;

  /**
   * The factor by which the timeout grows after a forced quorum recovery, to give the other nodes
   * time to start.
   */
  static final int RECOVERY_TIMEOUTS = 15;

  private static final String LOST =
      "%s stays offline, because all its replicas are empty after the forced recovery; see 'tidemark status'";

  private final long timeoutNanos;
  private final Set<PartitionId> leaderless = new LinkedHashSet<>();

  /**
   * The leaderless partitions that may have a candidate. The others are skipped until the metadata
   * changes.
   */
  private final Set<PartitionId> undecided = new LinkedHashSet<>();

  /** The metadata from which {@link #undecided} was computed; null to compute it again. */
  private MetadataImage seen;

  private final Map<PartitionId, Poll> polls = new HashMap<>();

  /**
   * The partitions for which an operator has requested an unclean election. A request expires when
   * the wait for the replicas' log ends times out.
   */
  private final Set<PartitionId> requested = new HashSet<>();

  private static final class Poll {
    private final long decideAt;

    /**
     * The partition's leader epoch when the poll began. Answers from earlier epochs are ignored,
     * because the logs may have changed since.
     */
    private final int leaderEpoch;

    private long askAt;
    private final Map<Integer, LogEnd> ends = new TreeMap<>();

    private Poll(long decideAt, int leaderEpoch) {
      this.leaderEpoch = leaderEpoch;
      this.decideAt = decideAt;
    }
  }

  private record LogEnd(long brokerEpoch, int lastEpoch, long endOffset) {
    private static final Comparator<LogEnd> BY_REACH =
        Comparator.comparingInt(LogEnd::lastEpoch).thenComparingLong(LogEnd::endOffset);

    @Override
    public String toString() {
      return "epoch " + lastEpoch + " offset " + endOffset;
    }
  }

  /**
   * @param timeoutNanos how long to wait for replicas that do not answer
   */
  public UncleanElections(MetadataImage image, long timeoutNanos) {
    this.timeoutNanos = timeoutNanos;
    image.partitions().forEach(this::noticed);
  }

  public void noticed(MetadataRecord record) {
    if (record instanceof PartitionChanged changed) {
      noticed(changed.partition(), changed.state());
    } else if (record instanceof MetadataRecord.TopicDeleted deleted) {
      for (Set<PartitionId> each : List.of(leaderless, undecided, polls.keySet(), requested)) {
        each.removeIf(partition -> partition.topicId().equals(deleted.topicId()));
      }
    }
  }

  void request(PartitionId partition) {
    seen = null;
    if (requested.add(partition)) {
      // Restart any running poll, which may have the much longer timeout of a forced recovery.
      polls.remove(partition);
    }
  }

  private void noticed(PartitionId partition, PartitionState state) {
    if (state.leader() == PartitionState.NO_LEADER) {
      leaderless.add(partition);
      undecided.add(partition);
    } else {
      leaderless.remove(partition);
      undecided.remove(partition);
      polls.remove(partition);
      requested.remove(partition);
    }
  }

  public void reported(LogEndReported report) {
    Poll poll = polls.get(report.partition());
    if (poll != null && poll.leaderEpoch == report.leaderEpoch()) {
      poll.ends.put(
          report.brokerId(),
          new LogEnd(report.brokerEpoch(), report.lastEpoch(), report.endOffset()));
    }
  }

  public void decide(MetadataBatchBuilder changes, long now, List<ControllerEffect> effects) {
    if (mayHaveNewCandidates(changes.image())) {
      undecided.addAll(leaderless);
    }
    seen = changes.image();
    Iterator<PartitionId> next = undecided.iterator();
    for (int asked = 0; next.hasNext() && asked < MAX_AT_ONCE; ) {
      PartitionId partition = next.next();
      PartitionState state = changes.image().partition(partition);
      PartitionLeaderElection election = changes.electionOf(partition);
      List<Integer> candidates =
          requested.contains(partition) && state.leader() == PartitionState.NO_LEADER
              ? election.liveReplicas(state)
              : election.uncleanCandidates(state);
      if (candidates.isEmpty()) {
        next.remove();
        polls.remove(partition);
        requested.remove(partition);
        continue;
      }
      asked++;
      boolean isRecovery =
          PartitionLeaderElection.awaitsRecovery(state) && !requested.contains(partition);
      long patience = timeoutNanos * (isRecovery ? RECOVERY_TIMEOUTS : 1);
      Poll poll =
          polls.computeIfAbsent(partition, id -> new Poll(now + patience, state.leaderEpoch()));
      poll.ends
          .entrySet()
          .removeIf(
              end ->
                  !candidates.contains(end.getKey())
                      || epochOf(end.getKey(), changes) != end.getValue().brokerEpoch());
      if (now >= poll.decideAt) {
        requested.remove(partition);
      }
      boolean all = poll.ends.keySet().containsAll(state.replicas());
      boolean suffices =
          isRecovery ? hasOldLog(poll, state, changes.image()) : !poll.ends.isEmpty();
      if (all && !suffices && !election.allowsUncleanElection()) {
        // All replicas are empty, so stop polling. Polling resumes when a node restarts, perhaps
        // with its old disk.
        next.remove();
        polls.remove(partition);
        effects.add(new Warn(LOST.formatted(changes.image().nameOf(partition))));
      } else if (all || (now >= poll.decideAt && suffices)) {
        int leader = furthest(candidates, poll.ends);
        effects.add(new Warn(describe(partition, state, leader, poll.ends, changes)));
        changes.add(new PartitionChanged(partition, election.electUncleanly(state, leader)));
      } else if (now >= poll.askAt) {
        poll.askAt = now + ASK_AGAIN_NANOS;
        candidates.stream()
            .filter(id -> !poll.ends.containsKey(id))
            .map(id -> changes.image().brokers().get(id))
            .forEach(to -> effects.add(new AskLogEnd(partition, poll.leaderEpoch, to)));
      }
    }
  }

  /**
   * Returns whether some replica has reported a log from before the forced quorum recovery. An
   * empty log is trusted only on the recovery's surviving node, if that had kept up. On any other
   * node, the disk may have been replaced.
   */
  private static boolean hasOldLog(Poll poll, PartitionState state, MetadataImage image) {
    return poll.ends.containsKey(image.nodes().survivor()) && !state.recovering()
        || poll.ends.values().stream().anyMatch(end -> end.lastEpoch() >= 0 || end.endOffset() > 0);
  }

  @SuppressWarnings("ReferenceEquality") // Images share the maps that have not changed.
  private boolean mayHaveNewCandidates(MetadataImage image) {
    return seen == null
        || seen.brokers() != image.brokers()
        || seen.topicsById() != image.topicsById()
        || seen.backups().topics() != image.backups().topics()
        || seen.nodes().survivor() != image.nodes().survivor();
  }

  private static long epochOf(int broker, MetadataBatchBuilder changes) {
    return changes.image().brokers().get(broker).epoch();
  }

  /** Returns the candidate with the most recent log. Ties go to the first in the assignment. */
  private static int furthest(List<Integer> candidates, Map<Integer, LogEnd> ends) {
    int best = -1;
    for (int id : candidates) {
      LogEnd end = ends.get(id);
      if (end != null && (best < 0 || LogEnd.BY_REACH.compare(end, ends.get(best)) > 0)) {
        best = id;
      }
    }
    return best;
  }

  private static String describe(
      PartitionId partition,
      PartitionState state,
      int leader,
      Map<Integer, LogEnd> ends,
      MetadataBatchBuilder changes) {
    List<Integer> silent = new ArrayList<>(state.replicas());
    silent.removeAll(ends.keySet());
    return ("unclean election of %s: broker %s leads in epoch %s from %s;"
            + " acknowledged records may be lost. Logs by broker: %s; no answer from: %s; previously in"
            + " sync or eligible: %s")
        .formatted(
            changes.image().nameOf(partition),
            leader,
            state.leaderEpoch() + 1,
            ends.get(leader),
            ends,
            silent,
            state.isr().isEmpty() ? state.elr() : state.isr());
  }
}
