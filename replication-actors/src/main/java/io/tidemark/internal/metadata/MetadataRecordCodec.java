package io.tidemark.internal.metadata;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.tidemark.internal.protocol.codec.CborCodec;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.Map;

/**
 * Encodes a {@link MetadataRecord} for the metadata log: a version byte, then CBOR. The names of
 * record types are fixed here, so that a class can be renamed and old logs stay readable.
 */
public final class MetadataRecordCodec {
  private static final CborCodec<MetadataRecord> CODEC =
      new CborCodec<>(
          "metadata",
          MetadataRecord.class,
          Map.of(
              MetadataRecord.class, Kinds.class,
              PartitionState.class, ByPosition.class));

  private MetadataRecordCodec() {}

  public static byte[] encode(MetadataRecord record) {
    return CODEC.encode(record);
  }

  /**
   * Decodes a record of the metadata log or of a snapshot.
   *
   * @throws IllegalArgumentException when a later release wrote the record, or the bytes are not a
   *     metadata record
   */
  public static MetadataRecord decode(byte[] bytes) {
    return CODEC.decode(bytes);
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
  @JsonSubTypes({
    @JsonSubTypes.Type(value = MetadataRecord.LeaderStarted.class, name = "leader-started"),
    @JsonSubTypes.Type(value = MetadataRecord.BrokerRegistered.class, name = "broker-registered"),
    @JsonSubTypes.Type(value = MetadataRecord.BrokerFenced.class, name = "broker-fenced"),
    @JsonSubTypes.Type(value = MetadataRecord.BrokerStarted.class, name = "broker-started"),
    @JsonSubTypes.Type(value = MetadataRecord.LeaseRevoked.class, name = "lease-revoked"),
    @JsonSubTypes.Type(value = MetadataRecord.SessionExpired.class, name = "session-expired"),
    @JsonSubTypes.Type(value = MetadataRecord.BrokerUnfenced.class, name = "broker-unfenced"),
    @JsonSubTypes.Type(
        value = MetadataRecord.BrokerShuttingDown.class,
        name = "broker-shutting-down"),
    @JsonSubTypes.Type(
        value = MetadataRecord.BrokerUnregistered.class,
        name = "broker-unregistered"),
    @JsonSubTypes.Type(value = MetadataRecord.BrokerSnapshot.class, name = "broker-snapshot"),
    @JsonSubTypes.Type(value = MetadataRecord.FeatureLevelSet.class, name = "feature-level-set"),
    @JsonSubTypes.Type(value = MetadataRecord.ClusterNamed.class, name = "cluster-named"),
    @JsonSubTypes.Type(value = MetadataRecord.TopicCreated.class, name = "topic-created"),
    @JsonSubTypes.Type(value = MetadataRecord.TopicConfigured.class, name = "topic-configured"),
    @JsonSubTypes.Type(value = MetadataRecord.TopicDeleted.class, name = "topic-deleted"),
    @JsonSubTypes.Type(value = MetadataRecord.PartitionChanged.class, name = "partition-changed"),
    @JsonSubTypes.Type(value = MetadataRecord.ProducerIdsGiven.class, name = "producer-ids-given"),
    @JsonSubTypes.Type(value = MetadataRecord.NoOperation.class, name = "no-operation"),
    @JsonSubTypes.Type(value = MetadataRecord.AclCreated.class, name = "acl-created"),
    @JsonSubTypes.Type(value = MetadataRecord.AclDeleted.class, name = "acl-deleted"),
    @JsonSubTypes.Type(value = MetadataRecord.NodeChanged.class, name = "node-changed"),
    @JsonSubTypes.Type(value = MetadataRecord.DirectoriesSeen.class, name = "directories-seen"),
    @JsonSubTypes.Type(value = MetadataRecord.SettingsChanged.class, name = "settings-changed"),
    @JsonSubTypes.Type(value = MetadataRecord.QuorumRecovered.class, name = "quorum-recovered"),
    @JsonSubTypes.Type(
        value = MetadataRecord.RecognizedClusterChanged.class,
        name = "recognized-cluster-changed"),
    @JsonSubTypes.Type(value = MetadataRecord.BackupsChanged.class, name = "backups-changed"),
    @JsonSubTypes.Type(
        value = MetadataRecord.StoreWriterChanged.class,
        name = "store-writer-changed"),
    @JsonSubTypes.Type(value = MetadataRecord.RestoreChanged.class, name = "restore-changed"),
    @JsonSubTypes.Type(value = MetadataRecord.RestoreOrdered.class, name = "restore-ordered"),
    @JsonSubTypes.Type(value = MetadataRecord.OriginChanged.class, name = "origin-changed"),
    @JsonSubTypes.Type(value = MetadataRecord.TopicRestored.class, name = "topic-restored"),
    @JsonSubTypes.Type(value = MetadataRecord.HostingChanged.class, name = "hosting-changed"),
    @JsonSubTypes.Type(value = MetadataRecord.ChangeCompleted.class, name = "change-completed"),
  })
  private interface Kinds {}

  /**
   * Makes Jackson write a {@link PartitionState} as an array without field names. A broker failure
   * writes a record for each of that broker's partitions, so these records must stay small.
   */
  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  @JsonPropertyOrder({
    "replicas",
    "isr",
    "elr",
    "leader",
    "leaderEpoch",
    "partitionEpoch",
    "recovering",
    "adding",
    "removing",
    "offline",
    "uncleanEpoch",
    "pinned",
    "lastKnownElr",
    "provisional"
  })
  private interface ByPosition {}
}
