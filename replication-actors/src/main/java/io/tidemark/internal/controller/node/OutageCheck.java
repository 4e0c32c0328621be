package io.tidemark.internal.controller.node;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import java.util.List;
import java.util.Set;

/**
 * Recognizes that all in-sync replicas of a partition may have failed together, so that the
 * controller fences their brokers in one step.
 *
 * <p>Suppose that three replicas lose power, and two of them return. If the controller removed
 * those two from the ISR first, it would have to assume that the third had committed further
 * records without them. With a min ISR of 1, only the dead replica could then lead. Replicas that
 * leave the ISR together all remain eligible.
 *
 * <p>An ordinary failover never waits, because the other in-sync replicas keep sending heartbeats.
 */
final class OutageCheck {
  private OutageCheck() {}

  /**
   * Returns whether fencing these brokers would leave a partition only with in-sync replicas that
   * seem to have failed too.
   */
  static boolean leavesOnlySilentReplicas(
      Set<Integer> failed, MetadataImage image, BrokerSessions sessions, long nowNanos) {
    for (int broker : failed) {
      for (PartitionId partition : image.partitionsOn(broker)) {
        List<Integer> isr = image.requirePartition(partition).isr();
        if (isr.contains(broker)
            && !failed.containsAll(isr)
            && isr.stream()
                .allMatch(id -> failed.contains(id) || !sessions.isKnownToBeAlive(id, nowNanos))) {
          return true;
        }
      }
    }
    return false;
  }
}
