package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest.Position;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;

/**
 * A simulated client that keeps asking for the latest offsets of a topic, as a lag monitor does. It
 * keeps using the leaders that it knows until one returns an error. It therefore also reaches
 * replaced leaders, and {@link ResponseChecker} verifies that they do not return an outdated
 * offset.
 */
final class LatestOffsetClient {
  private final SimulatedClients clients;
  private final String topic;
  private TopicDescribed metadata;

  LatestOffsetClient(SimulatedClients clients, String topic) {
    this.clients = clients;
    this.topic = topic;
  }

  void start() {
    clients.after(1 + clients.random().below(80 * MS), "latest offset?", this::requestLatestOffset);
  }

  private void requestLatestOffset() {
    if (clients.sim().faults.isHealed()) {
      return;
    }
    if (metadata == null) {
      clients.describe(topic, described -> metadata = described);
    } else {
      int partition = clients.random().below(metadata.partitions().size());
      PartitionState state = metadata.partitions().get(partition);
      if (state.leader() >= 0) {
        PartitionId id = new PartitionId(metadata.topicId(), partition);
        clients.listOffsets(
            state.leader(),
            new ListOffsetsRequest(id, state.leaderEpoch(), Position.LATEST, -1),
            response -> metadata = response.error() == ErrorCode.NONE ? metadata : null);
      } else {
        metadata = null;
      }
    }
    start();
  }
}
