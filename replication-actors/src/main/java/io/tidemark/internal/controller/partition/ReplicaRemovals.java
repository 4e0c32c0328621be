package io.tidemark.internal.controller.partition;

import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.node.BrokerSessions;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Removes the replicas that a reassignment no longer needs, after which their brokers delete the
 * logs. This is the only place in which the controller takes a replica from a partition. Requests
 * and self-healing merely mark replicas for removal.
 *
 * <p>The metadata cannot show that another copy of the records exists, because a broker that has
 * died stays unfenced and in the ISR until the controller notices. So when a removal becomes
 * possible, this class notes the end of the metadata log, and waits until the brokers of the
 * remaining in-sync replicas have reported in their heartbeats that they have read that far. A
 * heartbeat from before the partition's last change cannot do so, however late it arrives. A new
 * controller begins this wait again.
 *
 * <p>Invariant: a replica is removed only if the partition keeps an in-sync replica whose broker
 * has been running since the partition's last change.
 */
public final class ReplicaRemovals {
  private final BrokerSessions sessions;

  /** The partitions that have replicas to remove. */
  private final Set<PartitionId> pending = new LinkedHashSet<>();

  /** For each removal that is possible, the metadata offset that the brokers must have read. */
  private final Map<PartitionId, Long> offsetsToConfirm = new HashMap<>();

  public ReplicaRemovals(MetadataImage image, BrokerSessions sessions) {
    this.sessions = sessions;
    image.partitions().forEach(this::track);
  }

  /** Notes a record that the controller has appended. */
  public void handleRecord(MetadataRecord record) {
    if (record instanceof PartitionChanged changed) {
      track(changed.partition(), changed.state());
    }
  }

  private void track(PartitionId partition, PartitionState state) {
    offsetsToConfirm.remove(partition);
    if (!state.removing().isEmpty()) {
      pending.add(partition);
    }
  }

  /**
   * Carries out the removals that the remaining replicas' brokers have confirmed, as far as they
   * fit into the batch.
   */
  public void advance(MetadataBatchBuilder changes) {
    // A broker that this batch fences makes earlier confirmations for its partitions worthless.
    changes.records().forEach(this::handleRecord);
    long endOffset = changes.image().nextOffset();
    for (PartitionId partition : List.copyOf(pending)) {
      PartitionState state = changes.image().partition(partition);
      if (state == null || state.removing().isEmpty()) {
        pending.remove(partition);
        offsetsToConfirm.remove(partition);
      } else if (!changes.isFull()) {
        removeIfConfirmed(partition, state, endOffset, changes);
      }
    }
  }

  private void removeIfConfirmed(
      PartitionId partition, PartitionState state, long endOffset, MetadataBatchBuilder changes) {
    Optional<PartitionState> next = changes.electionOf(partition).removeUnneededReplicas(state);
    if (next.isEmpty()) {
      offsetsToConfirm.remove(partition);
      return;
    }
    long offset = offsetsToConfirm.computeIfAbsent(partition, id -> endOffset);
    if (next.get().isr().stream().allMatch(broker -> sessions.hasRead(broker, offset))) {
      changes.add(new PartitionChanged(partition, next.get()));
    }
  }
}
