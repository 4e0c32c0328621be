package io.tidemark.internal.backup.restore;

import static io.tidemark.internal.backup.ScriptedCluster.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Backup;
import io.tidemark.common.Compression;
import io.tidemark.internal.archive.ArchiveListing;
import io.tidemark.internal.archive.MemoryStore;
import io.tidemark.internal.archive.ObjectUpload;
import io.tidemark.internal.archive.format.LogRange;
import io.tidemark.internal.archive.format.ObjectName;
import io.tidemark.internal.archive.format.PartitionFolder;
import io.tidemark.internal.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.SingleReplicaStates;
import io.tidemark.internal.backup.StorePort;
import io.tidemark.internal.catalog.BackupManifest;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.replication.leader.PendingBatches;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * A restored cluster copies the only object of a tiered topic. Each test begins after the object
 * has been listed, and before it is copied.
 */
class TieredObjectCopierTest {
  private static final UUID SOURCE = new UUID(1, 1);
  private static final UUID RESTORED = new UUID(1, 2);
  private static final PartitionId ORDERS = new PartitionId(new UUID(2, 1), 0);

  private ObjectStoreException copyFailure;
  private final MemoryStore store =
      new MemoryStore() {
        @Override
        public void copy(String from, String to) {
          if (copyFailure != null) {
            throw copyFailure;
          }
          super.copy(from, to);
        }
      };
  private final StorePort port = new StorePort(store);
  private final PartitionFolder source = port.catalog.folder(SOURCE, ORDERS);
  private final ParsedBatches batches = oneRecord();
  private final LogState log = LogState.EMPTY.apply(new LogEvent.BatchesAppended(batches, 1));
  private final ObjectName object = upload(1_000);
  private final TopicImage topic;
  private final TieredObjectCopier copies;

  TieredObjectCopierTest() {
    MetadataImage image =
        imageOf(
            new MetadataRecord.ClusterNamed(SOURCE),
            new MetadataRecord.TopicCreated(
                "orders", ORDERS.topicId(), Map.of(TopicConfig.REMOTE_STORAGE, "true")),
            new MetadataRecord.PartitionChanged(ORDERS, SingleReplicaStates.ledBy(1)));
    Backup backup = new Backup(SOURCE, 1, 1_000);
    BackupManifest.PartitionRange part =
        new BackupManifest.PartitionRange(new LogRange(0, 1, log.epochs()), 1);
    port.catalog.write(new BackupManifest(backup, image, Map.of(ORDERS, part)));
    port.image = imageOf(new MetadataRecord.ClusterNamed(RESTORED));
    topic = image.topicsById().get(ORDERS.topicId());
    copies =
        new TieredObjectCopier(
            port,
            new RestoreState(
                RestoreState.Phase.FILLING,
                /* url= */ "",
                backup,
                /* askedMs= */ 0,
                RestoreState.TopicCopy.NONE,
                /* tiers= */ true,
                /* fencedBelow= */ 0));
    copies.continueCopying(topic);
    port.runOffloaded();
  }

  private static MetadataImage imageOf(MetadataRecord... records) {
    MetadataImage image = MetadataImage.EMPTY;
    for (MetadataRecord record : records) {
      image = image.apply(image.nextOffset(), record);
    }
    return image;
  }

  private static ParsedBatches oneRecord() {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 1_024);
    batch.append(0, null, ByteBuffer.allocate(10), List.of());
    PendingBatches pending = new PendingBatches(0, 0);
    pending.add(RecordBatch.at(batch.build(0, -1), 0));
    return pending.drainNextWrite();
  }

  private ObjectName upload(long timeMs) {
    return new ObjectUpload(
            log,
            /* fromOffset= */ 0,
            /* limitOffset= */ 1,
            ProducerStates.EMPTY,
            /* base= */ null,
            /* maxBytes= */ 1_024)
        .run((start, limit, bytes) -> RecordBatches.join(batches.list()), source, timeMs)
        .name();
  }

  private void assertNextAttemptCopies(ObjectName expected) {
    assertFalse(copies.continueCopying(topic));
    port.runOffloaded();
    assertTrue(copies.continueCopying(topic));
    assertEquals(
        List.of(expected), ArchiveListing.list(port.catalog.folder(RESTORED, ORDERS)).names());
  }

  @Test
  void an_error_of_the_store_is_reported_and_the_copy_is_retried() {
    copyFailure = new ObjectStoreException("access denied", null);

    port.runOffloaded();

    assertEquals("retrying, because access denied", copies.describeProgress());
    assertTrue(copies.isRetrying());
    assertNull(copies.lossMessage());
    copyFailure = null;
    assertNextAttemptCopies(object);
  }

  @Test
  void an_object_that_is_listed_but_unreadable_is_reported_as_lost() {
    copyFailure = ObjectStoreException.damaged(source.path() + object, "it is truncated");

    port.runOffloaded();

    assertContains(object + " is damaged", String.valueOf(copies.lossMessage()));
    assertFalse(copies.continueCopying(topic));
  }

  @Test
  void the_replacement_of_an_object_that_was_merged_meanwhile_is_copied_instead() {
    ObjectName replacement = upload(2_000);
    store.delete(source.path() + object);

    port.runOffloaded();

    assertNull(copies.lossMessage());
    assertNextAttemptCopies(replacement);
  }
}
