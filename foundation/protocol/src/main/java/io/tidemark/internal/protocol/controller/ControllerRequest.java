package io.tidemark.internal.protocol.controller;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.tidemark.common.Acl;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.Backup;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.CollisionSafeMaps;
import io.tidemark.internal.protocol.MayBeNull;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.codec.OptionalField;
import io.tidemark.internal.protocol.metadata.BackupTask;
import io.tidemark.internal.protocol.metadata.MetadataOffsets;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.protocol.metadata.SettingsOwner;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import io.tidemark.internal.settings.TopicSettingAliases;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.internal.version.SinceFeatureLevel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The requests that brokers and clients send to the active controller, for example to register a
 * broker, change an ISR or create a topic. A request that clients may send names the permission
 * that it needs.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
@JsonSubTypes({
  @JsonSubTypes.Type(value = ControllerRequest.RegisterBroker.class, name = "register-broker"),
  @JsonSubTypes.Type(value = ControllerRequest.ReportLostLogs.class, name = "report-lost-logs"),
  @JsonSubTypes.Type(value = ControllerRequest.UnregisterBroker.class, name = "unregister-broker"),
  @JsonSubTypes.Type(value = ControllerRequest.Heartbeat.class, name = "heartbeat"),
  @JsonSubTypes.Type(value = ControllerRequest.BrokerDied.class, name = "broker-died"),
  @JsonSubTypes.Type(value = ControllerRequest.ConfirmSession.class, name = "confirm-session"),
  @JsonSubTypes.Type(
      value = ControllerRequest.ConfirmForeignEpoch.class,
      name = "confirm-foreign-epoch"),
  @JsonSubTypes.Type(
      value = ControllerRequest.ConfirmMetadataOffset.class,
      name = "confirm-metadata-offset"),
  @JsonSubTypes.Type(value = ControllerRequest.RevokeLease.class, name = "revoke-lease"),
  @JsonSubTypes.Type(value = ControllerRequest.ClaimRecognition.class, name = "claim-recognition"),
  @JsonSubTypes.Type(value = ControllerRequest.AddClusterMember.class, name = "add-cluster-member"),
  @JsonSubTypes.Type(
      value = ControllerRequest.RemoveClusterMembers.class,
      name = "remove-cluster-members"),
  @JsonSubTypes.Type(value = ControllerRequest.ReportReplicas.class, name = "report-replicas"),
  @JsonSubTypes.Type(value = ControllerRequest.StepAside.class, name = "step-aside"),
  @JsonSubTypes.Type(value = ControllerRequest.ResignController.class, name = "resign-controller"),
  @JsonSubTypes.Type(value = ControllerRequest.CreateTopic.class, name = "create-topic"),
  @JsonSubTypes.Type(
      value = ControllerRequest.CreateInternalTopic.class,
      name = "create-internal-topic"),
  @JsonSubTypes.Type(value = ControllerRequest.AlterPartition.class, name = "alter-partition"),
  @JsonSubTypes.Type(value = ControllerRequest.AlterPartitions.class, name = "alter-partitions"),
  @JsonSubTypes.Type(
      value = ControllerRequest.AlterPartitionReassignment.class,
      name = "alter-partition-reassignment"),
  @JsonSubTypes.Type(value = ControllerRequest.AddVoter.class, name = "add-voter"),
  @JsonSubTypes.Type(value = ControllerRequest.DeleteTopic.class, name = "delete-topic"),
  @JsonSubTypes.Type(value = ControllerRequest.CreatePartitions.class, name = "create-partitions"),
  @JsonSubTypes.Type(
      value = ControllerRequest.AlterTopicConfigs.class,
      name = "alter-topic-configs"),
  @JsonSubTypes.Type(
      value = ControllerRequest.DescribeTopicConfigs.class,
      name = "describe-topic-configs"),
  @JsonSubTypes.Type(value = ControllerRequest.ElectLeader.class, name = "elect-leader"),
  @JsonSubTypes.Type(value = ControllerRequest.DrainBroker.class, name = "drain-broker"),
  @JsonSubTypes.Type(value = ControllerRequest.ActivateBroker.class, name = "activate-broker"),
  @JsonSubTypes.Type(value = ControllerRequest.ReportDisk.class, name = "report-disk"),
  @JsonSubTypes.Type(value = ControllerRequest.RaiseLevel.class, name = "raise-level"),
  @JsonSubTypes.Type(value = ControllerRequest.UnpinTopic.class, name = "unpin-topic"),
  @JsonSubTypes.Type(value = ControllerRequest.AlterSettings.class, name = "alter-settings"),
  @JsonSubTypes.Type(value = ControllerRequest.DescribeQuorum.class, name = "describe-quorum"),
  @JsonSubTypes.Type(value = ControllerRequest.RemoveVoter.class, name = "remove-voter"),
  @JsonSubTypes.Type(value = ControllerRequest.InitProducerId.class, name = "init-producer-id"),
  @JsonSubTypes.Type(value = ControllerRequest.AlterAcls.class, name = "alter-acls"),
  @JsonSubTypes.Type(value = ControllerRequest.ListAcls.class, name = "list-acls"),
  @JsonSubTypes.Type(value = ControllerRequest.RunBackupTask.class, name = "run-backup-task"),
  @JsonSubTypes.Type(value = ControllerRequest.DescribeBackups.class, name = "describe-backups"),
  @JsonSubTypes.Type(value = ControllerRequest.FinishRestore.class, name = "finish-restore"),
  @JsonSubTypes.Type(value = ControllerRequest.HostState.class, name = "host-state"),
  @JsonSubTypes.Type(
      value = ControllerRequest.RemoveMachineType.class,
      name = "remove-machine-type"),
  @JsonSubTypes.Type(value = ControllerRequest.TicketedChange.class, name = "ticketed-change")
})
public sealed interface ControllerRequest extends Request<ControllerResponse> {

