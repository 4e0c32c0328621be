package io.tidemark.internal.protocol.metadata;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.tidemark.common.Acl;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.codec.OptionalField;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.internal.version.FeatureLevel;
import io.tidemark.internal.version.SinceFeatureLevel;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.UUID;

/**
 * A change to the cluster's metadata, such as a new topic or a new partition leader, as the
 * controller writes it to the quorum's log. Each node applies these records in order to build its
 * in-memory view of the metadata, the {@code MetadataImage}.
 */
public sealed interface MetadataRecord {

  /**
   * The first record of each leader epoch. When it is committed, all records before it are
   * committed too (Raft §8).
   */
  record LeaderStarted(int leaderId, int epoch) implements MetadataRecord {}

  /** A new broker, which is fenced at first. Its broker epoch is this record's offset. */
  record BrokerRegistered(
      int brokerId,
      UUID incarnation,
      UUID directoryId,
      String address,
      int livenessPort,
      String rack,
      int maxMessageBytes,
      String kafkaAddress,
      int clientPort,
      String version,
      int minLevel,
      int maxLevel)
      implements MetadataRecord {

    public BuildVersion buildVersion() {
      return new BuildVersion(version, minLevel, maxLevel);
    }
  }

  /**
   * The controller has taken a broker out of service.
   *
   * @param expired whether the broker's session timed out; otherwise its process was reported dead,
   *     or another process has taken its ID
   */
  record BrokerFenced(int brokerId, long brokerEpoch, boolean expired) implements MetadataRecord {}

  /**
   * The session of a broker that was already fenced on a report of its death has timed out. Unlike
   * the report, this proves that the broker's lease for running entities has expired.
   */
  record SessionExpired(int brokerId, long brokerEpoch) implements MetadataRecord {}

  record BrokerUnfenced(int brokerId, long brokerEpoch) implements MetadataRecord {}

  /** The broker is handing over its leaderships, and gets no new ones until it registers again. */
  record BrokerShuttingDown(int brokerId, long brokerEpoch) implements MetadataRecord {}

  /** The broker has finished starting, so an expired session now suffices to revoke its lease. */
  record BrokerStarted(int brokerId, long brokerEpoch) implements MetadataRecord {}

  /** Other nodes take over the broker's entities. It gets no lease until it registers again. */
  record LeaseRevoked(int brokerId, long brokerEpoch) implements MetadataRecord {}

  /** An operator has removed the broker. It was fenced, and had no replicas. */
  record BrokerUnregistered(int brokerId, long brokerEpoch) implements MetadataRecord {}

  /** A broker in a snapshot, which replaces its registration and all later changes. */
  record BrokerSnapshot(
      int brokerId,
      long brokerEpoch,
      UUID incarnation,
      UUID directoryId,
      String address,
      int livenessPort,
      String rack,
      int maxMessageBytes,
      boolean fenced,
      boolean shuttingDown,
      boolean interrupted,
      boolean expired,
      String kafkaAddress,
      int clientPort,
      boolean revoked,
      String version,
      int minLevel,
      int maxLevel)
      implements MetadataRecord {
    public BuildVersion buildVersion() {
      return new BuildVersion(version, minLevel, maxLevel);
    }
  }

  /**
   * A new topic. Its partitions follow as {@link PartitionChanged} records.
   *
   * @param configs the topic's own settings
   * @param defaults the controller's defaults at that time
   */
  record TopicCreated(
      String name,
      UUID topicId,
      Map<String, String> configs,
      Map<String, String> defaults,
      ReplicaCount replicas)
      implements MetadataRecord {
    public TopicCreated {
      configs = Map.copyOf(configs);
      defaults = Map.copyOf(defaults);
    }

    /** Creates the record for a topic with the built-in defaults and a fixed number of replicas. */
    public TopicCreated(String name, UUID topicId, Map<String, String> configs) {
      this(name, topicId, configs, Map.of(), ReplicaCount.FIXED);
    }
  }

  /**
   * Replaces a topic's own settings.
   *
   * @param hasGrown whether the topic got further partitions while it may have had records, so that
   *     the records of one key may be in several partitions
   */
  record TopicConfigured(
      UUID topicId,
      Map<String, String> configs,
      @OptionalField
          @JsonInclude(Include.NON_DEFAULT)
          @SinceFeatureLevel(value = 2, ignorable = true)
          boolean hasGrown)
      implements MetadataRecord {
    public TopicConfigured {
      configs = Map.copyOf(configs);
    }

    public TopicConfigured(UUID topicId, Map<String, String> configs) {
      this(topicId, configs, /* hasGrown= */ false);
    }
  }

