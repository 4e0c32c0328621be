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
  private TopicDescribed known;

  LatestOffsetClient(SimulatedClients clients, String topic) {
    this.clients = clients;
    this.topic = topic;
  }

  void start() {
    clients.after(1 + clients.random().below(80 * MS), "latest offset?", this::ask);
  }

  private void ask() {
    if (clients.sim().faults.isHealed()) {
      return;
    }
    if (known == null) {
      clients.describe(topic, described -> known = described);
    } else {
      int partition = clients.random().below(known.partitions().size());
      PartitionState state = known.partitions().get(partition);
      if (state.leader() >= 0) {
        PartitionId id = new PartitionId(known.topicId(), partition);
        clients.listOffsets(
            state.leader(),
            new ListOffsetsRequest(id, state.leaderEpoch(), Position.LATEST, -1),
            response -> known = response.error() == ErrorCode.NONE ? known : null);
      } else {
        known = null;
      }
    }
    start();
  }
}
