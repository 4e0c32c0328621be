package io.tidemark.metadata;

import io.tidemark.protocol.MetadataRecord;
import io.tidemark.protocol.MetadataRecord.DirectoriesSeen;
import io.tidemark.protocol.NodeState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * The facts about nodes that outlast their registrations.
 *
 * @param states by broker ID; a broker without an entry is {@link NodeState#ACTIVE}
 * @param seenOffsets how much of the metadata log each directory is known to have had
 * @param survivor the broker on which the quorum was last recovered; −1 for none
 */
public record Nodes(PMap<Integer, NodeState> states, Map<UUID, Long> seenOffsets, int survivor) {
  static final Nodes NONE = new Nodes(TreePMap.empty(), Map.of(), -1);

  public NodeState of(int brokerId) {
    return states.getOrDefault(brokerId, NodeState.ACTIVE);
  }

  /** Returns 0 for an unknown directory. */
  public long seenOffset(UUID directoryId) {
    return directoryId == null ? 0 : seenOffsets.getOrDefault(directoryId, 0L);
  }

  Nodes with(int brokerId, NodeState state) {
    return new Nodes(
        state.equals(NodeState.ACTIVE) ? states.minus(brokerId) : states.plus(brokerId, state),
        seenOffsets,
        survivor);
  }

  Nodes with(DirectoriesSeen seen) {
    Map<UUID, Long> offsets = new TreeMap<>();
    seen.directories().forEach(it -> offsets.put(it.directoryId(), it.offset()));
    return new Nodes(states, Collections.unmodifiableMap(offsets), survivor);
  }

  Nodes recoveredOn(int brokerId) {
    return new Nodes(states, Map.of(), brokerId);
  }

  /** The records that produce these facts. */
  List<MetadataRecord> records() {
    List<MetadataRecord> records = new ArrayList<>();
    if (survivor >= 0) {
      records.add(new MetadataRecord.QuorumRecovered(survivor));
    }
    states.forEach((id, state) -> records.add(new MetadataRecord.NodeChanged(id, state)));
    if (!seenOffsets.isEmpty()) {
      records.add(recordOf(seenOffsets));
    }
    return records;
  }

  public static DirectoriesSeen recordOf(Map<UUID, Long> offsets) {
    return new DirectoriesSeen(
        offsets.entrySet().stream()
            .map(it -> new MetadataRecord.DirectorySeen(it.getKey(), it.getValue()))
            .toList());
  }
}