  /**
   * Returns the permission that the sender of this request needs. By default, that is the
   * permission that only nodes have. The requests that clients may send override this.
   */
  default RequiredPermission requiredPermission() {
    return RequiredPermission.CLUSTER_ACTION;
  }

  /** Returns whether the controller only checks the request, and changes nothing. */
  default boolean validateOnly() {
    return false;
  }

  @Override
  default ControllerResponse errorResponse(ErrorCode error, String reason) {
    return new ControllerResponse.Failed(error, reason);
  }

  /** Returns the change inside a {@link TicketedChange}, and any other request itself. */
  default ControllerRequest content() {
    return this;
  }

  /**
   * A change that an operator or an application requests. Repeating it would undo whatever was
   * changed in between, so its sender passes it through a {@link ChangeCall}.
   */
  sealed interface Change extends ControllerRequest {
    /** How long a native client waits for a response before it also asks another broker. */
    Duration RETRY_AFTER = Duration.ofSeconds(5);

    /** Returns false if this request only reads or checks, so that a late copy does no harm. */
    default boolean needsTicket() {
      return !validateOnly();
    }
  }

  /**
   * One copy of a change, which the controller carries out only if it has not decided another copy,
   * and only while the ticket is valid.
   *
   * @param changeId is the same in all copies of one call, whichever ticket they have
   * @param earlierCopiesOffset the metadata offset of the call's first ticket, or {@link
   *     MetadataOffsets#NONE} if this is the first ticket
   */
  @SinceFeatureLevel(2)
  record TicketedChange(UUID changeId, ChangeTicket ticket, long earlierCopiesOffset, Change change)
      implements ControllerRequest {
    @Override
    public ControllerRequest content() {
      return change;
    }

    @Override
    public RequiredPermission requiredPermission() {
      return change.requiredPermission();
    }
  }

