package io.tidemark.cluster.internal;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.Address;
import akka.actor.testkit.typed.javadsl.TestInbox;
import akka.actor.typed.ActorRef;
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

  private final ActorRef<?> replica = TestInbox.create("replica").getRef();
  private final PeerRequests requests =
      new PeerRequests(
          partition -> replica,
          () ->
              MetadataImage.EMPTY.apply(
                  0, new MetadataRecord.BrokerRegistered(2, ID, ID, "second:1", 0, "", 1, "", 0)));

  @Test
  void a_request_reaches_only_the_replica_of_its_partition() {
    assertTrue(requests.admits(SECOND, replica, OF_SECOND));
    assertFalse(requests.admits(SECOND, TestInbox.create("other").getRef(), OF_SECOND));
  }

  @Test
  void a_node_cannot_fetch_as_another_broker() {
    assertFalse(requests.admits(new Address("akka", "shop", "third", 1), replica, OF_SECOND));
  }
}
