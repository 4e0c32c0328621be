package io.tidemark.testkit;

import static io.tidemark.testkit.NumberedRecords.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.tidemark.client.PartitionReader;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class PreferredReadReplicaClusterTest {
  private static final String TOPIC = "orders";

  @TempDir private Path dir;

  @Test
  void a_reader_fetches_from_its_own_rack_and_falls_back_to_the_leader_when_that_replica_stops() {
    try (LocalCluster cluster = new LocalCluster(dir)) {
      NumberedRecords records = cluster.createTopic(TOPIC, 1);
      await(records.write(300));
      int leader = cluster.awaitInSync(TOPIC).partitions().get(0).leader();
      int preferred =
          LocalCluster.IDS.stream().filter(id -> id != leader).findFirst().orElseThrow();
      PartitionReader reader =
          await(cluster.client().reader(TOPIC, 0, LocalCluster.rackOf(preferred)));

      assertEquals(300, readTo(reader, 0, 300));
      assertEquals(preferred, reader.servedBy());
      cluster.stop(preferred);
      await(records.write(300));

      assertEquals(600, readTo(reader, 300, 600));
      assertNotEquals(preferred, reader.servedBy());
    }
  }

  /** Reads on until there is nothing more to expect; the offset behind the last record. */
  private static long readTo(PartitionReader reader, long from, long to) {
    long next = from;
    while (next < to) {
      PartitionReader.Batches response = await(reader.fetch(next));
      List<RecordBatch> batches = RecordBatches.parse(response.records().duplicate());
      for (RecordBatch batch : batches) {
        assertThat(batch.baseOffset()).as("a gap at offset " + next).isLessThanOrEqualTo(next);
        next = Math.max(next, Math.min(batch.nextOffset(), response.highWatermark()));
      }
    }
    return next;
  }
}
