package io.tidemark.internal.broker;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.broker.BrokerEffect.Report;
import io.tidemark.internal.metadata.MatchingPartitions;
import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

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
  private static final long WAIT_FOR_OTHERS_NANOS = SECONDS.toNanos(5);

  private static final long NOT_READY = -1;

  private final int self;
  private final int voterCount;

  /** This broker's replicas that are neither in sync nor offline. */
  private final MatchingPartitions laggingReplicas;

  private boolean hasReportedReady;
  private long readySinceNanos = NOT_READY;
  private List<Integer> running = List.of();
  private @Nullable MetadataImage lastImage;
  private long lastBrokerEpoch;

  /**
   * Creates the reporter for a node that is not ready yet.
   *
   * @param voterCount number of voters in the controller quorum, which is the minimum number of
   *     nodes
   */
  ReadinessReporter(int self, int voterCount) {
    this.self = self;
    this.voterCount = voterCount;
    this.laggingReplicas =
        new MatchingPartitions(
            state ->
                state.replicas().contains(self)
                    && !isInSync(state)
                    && !state.offline().contains(self));
  }

  void handleMetadataChange(MetadataChange change) {
    laggingReplicas.update(change);
  }

  /**
   * Returns a log line if this node has become ready or been fenced, or if another node has stopped
   * or returned.
   */
  Optional<Report> nextReport(MetadataImage image, long brokerEpoch, long nowNanos) {
    boolean waitsForOthers = readySinceNanos != NOT_READY && !hasReportedReady;
    if (image == lastImage && brokerEpoch == lastBrokerEpoch && !waitsForOthers) {
      return Optional.empty();
    }
    lastImage = image;
    lastBrokerEpoch = brokerEpoch;
    RegisteredBroker registration = image.brokers().get(self);
    boolean isInService = isInService(registration, brokerEpoch);
    if (hasReportedReady) {
      return isInService ? reportOtherNodes(image) : Optional.of(Report.info(markOutOfService()));
    }
    boolean hasJoined =
        isInService && image.nodes().recognizedCluster().hasMember(image.requireBroker(self).uid());
    if (!hasJoined || !laggingReplicas.all().isEmpty() || image.backups().isClosedForRestore()) {
      readySinceNanos = NOT_READY;
      return Optional.empty();
    }
    if (readySinceNanos == NOT_READY) {
      readySinceNanos = nowNanos;
    }
    running = runningNodes(image);
    if (expectedNodeCount(image) > runningNodeCount(image)
        && nowNanos - readySinceNanos < WAIT_FOR_OTHERS_NANOS) {
      return Optional.empty();
    }
    hasReportedReady = true;
    return Optional.of(
        Report.info(
            "Node %s ready: %s of %s nodes, %s"
                .formatted(
                    self,
                    runningNodeCount(image),
                    expectedNodeCount(image),
                    describeReplicas(image))));
  }

  /** Marks this node as no longer ready, and returns the log line that says so. */
  private String markOutOfService() {
    hasReportedReady = false;
    readySinceNanos = NOT_READY;
    return "Node %s is out of service, because the controller received no heartbeat in time. It returns to service automatically"
        .formatted(self);
  }

  private Optional<Report> reportOtherNodes(MetadataImage image) {
    List<Integer> before = running;
    List<Integer> down = fencedNodes(image);
    running = runningNodes(image);
    // Compare only the running nodes, so that a new node, which is briefly fenced after it
    // registers, is not reported as down.
    if (running.equals(before)) {
      return Optional.empty();
    }
    String suffix = down.isEmpty() ? "" : ", not running: " + down;
    return Optional.of(
        Report.logOnly(
            "%s of %s nodes are running%s"
                .formatted(runningNodeCount(image), expectedNodeCount(image), suffix)));
  }

  private static List<Integer> fencedNodes(MetadataImage image) {
    return image.brokers().values().stream()
        .filter(RegisteredBroker::fenced)
        .map(RegisteredBroker::id)
        .toList();
  }

  private static List<Integer> runningNodes(MetadataImage image) {
    return image.brokers().values().stream()
        .filter(it -> !it.fenced())
        .map(RegisteredBroker::id)
        .toList();
  }

  private static int runningNodeCount(MetadataImage image) {
    return runningNodes(image).size();
  }

  private int expectedNodeCount(MetadataImage image) {
    return Math.max(voterCount, image.brokers().size());
  }

  private static boolean isInService(@Nullable RegisteredBroker registration, long brokerEpoch) {
    return registration != null && registration.epoch() == brokerEpoch && !registration.fenced();
  }

  private boolean isInSync(PartitionState partition) {
    return partition.isr().contains(self);
  }

  private String describeReplicas(MetadataImage image) {
    List<PartitionId> localPartitions = image.partitionsOn(self);
    long inSync =
        localPartitions.stream().map(image::requirePartition).filter(this::isInSync).count();
    return "%s of its %s replicas in sync".formatted(inSync, localPartitions.size());
  }
}
