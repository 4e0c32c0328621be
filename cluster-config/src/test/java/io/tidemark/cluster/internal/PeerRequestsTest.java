package io.tidemark.cluster.internal;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.Address;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.FetchRequest;
import io.tidemark.protocol.MetadataRecord;
import io.tidemark.protocol.PartitionId;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PeerRequestsTest {
  private static final UUID ID = new UUID(1, 1);
  private static final Address SECOND = new Address("akka", "shop", "second", 1);
  private static final FetchRequest OF_SECOND =
      new FetchRequest(2, 0, null, 0, 1, new PartitionId(ID, 0), 0, 0, 0, -1, 0, 1, 0, "");

  private static final MetadataImage IMAGE =
      MetadataImage.EMPTY.apply(
          0, new MetadataRecord.BrokerRegistered(2, ID, ID, "second:1", 0, "", 1, "", 0, "", 0, 0));

  @Test
  void a_node_fetches_only_as_its_own_broker() {
    assertFalse(PeerRequests.isOfOtherBroker(OF_SECOND, SECOND, IMAGE));
    assertTrue(
        PeerRequests.isOfOtherBroker(OF_SECOND, new Address("akka", "shop", "third", 1), IMAGE));
  }
}
