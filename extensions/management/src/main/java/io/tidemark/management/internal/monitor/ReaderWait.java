package io.tidemark.management.internal.monitor;

import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.standby.StandbyStatus;
import io.tidemark.internal.supervision.BackgroundFailures;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * An outbox or a projection for which compaction waits in a partition that this node leads.
 *
 * @param reader the name that {@code tidemark reader} accepts, such as {@code projection/totals}
 * @param ratio which share of {@code tidemark.max-reader-wait} the reader has used up
 */
public record ReaderWait(String topic, String reader, double ratio) {
  /** The ratio from which the cluster's status names a reader. */
  static final double WARNING_RATIO = 0.25;

  /** Returns the longest wait for each reader of each topic. */
  public static List<ReaderWait> allOn(Node node) {
    Map<List<String>, Double> longest = new HashMap<>();
    for (StandbyStatus replica : Services.of(node).standbys().status()) {
      replica
          .readerWaitRatios()
          .forEach(
              (reader, ratio) -> longest.merge(List.of(replica.topic(), reader), ratio, Math::max));
    }
    return longest.entrySet().stream()
        .map(it -> new ReaderWait(it.getKey().get(0), it.getKey().get(1), it.getValue()))
        .toList();
  }

  BackgroundFailures.Failure toFailure() {
    return new BackgroundFailures.Failure(
        "Erasing the events that %s has not processed".formatted(reader),
        ("the reader has used up %s%% of tidemark.max-reader-wait, after which the events are erased"
                + " and the reader fails. Let it catch up, or run: tidemark reader retire --topic %s %s")
            .formatted(Math.round(100 * ratio), topic, reader));
  }
}
