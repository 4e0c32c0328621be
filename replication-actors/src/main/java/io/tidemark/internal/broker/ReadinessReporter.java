package io.tidemark.internal.broker;

import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import io.tidemark.internal.broker.BrokerEffect.Report;
import io.tidemark.internal.metadata.MatchingPartitions;
import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import java.util.Optional;

/**
 * Produces the log lines that tell an operator when this node is ready, which means that it is
 * registered, is not fenced, is a member of the recognized Akka cluster, and has all its replicas
 * in sync, except those whose logs have failed. Afterwards, it reports when this node is fenced and
 * when other nodes stop or return.
 */
final class ReadinessReporter {
  /**
   * How long the ready message waits for other nodes, so that nodes that start together are all
   * counted.
   */
  private static final long OTHERS_NANOS = SECONDS.toNanos(5);

  private static final long NEVER = -1;

  private final int self;
  private final int voters;

  /** This broker's replicas that are neither in sync nor offline. */
  private final MatchingPartitions behind;

  private boolean reported;
  private long readyAt = NEVER;
  private List<Integer> running = List.of();
  private @Nullable MetadataImage seen;
  private long seenEpoch;

  /**
   * Creates the reporter for a node that is not ready yet.
   *
   * @param voters number of voters in the controller quorum, which is the minimum number of nodes
   */
  ReadinessReporter(int self, int voters) {
    this.self = self;
    this.voters = voters;
    this.behind =
        new MatchingPartitions(
            state ->
                state.replicas().contains(self)
                    && !isInSync(state)
                    && !state.offline().contains(self));
  }

  void changed(MetadataChange change) {
    behind.changed(change);
  }

  /** Returns a log line if this node has become ready or been fenced, or if another node has stopped or returned. */
  Optional<Report> report(MetadataImage image, long brokerEpoch, long now) {
    boolean waitsForOthers = readyAt != NEVER && !reported;
    if (image == seen && brokerEpoch == seenEpoch && !waitsForOthers) {
      return Optional.empty();
    }
    seen = image;
    seenEpoch = brokerEpoch;
    RegisteredBroker me = image.brokers().get(self);
    boolean serves = isInService(me, brokerEpoch);
    if (reported) {
      return serves ? othersChanged(image) : Optional.of(Report.info( outOfService()));
    }
    boolean hasJoined = serves && image.nodes().recognized().hasMember(image.requireBroker(self).uid());
    if (!hasJoined || !behind.all().isEmpty() || image.backups().isClosed()) {
      readyAt = NEVER;
      return Optional.empty();
    }
    if (readyAt == NEVER) {
      readyAt = now;
    }
    running = running(image);
    if (all(image) > up(image) && now - readyAt < OTHERS_NANOS) {
      return Optional.empty();
    }
    reported = true;
    return Optional.of(
        Report.info(
            "Node %s ready: %s of %s nodes, %s"
                .formatted(self, up(image), all(image), replicas(image))));
  }

  /** Marks this node as no longer ready, and returns the log line that says so. */
  private String outOfService() {
    reported = false;
    readyAt = NEVER;
    return "Node %s is out of service, because the controller received no heartbeat in time. It returns to service automatically"
        .formatted(self);
  }

  private Optional<Report> othersChanged(MetadataImage image) {
    List<Integer> before = running;
    List<Integer> down = down(image);
    running = running(image);
    // Compare only the running nodes, so that a new node, which is briefly fenced after it
    // registers, is not reported as down.
    if (running.equals(before)) {
      return Optional.empty();
    }
    String suffix = down.isEmpty() ? "" : ", not running: " + down;
    return Optional.of(Report.logOnly("%s of %s nodes are running%s".formatted(up(image), all(image), suffix)));
  }

  private static List<Integer> down(MetadataImage image) {
    return image.brokers().values().stream()
        .filter(RegisteredBroker::fenced)
        .map(RegisteredBroker::id)
        .toList();
  }

  private static List<Integer> running(MetadataImage image) {
    return image.brokers().values().stream()
        .filter(it -> !it.fenced())
        .map(RegisteredBroker::id)
        .toList();
  }

  private static int up(MetadataImage image) {
    return running(image).size();
  }

  private int all(MetadataImage image) {
    return Math.max(voters, image.brokers().size());
  }

  private static boolean isInService(@Nullable RegisteredBroker me, long brokerEpoch) {
    return me != null && me.epoch() == brokerEpoch && !me.fenced();
  }

  private boolean isInSync(PartitionState partition) {
    return partition.isr().contains(self);
  }

  private String replicas(MetadataImage image) {
    List<PartitionId> mine = image.partitionsOn(self);
    long inSync = mine.stream().map(image::requirePartition).filter(this::isInSync).count();
    return "%s of its %s replicas in sync".formatted(inSync, mine.size());
  }
}
