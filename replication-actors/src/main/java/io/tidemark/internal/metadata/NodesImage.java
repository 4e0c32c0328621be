package io.tidemark.internal.metadata;

import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.DirectoriesSeen;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.RecognizedCluster;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * The part of the cluster's metadata about nodes that must survive their restarts, such as whether
 * an operator is draining a node (emptying it before removal). It is separate from {@link
 * RegisteredBroker}, which is replaced each time a node starts.
 *
 * @param states each node's administrative state, by broker ID; a node without an entry is in
 *     normal service ({@link NodeState#ACTIVE})
 * @param seenOffsets how much of the metadata log each node's data directory is known to have
 *     stored; a shorter log reveals a disk that was rolled back
 * @param survivor the broker from which an operator last rebuilt the controller quorum by force; −1
 *     for none
 * @param recognizedCluster the Akka cluster whose members may be ready and hold leases
 */
public record NodesImage(
    PMap<Integer, NodeState> states,
    Map<UUID, Long> seenOffsets,
    int survivor,
    RecognizedCluster recognizedCluster) {
  static final NodesImage NONE =
      new NodesImage(TreePMap.empty(), Map.of(), -1, RecognizedCluster.NONE);

  public NodeState stateOf(int brokerId) {
    return states.getOrDefault(brokerId, NodeState.ACTIVE);
  }

  /**
   * Returns the offset up to which a data directory is known to have stored the metadata log, or 0
   * for an unknown directory.
   */
  public long seenOffset(@Nullable UUID directoryId) {
    return directoryId == null ? 0 : seenOffsets.getOrDefault(directoryId, 0L);
  }

  NodesImage with(int brokerId, NodeState state) {
    return new NodesImage(
        state.equals(NodeState.ACTIVE) ? states.minus(brokerId) : states.plus(brokerId, state),
        seenOffsets,
        survivor,
        recognizedCluster);
  }

  NodesImage with(DirectoriesSeen seen) {
    Map<UUID, Long> offsets = new TreeMap<>();
    seen.directories().forEach(it -> offsets.put(it.directoryId(), it.offset()));
    return new NodesImage(
        states, Collections.unmodifiableMap(offsets), survivor, recognizedCluster);
  }

  NodesImage with(RecognizedCluster cluster) {
    return new NodesImage(states, seenOffsets, survivor, cluster);
  }

  /**
   * Applies a forced recovery of the quorum on the given broker, after which all nodes restart. The
   * former members of the Akka cluster are excluded, so that no node waits for them or joins them:
   * either they are lost, or this cluster runs on a copy of their data.
   */
  NodesImage afterForcedRecovery(int brokerId) {
    return new NodesImage(
        states, Map.of(), brokerId, recognizedCluster.excluding(recognizedCluster.members()));
  }

  /** Returns the records that rebuild this part of the metadata in a snapshot. */
  List<MetadataRecord> snapshotRecords() {
    List<MetadataRecord> records = new ArrayList<>();
    if (survivor >= 0) {
      records.add(new MetadataRecord.QuorumRecovered(survivor));
    }
    states.forEach((id, state) -> records.add(new MetadataRecord.NodeChanged(id, state)));
    if (!seenOffsets.isEmpty()) {
      records.add(toDirectoriesSeen(seenOffsets));
    }
    if (!recognizedCluster.equals(RecognizedCluster.NONE)) {
      records.add(new MetadataRecord.RecognizedClusterChanged(recognizedCluster));
    }
    return records;
  }

  public static DirectoriesSeen toDirectoriesSeen(Map<UUID, Long> offsets) {
    return new DirectoriesSeen(
        offsets.entrySet().stream()
            .map(it -> new MetadataRecord.DirectorySeen(it.getKey(), it.getValue()))
            .toList());
  }
}