  /**
   * Removes a topic with its partitions. A metadata snapshot keeps this record, although it no
   * longer contains the topic.
   */
  record TopicDeleted(UUID topicId) implements MetadataRecord {}

  /** The complete new state of a new or changed partition. */
  record PartitionChanged(PartitionId partition, PartitionState state) implements MetadataRecord {}

  /**
   * From here on, the formats of this level may be used (KIP-778). It is the first record of a
   * snapshot, so that an older build stops before a record that it does not know.
   */
  record FeatureLevelSet(FeatureLevel level) implements MetadataRecord {}

  /** The cluster's ID in a snapshot. In the log, it comes from the first registration. */
  record ClusterNamed(UUID clusterId) implements MetadataRecord {}

  /**
   * Changes nothing. When it is committed, its controller is known to have been the active one when
   * it was written.
   */
  record NoOperation() implements MetadataRecord {}

  /**
   * Tells later controllers that a requested change was carried out, so that they do not repeat it.
   *
   * @param offset where this record is in the log, which a snapshot would otherwise not tell
   */
  @SinceFeatureLevel(2)
  record ChangeCompleted(UUID changeId, long offset) implements MetadataRecord {}

  /** All producer IDs below {@code next} are already assigned. */
  record ProducerIdsGiven(long next) implements MetadataRecord {}

  record AclCreated(Acl acl) implements MetadataRecord {}

  record AclDeleted(Acl acl) implements MetadataRecord {}

  /** The complete new state of a registered broker's node. */
  record NodeChanged(int brokerId, NodeState state) implements MetadataRecord {}

  /**
   * Records how much metadata each storage directory is known to have. It replaces all earlier
   * records of this type.
   */
  record DirectoriesSeen(List<DirectorySeen> directories) implements MetadataRecord {
    public DirectoriesSeen {
      directories = List.copyOf(directories);
    }
  }

  /** This directory has flushed all metadata below the offset, and that metadata is committed. */
  record DirectorySeen(UUID directoryId, long offset) {}

  /** Replaces all settings of one owner. */
  record SettingsChanged(SettingsOwner owner, Map<String, String> values)
      implements MetadataRecord {
    public SettingsChanged {
      values = Map.copyOf(values);
    }

    /** Describes the record without the settings' values, because they may be credentials. */
    @Override
    public String toString() {
      return "SettingsChanged[owner=%s, names=%s]".formatted(owner, new TreeSet<>(values.keySet()));
    }
  }

  /** An operator has made this broker the only voter, because most voters were lost. */
  record QuorumRecovered(int brokerId) implements MetadataRecord {}

  /** The complete new state of the Akka cluster that the quorum recognizes. */
  record RecognizedClusterChanged(RecognizedCluster cluster) implements MetadataRecord {}

  /** The new state of the continuous backup. */
  record BackupsChanged(BackupStatus status) implements MetadataRecord {}

  /** Updates the cluster's right to write to its folder in the backup store. */
  record StoreWriterChanged(StoreOwnership writer) implements MetadataRecord {}

  /** The new state of the restore. In the phase NONE, no topic counts as restored any more. */
  record RestoreChanged(RestoreState restore) implements MetadataRecord {}

  /**
   * Records the {@code tidemark.restore} settings with which a node of a new cluster has started.
   */
  record RestoreOrdered(int brokerId, RestoreOrder order) implements MetadataRecord {}

  /** Records from which cluster's backup this cluster was restored. */
  record OriginChanged(RestoreOrigin origin) implements MetadataRecord {}

  /**
   * Marks a topic as restored from a backup.
   *
   * @param filling whether the topic's replicas are still copying records from that backup
   */
  record TopicRestored(UUID topicId, boolean filling) implements MetadataRecord {}

  /**
   * Records which nodes run the state machine type or journal of this topic. It replaces the
   * earlier records of this type for the same topic name.
   */
  record HostingChanged(String topic, StateMachineHosts hosting) implements MetadataRecord {}
}
