package io.tidemark.cluster.internal.replica;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.Address;
import io.tidemark.cluster.internal.BrokerRegistrations;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PeerRequestRouterTest {
  private static final UUID ID = new UUID(1, 1);
  private static final Address SECOND = new Address("akka", "shop", "second", 1);
  private static final FetchRequest OF_SECOND =
      FetchRequest.of(
          Fetcher.Follower.caughtUpTo(/* replicaId= */ 2, /* brokerEpoch= */ 0, /* offset= */ 0),
          new PartitionId(ID, 0),
          /* leaderEpoch= */ 0,
          /* offset= */ 0,
          /* maxWaitMs= */ 0,
          /* maxBytes= */ 1);

  private static final MetadataImage IMAGE =
      MetadataImage.EMPTY.apply(0, BrokerRegistrations.of(2, ID, "second:1"));

  @Test
  void a_fetch_that_carries_the_broker_id_of_another_node_is_detected() {
    assertFalse(PeerRequestRouter.isFetchFromWrongAddress(OF_SECOND, SECOND, IMAGE));
    assertTrue(
        PeerRequestRouter.isFetchFromWrongAddress(
            OF_SECOND, new Address("akka", "shop", "third", 1), IMAGE));
  }
}