  /**
   * Registers a broker whose process has started (KIP-631).
   *
   * @param incarnation a new ID for each start of the process
   * @param clusterId the cluster to which the directory's data belongs; null when it has none yet
   * @param address {@code host:port} of its actor system
   * @param livenessPort the port for other nodes, which is open while the process lives
   * @param maxMessageBytes maximum message size of its transport
   * @param clean whether all acknowledged writes are certainly still there since the last run
   * @param lost partitions whose replicas' logs have disappeared from the directory since the last
   *     run. A message lists at most {@link #MAX_LOST}; see {@link ReportLostLogs}
   * @param kafkaAddress {@code host:port} for Kafka's clients, empty when it takes none
   * @param clientPort the port for Tidemark's clients, on the host of its address; 0 for none
   * @param withoutStorage whether its directory ends with its process
   * @param metadataOffset how much of the metadata log the broker has applied. It replaces only a
   *     registration that it has read, so a late request of a dead process replaces no live one
   * @param version the broker's release, which forms its {@link BuildVersion} together with {@code
   *     minLevel} and {@code maxLevel}
   * @param restore the node's {@code tidemark.restore} settings, which only a new cluster uses
   * @param withoutServices whether the process lacks the module {@code tidemark-services}
   */
  record RegisterBroker(
      int brokerId,
      UUID incarnation,
      UUID directoryId,
      @MayBeNull @Nullable UUID clusterId,
      String address,
      int livenessPort,
      String rack,
      int maxMessageBytes,
      boolean clean,
      List<PartitionId> lost,
      String kafkaAddress,
      int clientPort,
      boolean withoutStorage,
      long metadataOffset,
      String version,
      int minLevel,
      int maxLevel,
      RestoreOrder restore,
      @OptionalField @JsonInclude(Include.NON_DEFAULT) boolean withoutServices)
      implements ControllerRequest {
    /** Keeps the request within the smallest frame size that a node may have. */
    public static final int MAX_LOST = 2_000;

    public BuildVersion buildVersion() {
      return new BuildVersion(version, minLevel, maxLevel);
    }

    /**
     * Returns a copy that reports the broker as having applied the metadata log up to this offset.
     */
    public RegisterBroker withMetadataOffset(long offset) {
      return copy(lost, offset);
    }

    /** Returns a copy that lists only the lost logs from one index up to another. */
    public RegisterBroker withLostLogs(int fromIndex, int toIndex) {
      return copy(List.copyOf(lost.subList(fromIndex, toIndex)), metadataOffset);
    }

    private RegisterBroker copy(List<PartitionId> lostLogs, long offset) {
      return new RegisterBroker(
          brokerId,
          incarnation,
          directoryId,
          clusterId,
          address,
          livenessPort,
          rack,
          maxMessageBytes,
          clean,
          lostLogs,
          kafkaAddress,
          clientPort,
          withoutStorage,
          offset,
          version,
          minLevel,
          maxLevel,
          restore,
          withoutServices);
    }
  }

  /**
   * Reports a part of the lost logs of a broker that has too many for one {@link RegisterBroker}.
   * The broker registers with the last part, after the controller has confirmed all others.
   */
  record ReportLostLogs(RegisterBroker registration) implements ControllerRequest {}

  /**
   * Keeps a broker's session alive, and reports the broker's state to the controller.
   *
   * @param metadataOffset how much of the metadata log the broker has applied
   * @param wantFence whether it asks not to be unfenced yet, because it is starting and a peer has
   *     not reached it. This never fences a broker that is in service
   * @param wantShutdown whether it requests a controlled shutdown: it wants to hand over its
   *     leaderships
   * @param loaded partitions whose hot standbys on this broker could lead at once
   */
  record Heartbeat(
      int brokerId,
      long brokerEpoch,
      long metadataOffset,
      boolean wantFence,
      boolean wantShutdown,
      List<PartitionId> loaded,
      ClockReading clock)
      implements ControllerRequest {}

  /** Reports that another node has detected that this broker's process has exited. */
  record BrokerDied(int brokerId, UUID incarnation) implements ControllerRequest {}

  /**
   * Asks for proof that the quorum considers this process of the broker (its incarnation) alive. It
   * is needed for work that only one node may do. A heartbeat is not a proof, because a replaced
   * controller may still respond to it.
   *
   * @param completesStart whether the broker also reports that it has finished starting
   * @param missedResponse whether the broker's previous request is still unanswered
   */
  record ConfirmSession(
      int brokerId, UUID incarnation, boolean completesStart, boolean missedResponse)
      implements ControllerRequest {
    /** Creates a request that only renews the lease. */
    public ConfirmSession(int brokerId, UUID incarnation) {
      this(brokerId, incarnation, /* completesStart= */ false, /* missedResponse= */ false);
    }
  }

  /**
   * Ends a broker's session lease permanently, so that other nodes may take over its work.
   *
   * @param heirId a broker that stays in service
   * @param metadataOffset how much of the metadata log the sender had applied when it decided. The
   *     controller rejects the request if either broker, or the controller itself, has changed
   *     since
   */
  record RevokeLease(int brokerId, int heirId, long metadataOffset) implements ControllerRequest {}

