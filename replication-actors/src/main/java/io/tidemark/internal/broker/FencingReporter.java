package io.tidemark.internal.broker;

import io.tidemark.internal.broker.BrokerEffect.Report;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Produces the log lines that tell an operator when this node is fenced or returns to service, and
 * when other nodes stop or return. It reports nothing until this node has first been in service.
 */
final class FencingReporter {
  private final int self;
  private final int voterCount;

  private boolean hasBeenInService;
  private boolean isInService;
  private List<Integer> running = List.of();
  private @Nullable MetadataImage lastImage;
  private long lastBrokerEpoch;

  /**
   * Creates the reporter for a node that is not in service yet.
   *
   * @param voterCount number of voters in the controller quorum, which is the minimum number of
   *     nodes
   */
  FencingReporter(int self, int voterCount) {
    this.self = self;
    this.voterCount = voterCount;
  }

  /** Returns a log line if this node or another node has left the service or returned to it. */
  Optional<Report> nextReport(MetadataImage image, long brokerEpoch) {
    if (image == lastImage && brokerEpoch == lastBrokerEpoch) {
      return Optional.empty();
    }
    lastImage = image;
    lastBrokerEpoch = brokerEpoch;
    boolean wasInService = isInService;
    isInService = isInService(image.brokers().get(self), brokerEpoch);
    if (isInService == wasInService) {
      return isInService ? reportOtherNodes(image) : Optional.empty();
    }
    running = runningNodes(image);
    if (!hasBeenInService) {
      hasBeenInService = true;
      return Optional.empty();
    }
    String message =
        isInService
            ? "Node %s is back in service"
            : "Node %s is out of service, because the controller received no heartbeat in time. It returns to service automatically";
    return Optional.of(Report.info(message.formatted(self)));
  }

  private Optional<Report> reportOtherNodes(MetadataImage image) {
    List<Integer> before = running;
    running = runningNodes(image);
    if (running.equals(before)) {
      return Optional.empty();
    }
    // A starting node is fenced too, but it has not gone down.
    List<Integer> down = before.stream().filter(id -> !running.contains(id)).toList();
    String suffix = down.isEmpty() ? "" : ", no longer running: " + down;
    return Optional.of(
        Report.logOnly(
            "%s of %s nodes are running%s"
                .formatted(running.size(), expectedNodeCount(image), suffix)));
  }

  private static List<Integer> runningNodes(MetadataImage image) {
    return image.brokers().values().stream()
        .filter(it -> !it.fenced())
        .map(RegisteredBroker::id)
        .toList();
  }

  private int expectedNodeCount(MetadataImage image) {
    return Math.max(voterCount, image.brokers().size());
  }

  private static boolean isInService(@Nullable RegisteredBroker registration, long brokerEpoch) {
    return registration != null && registration.epoch() == brokerEpoch && !registration.fenced();
  }
}
