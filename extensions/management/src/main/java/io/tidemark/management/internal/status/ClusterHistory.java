package io.tidemark.management.internal.status;

import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the list of recent cluster events that the dashboard shows, such as leader elections, ISR
 * changes and node failures.
 *
 * <p>It derives the events by comparing successive versions of the metadata, and keeps a limited
 * number in memory. One node failure can affect thousands of partitions, so similar changes within
 * three seconds are merged into one line, such as "Node 2 became the leader of 300 partitions".
 * This class is not thread-safe.
 */
public final class ClusterHistory {
  private static final int MAX_EVENTS = 100;
  private static final int MAX_PARTITION_CHANGES = 10_000;
  private static final long MERGE_WINDOW_MS = 3_000;

  /**
   * The kinds of changes. Each has a message format, whose arguments are the node ID and the
   * affected partitions.
   */
  public enum Kind {
    ELECTED(Severity.INFO, "Node %s became the leader of %s"),
    ELECTED_UNCLEANLY(
        Severity.CRITICAL,
        "Node %s became the leader of %s in an unclean election. Records may be lost"),
    LEADERLESS(Severity.CRITICAL, "Node %s no longer leads %s, and no other node can"),
    ISR_SHRANK(Severity.WARNING, "Node %s left the in-sync replicas of %s"),
    ISR_EXPANDED(Severity.INFO, "Node %s is in sync in %s"),
    CREATED(Severity.INFO, "Node %s is the first leader of %s"),
    DIED(Severity.WARNING, "Node %s was fenced, because its process exited"),
    EXPIRED(
        Severity.WARNING, "Node %s was fenced, because the controller got no heartbeats from it"),
    STOPPING(Severity.INFO, "Node %s is shutting down"),
    UNFENCED(Severity.INFO, "Node %s is in service"),
    NEW_DIRECTORY(Severity.WARNING, "Node %s started with a new directory"),
    UNREGISTERED(Severity.INFO, "Node %s was unregistered"),
    CONTROLLER(Severity.INFO, "Node %s is the active controller");

    private final Severity severity;
    private final String format;

    Kind(Severity severity, String format) {
      this.severity = severity;
      this.format = format;
    }
  }

  /**
   * A change of one node, or of its role in one partition.
   *
   * @param partition null for a change of the node itself
   * @param partitionName kept here, because the metadata forgets the name when the topic is deleted
   * @param leaderEpoch the partition's leader epoch after the change
   */
  public record Change(
      Kind kind, int node, @Nullable PartitionId partition, String partitionName, int leaderEpoch) {
    /** Creates a change of the node itself. */
    public Change(Kind kind, int node) {
      this(kind, node, /* partition= */ null, /* partitionName= */ "", /* leaderEpoch= */ -1);
    }
  }

  /** One line of the history, which stands for {@code count} similar changes. */
  private record Entry(long timeMs, Change first, int count) {}

  private final List<Entry> entries = new ArrayList<>();

  /** The changes of all partitions without merging, newest first. */
  private final Deque<Entry> partitionChanges = new ArrayDeque<>();

  /**
   * Derives events from a metadata change by comparing the brokers and the affected partitions
   * before and after it.
   */
  public static List<Change> changesIn(MetadataChange change) {
    List<Change> changes = new ArrayList<>();
    for (RegisteredBroker before : change.before().brokers().values()) {
      findBrokerChange(before, change.after().brokers().get(before.id()))
          .ifPresent(kind -> changes.add(new Change(kind, before.id())));
    }
    for (PartitionId id : change.partitions()) {
      findPartitionChanges(
          change.before().partition(id),
          change.after().partition(id),
          (kind, node) ->
              changes.add(
                  new Change(
                      kind,
                      node,
                      id,
                      change.after().nameOf(id),
                      change.after().requirePartition(id).leaderEpoch())));
    }
    return changes;
  }

  /**
   * Returns the event, if any, that explains the difference between two states of a broker. {@code
   * after} is null if the broker was unregistered.
   */
  private static Optional<Kind> findBrokerChange(
      RegisteredBroker before, @Nullable RegisteredBroker after) {
    if (after == null) {
      return Optional.of(Kind.UNREGISTERED);
    } else if (!before.directoryId().equals(after.directoryId())) {
      return Optional.of(Kind.NEW_DIRECTORY);
    } else if (before.isEligible() == after.isEligible()) {
      return Optional.empty();
    } else if (after.fenced()) {
      return Optional.of(after.expired() ? Kind.EXPIRED : Kind.DIED);
    }
    return Optional.of(after.shuttingDown() ? Kind.STOPPING : Kind.UNFENCED);
  }

