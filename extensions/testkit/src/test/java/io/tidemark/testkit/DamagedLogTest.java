package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.ReplicaDescription;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicDescription;
import io.tidemark.common.PartitionDescription;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("long")
class DamagedLogTest {
  @RegisterExtension private static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode();

  @Test
  @Timeout(value = 2, unit = TimeUnit.MINUTES)
  void one_damaged_log_takes_only_its_own_replica_offline() throws IOException {
    TIDEMARK.createTopic("bad", 1);
    TIDEMARK.createTopic("good", 1);
    TidemarkClient client = TIDEMARK.client();
    TopicDescription bad = InProcessNodes.await(client.describeTopic("bad"));
    try (Numbers toBad = new Numbers(TIDEMARK, "bad");
        Numbers toGood = new Numbers(TIDEMARK, "good")) {
      InProcessNodes.await(toBad.write(50));
      InProcessNodes.await(toGood.write(50));
      Path directory = LogCorruption.directoryOf(TIDEMARK, 1);
      TIDEMARK.stop(1);
      LogCorruption.flipBitAndDeleteSnapshots(directory, bad.topicId());

      TIDEMARK.restart(1);

      InProcessNodes.await(toGood.write(50));
      while (!partition(client, "bad").offline().contains(1)) {
        InProcessNodes.await(toGood.write(1));
      }
      assertEquals(PartitionDescription.NO_LEADER, partition(client, "bad").leader());
      assertEquals(1, partition(client, "good").leader());
      ReplicaDescription damaged = InProcessNodes.await(client.admin().describeReplica(bad, 0, 1));
      assertTrue(damaged.failure().contains(".seg"), damaged.failure());
      toGood.assertAllStored();
    }
  }

  private static PartitionDescription partition(TidemarkClient client, String topic) {
    return InProcessNodes.await(client.describeTopic(topic)).partitions().get(0);
  }
}