  /**
   * Asks the quorum to recognize the sender's Akka cluster in place of the previous one, if that
   * has ended.
   *
   * @param uid the UID of the sender's actor system
   * @param knownEpoch the epoch of the recognized cluster in the sender's metadata. The request has
   *     no effect if another cluster has been recognized since
   * @param hasJoined whether the sender is in an Akka cluster that contains no recognized member.
   *     Otherwise it is in no cluster, and forms one if the claim succeeds
   * @param refusingConnections the UIDs of the recognized members whose hosts refuse connections to
   *     them, as they do after a process has exited
   * @param downingTimeMs how long Akka needs to down a member that is cut off, according to the
   *     sender's settings
   * @param hasFastFailover whether the application's entities and singletons need a lease
   */
  record ClaimRecognition(
      long uid,
      long knownEpoch,
      boolean hasJoined,
      List<Long> refusingConnections,
      long downingTimeMs,
      boolean hasFastFailover)
      implements ControllerRequest {}

  /**
   * Adds the sender to the recognized Akka cluster.
   *
   * @param uid the UID of the sender's actor system
   * @param knownMember the UID of a recognized member that is in the sender's Akka cluster
   */
  record AddClusterMember(long uid, long knownMember) implements ControllerRequest {}

  /**
   * Reports that Akka has removed members from the recognized cluster.
   *
   * @param uid the UID of the sender's actor system, which must be a recognized member
   * @param removed the UIDs of the removed members
   */
  record RemoveClusterMembers(long uid, List<Long> removed) implements ControllerRequest {}

  /**
   * Takes offline each replica that this broker leads, if another replica is in sync. A broker
   * sends this request when its disk hangs, is slow or is full. {@link ReportReplicas} brings the
   * replicas online again.
   *
   * @param keepsMinInsync whether a replica stays online if the ISR would fall below its minimum
   *     size without that replica
   */
  record StepAside(int brokerId, long brokerEpoch, boolean keepsMinInsync)
      implements ControllerRequest {}

  /** Makes the controller resign if it runs on this broker, whose disk hangs. */
  record ResignController(int brokerId) implements ControllerRequest {}

  /**
   * Reports replicas whose logs have failed, or work again (KIP-112, KIP-858). Each list has at
   * most {@link #MAX_REPLICAS}.
   *
   * @param damaged replicas with unreadable records; they are restored from other replicas after
   *     the controller has removed them from ISR and ELR
   */
  record ReportReplicas(
      int brokerId,
      long brokerEpoch,
      List<PartitionId> offline,
      List<PartitionId> damaged,
      List<PartitionId> online)
      implements ControllerRequest {
    public static final int MAX_REPLICAS = 500;
  }

