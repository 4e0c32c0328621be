package io.tidemark.internal.metadata;

import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerSnapshot;
import io.tidemark.internal.protocol.metadata.MetadataRecord.ClusterNamed;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.MetadataRecord.ProducerIdsGiven;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicCreated;
import io.tidemark.internal.version.BuildVersion;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;

/**
 * Serializes a whole {@link MetadataImage}, for snapshots of the metadata log (KIP-630) and for
 * backups. The result is one checksummed batch of ordinary metadata records that rebuild the image
 * from scratch, so snapshots need no format of their own.
 */
public final class MetadataSnapshotCodec {
  private MetadataSnapshotCodec() {}

  public static ByteBuffer encode(MetadataImage image) {
    List<MetadataRecord> records = new ArrayList<>();
    if (image.features().level().number() > 0) {
      records.add(new MetadataRecord.FeatureLevelSet(image.features().level()));
    }
    if (image.clusterId() != null) {
      records.add(new ClusterNamed(image.clusterId()));
    }
    for (RegisteredBroker broker : image.brokers().values()) {
      BuildVersion build = image.features().buildOf(broker.id());
      records.add(
          new BrokerSnapshot(
              broker.id(),
              broker.epoch(),
              broker.incarnation(),
              broker.directoryId(),
              broker.address(),
              broker.livenessPort(),
              broker.rack(),
              broker.maxMessageBytes(),
              broker.fenced(),
              broker.shuttingDown(),
              broker.interrupted(),
              broker.expired(),
              broker.kafkaAddress(),
              broker.clientPort(),
              broker.revoked(),
              build.version(),
              build.minLevel(),
              build.maxLevel()));
      if (broker.started()) {
        records.add(new MetadataRecord.BrokerStarted(broker.id(), broker.epoch()));
      }
      if (broker.expiredWhileFenced()) {
        records.add(new MetadataRecord.SessionExpired(broker.id(), broker.epoch()));
      }
    }
    for (TopicImage topic : image.topicsByName().values()) {
      records.add(
          new TopicCreated(
              topic.name(), topic.id(), topic.configs(), topic.defaults(), topic.replicas()));
      image
          .partitionsOf(topic.name())
          .forEach(id -> records.add(new PartitionChanged(id, image.requirePartition(id))));
      if (topic.hasGrown()) {
        records.add(
            new MetadataRecord.TopicConfigured(topic.id(), topic.configs(), /* hasGrown= */ true));
      }
    }
    image
        .hostings()
        .forEach((topic, hosts) -> records.add(new MetadataRecord.HostingChanged(topic, hosts)));
    records.addAll(image.backups().snapshotRecords());
    records.addAll(image.nodes().snapshotRecords());
    image
        .settings()
        .all()
        .forEach((owner, values) -> records.add(new MetadataRecord.SettingsChanged(owner, values)));
    image.acls().all().forEach(acl -> records.add(new MetadataRecord.AclCreated(acl)));
    image.deletedTopics().forEach(id -> records.add(new MetadataRecord.TopicDeleted(id)));
    records.addAll(image.completedChanges().snapshotRecords());
    records.add(new ProducerIdsGiven(image.nextProducerId()));
    return MetadataBatchCodec.encodeBatch(records, 0);
  }

  /**
   * Rebuilds the metadata from a snapshot's content.
   *
   * @param endOffset the offset of the first record in the metadata log that the snapshot does not
   *     cover
   */
  public static MetadataImage load(ByteBuffer content, long endOffset) {
    return load(content, endOffset, MetadataBatchCodec::decodeIfSupported);
  }

  /** Rebuilds the metadata with another decoder of its records, as the simulator does. */
  public static MetadataImage load(
      ByteBuffer content, long endOffset, Function<byte[], MetadataRecord> decoder) {
    Map<UUID, Integer> partitionCounts = new HashMap<>();
    return MetadataBatchCodec.applyBatches(
            MetadataImage.EMPTY,
            content,
            Long.MAX_VALUE,
            bytes -> checkPartitionNumber(decoder.apply(bytes), partitionCounts))
        .after()
        .withNextOffset(endOffset);
  }

  /**
   * Returns the record, but rejects gaps in a topic's partition numbers. The highest number
   * determines the partition count, so one record in a forged backup could otherwise create a topic
   * with two billion partitions.
   */
  private static MetadataRecord checkPartitionNumber(
      MetadataRecord record, Map<UUID, Integer> partitionCounts) {
    if (record instanceof PartitionChanged changed) {
      int expected = partitionCounts.merge(changed.partition().topicId(), 1, Integer::sum) - 1;
      if (changed.partition().partition() != expected) {
        throw new IllegalArgumentException(
            "the metadata has %s where partition %s is expected"
                .formatted(changed.partition(), expected));
      }
    }
    return record;
  }
}
