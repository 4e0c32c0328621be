package io.tidemark.cluster.internal;

import akka.actor.Address;
import akka.actor.typed.ActorRef;
import io.tidemark.channel.DataChannels;
import io.tidemark.metadata.Broker;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.FetchRequest;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.ReplicaRequest;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A request from another node goes only to a replica, and a node fetches only as its own broker.
 */
record PeerRequests(Function<PartitionId, ActorRef<?>> replicas, Supplier<MetadataImage> image)
    implements DataChannels.Admission {
  @Override
  public boolean admits(Address sender, ActorRef<?> to, ReplicaRequest<?> request) {
    if (request instanceof FetchRequest fetch && fetch.isFromReplica()) {
      // The leader itself rejects a broker that it does not know yet, and that follower retries.
      Broker follower = image.get().brokers().get(fetch.replicaId());
      if (follower != null && !follower.address().equals(BrokerAllocation.hostPort(sender))) {
        return false;
      }
    }
    return to.equals(replicas.apply(request.partition()));
  }
}