  /**
   * Creates a topic.
   *
   * @param topicId chosen by the client, and new for each creation; the controller recognises a
   *     retry by it
   * @param replicationFactor the initial number of replicas, or 0 for as many of the wanted
   *     replicas as there are nodes
   * @param configs settings of the topic by name, see {@code TopicConfig}. They are translated with
   *     {@link TopicSettingAliases}
   * @param assignment the replicas of each partition; empty lets the controller choose
   * @param wantedReplicas the number up to which replicas are added as nodes join, or 0 to add none
   * @param comparesExisting whether an existing topic is compared with this request, and reported
   *     as {@link ControllerResponse.TopicCompared}
   * @param lengthensRetention whether the request creates nothing, and only raises the retention
   *     limits of the existing topic to those in {@code configs}
   */
  record CreateTopic(
      UUID topicId,
      String name,
      int partitions,
      int replicationFactor,
      Map<String, String> configs,
      List<List<Integer>> assignment,
      boolean validateOnly,
      int wantedReplicas,
      @OptionalField
          @JsonInclude(Include.NON_DEFAULT)
          @SinceFeatureLevel(value = 2, ignorable = true)
          boolean comparesExisting,
      @OptionalField
          @JsonInclude(Include.NON_DEFAULT)
          @SinceFeatureLevel(value = 2, ignorable = true)
          boolean lengthensRetention)
      implements Change {
    public CreateTopic {
      if (configs != null) {
        configs = TopicSettingAliases.toStored(configs);
      }
      assignment = assignment.stream().map(List::copyOf).toList();
    }

    /** Creates a request that fails if the topic exists. */
    public CreateTopic(
        UUID topicId,
        String name,
        int partitions,
        int replicationFactor,
        Map<String, String> configs,
        List<List<Integer>> assignment,
        boolean validateOnly,
        int wantedReplicas) {
      this(
          topicId,
          name,
          partitions,
          replicationFactor,
          configs,
          assignment,
          validateOnly,
          wantedReplicas,
          /* comparesExisting= */ false,
          /* lengthensRetention= */ false);
    }

    /** Creates a request that lets the controller place the topic's replicas. */
    public CreateTopic(
        UUID topicId,
        String name,
        int partitions,
        int replicationFactor,
        Map<String, String> configs) {
      this(
          topicId,
          name,
          partitions,
          replicationFactor,
          configs,
          /* assignment= */ List.of(),
          /* validateOnly= */ false,
          /* wantedReplicas= */ 0);
    }

    /**
     * Returns a copy for a topic that gains replicas, up to this number, as nodes join the cluster.
     */
    public CreateTopic withWantedReplicas(int wanted) {
      return withReplicas(replicationFactor, wanted);
    }

    /**
     * Returns a copy with this initial replication factor, which grows to {@code wanted} as nodes
     * join.
     */
    public CreateTopic withReplicas(int initial, int wanted) {
      return copy(initial, wanted, comparesExisting, lengthensRetention);
    }

    /** Returns a copy that creates the topic, or else compares the existing topic with it. */
    public CreateTopic orCompare() {
      return copy(replicationFactor, wantedReplicas, /* compares= */ true, /* lengthens= */ false);
    }

    /** Returns a copy that only lengthens the retention of the existing topic. */
    public CreateTopic onlyLengtheningRetention() {
      return copy(replicationFactor, wantedReplicas, /* compares= */ false, /* lengthens= */ true);
    }

    private CreateTopic copy(int initial, int wanted, boolean compares, boolean lengthens) {
      return new CreateTopic(
          topicId,
          name,
          partitions,
          initial,
          configs,
          assignment,
          validateOnly,
          wanted,
          compares,
          lengthens);
    }

    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.topic(
          lengthensRetention ? Operation.ALTER_CONFIGS : Operation.CREATE, name);
    }
  }

  /**
   * Creates an internal topic if it does not exist.
   *
   * @param topicId chosen by the client; used if the topic does not exist yet
   * @param brokers expected number of brokers; the creation waits until enough of them are
   *     registered for all replicas
   */
  record CreateInternalTopic(String name, UUID topicId, int partitions, int brokers)
      implements ControllerRequest {
    /**
     * The number of partitions of an internal topic. It must never change in a cluster, because it
     * determines the coordinator of each group ID and transactional ID.
     */
    public static final int PARTITIONS = 8;
  }

  /**
   * A leader's proposal for a new ISR (KIP-497, KIP-903).
   *
   * @param brokerEpoch the broker epoch of the leader
   * @param isr the proposed members, each with the broker epoch from its last fetch
   */
  record AlterPartition(
      PartitionId partition,
      int leaderId,
      long brokerEpoch,
      int leaderEpoch,
      int partitionEpoch,
      List<IsrMember> isr,
      boolean recovering)
      implements ControllerRequest {}

  /**
   * The proposals of one broker's leaders. The controller decides each one by itself, and commits
   * all changes together.
   *
   * @param proposals at most {@link #MAX_PROPOSALS}
   */
  record AlterPartitions(List<AlterPartition> proposals) implements ControllerRequest {
    /** Keeps the request and its response within the smallest frame size of a node. */
    public static final int MAX_PROPOSALS = 400;
  }

  /** A proposed member of the ISR. */
  record IsrMember(int brokerId, long brokerEpoch) {}

  /**
   * Moves a partition to other brokers (KIP-455). The controller responds when the move has
   * started; the partition's state shows its progress.
   *
   * @param topic name of the topic, because only the controller may know the ID of a new topic
   * @param replicas the target brokers with the preferred leader first; null cancels the current
   *     reassignment
   */
  record AlterPartitionReassignment(
      String topic, int partition, @MayBeNull @Nullable List<Integer> replicas) implements Change {
    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.cluster(Operation.ALTER);
    }
  }

  /** Deletes a topic. With its ID, a late retry cannot delete a newer topic of the same name. */
  record DeleteTopic(String topic, UUID topicId) implements Change {
    public DeleteTopic {
      Objects.requireNonNull(topicId, "topicId");
    }

    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.topic(Operation.DELETE, topic);
    }
  }

  /**
   * Adds partitions to a topic (KIP-195).
   *
   * @param count the new total
   * @param assignment the replicas of each new partition; empty lets the controller choose
   */
  record CreatePartitions(
      String topic, int count, List<List<Integer>> assignment, boolean validateOnly)
      implements Change {
    public CreatePartitions {
      assignment = assignment.stream().map(List::copyOf).toList();
    }

    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.topic(Operation.ALTER, topic);
    }
  }

  /**
   * Changes settings of a topic (KIP-339).
   *
   * @param reset settings that get their defaults again, unless they are also in {@code set}
   */
  record AlterTopicConfigs(
      String topic, Map<String, String> set, List<String> reset, boolean validateOnly)
      implements Change {
    public AlterTopicConfigs {
      set = CollisionSafeMaps.copyOf(TopicSettingAliases.toStored(set));
      reset = reset.stream().map(TopicSettingAliases::storedNameOf).toList();
    }

    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.topic(Operation.ALTER_CONFIGS, topic);
    }
  }

  /**
   * Asks the quorum to confirm that a partition has never reached a leader epoch, which shows that
   * a reader's position comes from another cluster. The request fails if the epoch was reached.
   *
   * @param topic the name of the partition's topic, for authorization
   */
  record ConfirmForeignEpoch(String topic, PartitionId partition, int leaderEpoch)
      implements ControllerRequest {
    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.topic(Operation.READ, topic);
    }
  }

  /**
   * Asks where the committed metadata log ends. The controller responds only after the voters have
   * confirmed that it still leads, so the offset in the response's envelope covers everything that
   * was committed before the request.
   *
   * @param wantsTicket whether the sender also asks for a {@link ChangeTicket}. This is a field and
   *     not a request of its own, because a node that knows no tickets still responds to it
   */
  record ConfirmMetadataOffset(
      @OptionalField
          @JsonInclude(Include.NON_DEFAULT)
          @SinceFeatureLevel(value = 2, ignorable = true)
          boolean wantsTicket)
      implements ControllerRequest {
    public ConfirmMetadataOffset() {
      this(/* wantsTicket= */ false);
    }

    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.NONE;
    }
  }

  /** Requests the settings of a topic. */
  record DescribeTopicConfigs(String topic) implements ControllerRequest {
    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.topic(Operation.DESCRIBE_CONFIGS, topic);
    }
  }

  /**
   * Elects a partition's leader (KIP-460). It also succeeds when no election is needed.
   *
   * @param unclean true gives a partition without a leader any live replica; false elects the first
   *     replica
   */
  record ElectLeader(String topic, int partition, boolean unclean) implements Change {
    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.cluster(Operation.ALTER);
    }
  }

  /** Moves a broker's replicas and its vote to other brokers, and gives it no new ones. */
  record DrainBroker(int brokerId) implements Change {
    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.cluster(Operation.ALTER);
    }
  }

  /** Undoes {@link DrainBroker}. */
  record ActivateBroker(int brokerId) implements Change {
    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.cluster(Operation.ALTER);
    }
  }

  /** Reports how full a broker's disk is. */
  record ReportDisk(int brokerId, NodeState.Disk disk) implements ControllerRequest {
    public ReportDisk {
      Objects.requireNonNull(disk, "disk");
    }
  }

  /** Lets the controller move the topic's replicas for balance, although an operator chose them. */
  record UnpinTopic(String topic) implements Change {
    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.cluster(Operation.ALTER);
    }
  }

  /**
   * Changes settings of brokers, quotas or credentials (KIP-226, KIP-546, KIP-554).
   *
   * @param reset settings to remove, unless they are also in {@code set}
   */
  record AlterSettings(
      SettingsOwner owner, Map<String, String> set, List<String> reset, boolean validateOnly)
      implements Change {
    /**
     * The name of the cluster-wide setting that pauses the controller's automatic reassignments.
     */
    public static final String MOVES_PAUSED = "tidemark.moves.paused";

    public AlterSettings {
      Objects.requireNonNull(owner, "owner");
      set = CollisionSafeMaps.copyOf(set);
      reset = List.copyOf(reset);
    }

    /** Creates the request that pauses or resumes the controller's automatic reassignments. */
    public static AlterSettings pauseMoves(boolean paused) {
      Map<String, String> set = paused ? Map.of(MOVES_PAUSED, "true") : Map.of();
      return new AlterSettings(SettingsOwner.ALL_BROKERS, set, List.of(MOVES_PAUSED), false);
    }

    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.cluster(
          owner.kind() == SettingsOwner.Kind.SCRAM ? Operation.ALTER : Operation.ALTER_CONFIGS);
    }

    /** Describes the request without the settings' values, because they may be credentials. */
    @Override
    public String toString() {
      return "AlterSettings[owner=%s, set=%s, reset=%s]"
          .formatted(owner, new TreeSet<>(set.keySet()), reset);
    }
  }

  /** Raises the cluster's feature level to the highest one that all nodes support (KIP-778). */
  record RaiseLevel() implements Change {
    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.cluster(Operation.ALTER);
    }
  }

  /** Requests the state of the controller quorum. */
  record DescribeQuorum() implements ControllerRequest {
    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.cluster(Operation.DESCRIBE);
    }
  }

  /** Removes the registration of a broker that has stopped for good, and has no replicas. */
  record UnregisterBroker(int brokerId) implements Change {
    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.cluster(Operation.ALTER);
    }
  }

  /** Makes a registered broker a voter in the controller quorum (KIP-853). */
  record AddVoter(int brokerId) implements Change {
    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.cluster(Operation.ALTER);
    }
  }

  /** Removes a voter from the controller quorum (KIP-853). */
  record RemoveVoter(int brokerId) implements Change {
    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.cluster(Operation.ALTER);
    }
  }

  /** Requests a producer ID that was never used before. */
  record InitProducerId() implements ControllerRequest {
    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.cluster(Operation.IDEMPOTENT_WRITE);
    }
  }

  /** Creates and deletes access rules in one step, at most {@link Acl#MAX_PER_MESSAGE}. */
  record AlterAcls(List<Acl> create, List<Acl> delete) implements Change {
    public AlterAcls {
      create = List.copyOf(create);
      delete = List.copyOf(delete);
    }

    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.cluster(Operation.ALTER);
    }
  }

  /**
   * Lists access rules in their order.
   *
   * @param after the last rule of the previous response; null for the first request
   */
  record ListAcls(@MayBeNull @Nullable Acl after) implements ControllerRequest {
    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.cluster(Operation.DESCRIBE);
    }
  }

  /**
   * Starts a backup task, or polls its progress. The controller responds without waiting for the
   * task.
   *
   * @param id identifies the task, and stays the same in every poll
   * @param after the last backup of the previous responses; null for none
   */
  record RunBackupTask(UUID id, BackupTask task, @MayBeNull @Nullable Backup after)
      implements Change {
    public RunBackupTask {
      Objects.requireNonNull(id, "id");
      Objects.requireNonNull(task, "task");
    }

    @Override
    public boolean needsTicket() {
      return task.kind() == BackupTask.Kind.RESTORE
          || task.kind() == BackupTask.Kind.CANCEL_RESTORE;
    }

    /**
     * Requires ALTER, except for listing the cluster's own store. Even a listing needs ALTER if it
     * has a URL, because a URL can make the nodes read any location.
     */
    @Override
    public RequiredPermission requiredPermission() {
      boolean listsOwnStore = task.kind() == BackupTask.Kind.LIST && task.url().isEmpty();
      return RequiredPermission.cluster(listsOwnStore ? Operation.DESCRIBE : Operation.ALTER);
    }
  }

  /** Requests the state of the continuous backup. */
  record DescribeBackups() implements ControllerRequest {
    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.cluster(Operation.DESCRIBE);
    }
  }

  /** Resumes the work that a restore has paused, such as retention, compaction and timers. */
  record FinishRestore() implements Change {
    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.cluster(Operation.ALTER);
    }
  }

  /**
   * Declares that a node runs a state machine type or the replicated journal.
   *
   * @param topic the topic to create if it does not exist. The given settings become its defaults
   */
  record HostState(CreateTopic topic, StateMachineHosts.Host host) implements ControllerRequest {}

  /**
   * Deletes the topic of a state machine type that no node runs. The topic ID keeps a late retry
   * from deleting a newer type of the same name.
   */
  record RemoveMachineType(String type, UUID topicId) implements Change {
    public RemoveMachineType {
      Objects.requireNonNull(topicId, "topicId");
    }

    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.topic(Operation.DELETE, TopicName.MACHINES + type);
    }
  }
}