  /**
   * Reports each election and ISR change between two states of a partition to {@code onChange},
   * with the ID of the affected node. A null state means that the partition does not exist.
   */
  private static void findPartitionChanges(
      @Nullable PartitionState before,
      @Nullable PartitionState after,
      BiConsumer<Kind, Integer> onChange) {
    if (after == null) {
      return;
    }
    boolean hasLeader = after.leader() != PartitionState.NO_LEADER;
    if (before == null) {
      if (hasLeader) {
        onChange.accept(Kind.CREATED, after.leader());
      }
      return;
    }
    before.isr().stream()
        .filter(it -> !after.isr().contains(it))
        .forEach(it -> onChange.accept(Kind.ISR_SHRANK, it));
    after.isr().stream()
        .filter(it -> !before.isr().contains(it))
        .forEach(it -> onChange.accept(Kind.ISR_EXPANDED, it));
    boolean isUncleanElection = after.recovering() && !before.recovering();
    if (hasLeader && (after.leader() != before.leader() || isUncleanElection)) {
      onChange.accept(after.recovering() ? Kind.ELECTED_UNCLEANLY : Kind.ELECTED, after.leader());
    } else if (!hasLeader && before.leader() != after.leader()) {
      onChange.accept(Kind.LEADERLESS, before.leader());
    }
  }

  /** Returns the recent elections and ISR changes of one partition, newest first. */
  public List<ClusterHistoryEvent> eventsOf(PartitionId partition) {
    return partitionChanges.stream()
        .filter(it -> partition.equals(it.first().partition()))
        .limit(MAX_EVENTS)
        .map(ClusterHistory::toEventWithLeaderEpoch)
        .toList();
  }

  private static ClusterHistoryEvent toEventWithLeaderEpoch(Entry entry) {
    Change change = entry.first();
    String partition =
        "%s (leader epoch %s)".formatted(change.partitionName(), change.leaderEpoch());
    return new ClusterHistoryEvent(
        entry.timeMs(),
        change.kind().severity,
        change.kind().format.formatted(change.node(), partition));
  }

  /**
   * Adds a change to the history. A change of a partition is merged into a recent line about the
   * same node and kind of change, if there is one.
   */
  public void add(Change change, long timeMs) {
    if (change.partition() != null) {
      if (partitionChanges.size() == MAX_PARTITION_CHANGES) {
        partitionChanges.removeLast();
      }
      partitionChanges.addFirst(new Entry(timeMs, change, 1));
    }
    for (int i = entries.size() - 1;
        i >= 0 && timeMs - entries.get(i).timeMs() < MERGE_WINDOW_MS;
        i--) {
      Entry entry = entries.get(i);
      if (change.partition() != null
          && entry.first().kind() == change.kind()
          && entry.first().node() == change.node()) {
        entries.set(i, new Entry(entry.timeMs(), entry.first(), entry.count() + 1));
        return;
      }
    }
    if (entries.size() == MAX_EVENTS) {
      entries.remove(0);
    }
    entries.add(new Entry(timeMs, change, 1));
  }

  /**
   * Merges this history with the nodes' notable log messages and the entity failovers. The result
   * is sorted newest first, with times converted to this node's clock.
   */
  public List<ClusterHistoryEvent> events(ClusterView view, List<EntityFailoverEvent> failovers) {
    List<ClusterHistoryEvent> events = new ArrayList<>();
    for (Entry entry : entries) {
      Change first = entry.first();
      String text =
          first
              .kind()
              .format
              .formatted(
                  first.node(), QuantityFormatter.partitions(entry.count(), first.partitionName()));
      events.add(new ClusterHistoryEvent(entry.timeMs(), first.kind().severity, text));
    }
    view.peers().values().stream().flatMap(ClusterHistory::noticesOf).forEach(events::add);

    failovers.forEach(it -> events.add(it.toHistoryEvent()));
    events.sort(Comparator.comparingLong(ClusterHistoryEvent::timeMs));
    Collections.reverse(events);
    return events.stream().limit(MAX_EVENTS).toList();
  }

  /**
   * Shortens a log message to its first sentence, which says what happened. The rest says what will
   * happen next, and may be outdated when the history is shown.
   */
  private static String firstSentenceOf(String line) {
    return line.split("\\. ", 2)[0].replaceAll("broker(?= \\d)", "node");
  }

  /**
   * Returns the notable log messages in a node's report as events, with times converted to this
   * node's clock.
   */
  private static Stream<ClusterHistoryEvent> noticesOf(NodeObservation peer) {
    NodeReport report = peer.report();
    if (report == null) {
      return Stream.empty();
    }
    return report.broker().notices().stream()
        .map(
            notice ->
                new ClusterHistoryEvent(
                    notice.timeMs() - peer.clockAheadMs(),
                    notice.error() ? Severity.WARNING : Severity.INFO,
                    firstSentenceOf(notice.message())));
  }
}
