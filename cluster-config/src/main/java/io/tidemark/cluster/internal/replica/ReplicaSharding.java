package io.tidemark.cluster.internal.replica;

import akka.actor.PoisonPill;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.javadsl.Adapter;
import akka.cluster.sharding.typed.ClusterShardingSettings;
import akka.cluster.sharding.typed.ShardingEnvelope;
import akka.cluster.sharding.typed.ShardingMessageExtractor;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.cluster.typed.Cluster;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.internal.HostSettingsCheck;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.partition.actor.PartitionReplica;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Runs a node's partition replicas as entities of Akka Cluster Sharding. The entity {@code <topic
 * id>-<partition>@<broker>:<uid>} belongs to the shard {@code <broker>:<uid>}.
 *
 * <p>The uid is that of the node's actor system, so a node gets a new shard when it restarts.
 * Reusing the old shard after a crash would delay the replicas until the split brain resolver's
 * removal margin had passed.
 *
 * <p>The shard type has its own cluster role. Its coordinator therefore runs on the oldest Tidemark
 * node, even if an older member has no Tidemark, and the application's shard types are unaffected.
 */
public final class ReplicaSharding {
  public static final EntityTypeKey<ReplicaMessage> KEY =
      EntityTypeKey.create(ReplicaMessage.class, "tidemark-replica");

  /**
   * The sharding settings that override the application's. The replicas must not depend on the
   * application's journal or leases, and its sharding role must not decide where their coordinator
   * runs.
   */
  private static final Config SETTING_OVERRIDES =
      ConfigFactory.parseString(
          """
          remember-entities = off
          remember-entities-store = ddata
          state-store-mode = ddata
          use-lease = ""
          coordinator-singleton-role-override = on
          coordinator-singleton.use-lease = ""
          """);

  /**
   * How long Akka delays a new coordinator, so that no entity runs on two nodes. Replicas need no
   * delay, because each can run in only one process anyway. Zero would select the downing
   * provider's margin, 20 s by default.
   */
  private static final Duration REMOVAL_MARGIN = Duration.ofMillis(1);

  /**
   * The maximum number of buffered messages, which equals the default size of a shard region's own
   * buffer.
   */
  private static final int MAX_BUFFERED_MESSAGES = 100_000;

  private final ActorRef<ShardingEnvelope<ReplicaMessage>> region;
  private final Cluster cluster;
  private final String entityIdSuffix;

  /**
   * The messages that wait until the region has registered, because the region would warn about
   * them during an ordinary start. This object's lock guards the list and the flag below.
   */
  private List<ShardingEnvelope<ReplicaMessage>> bufferedMessages = new ArrayList<>();

  private boolean isRegionRegistered;

  private ReplicaSharding(ActorRef<ShardingEnvelope<ReplicaMessage>> region, Cluster cluster) {
    this.region = region;
    this.cluster = cluster;
    this.entityIdSuffix = ":" + Long.toHexString(cluster.selfMember().uniqueAddress().longUid());
  }

  /**
   * Starts the shard region with passivation disabled. Messages that are sent directly to a replica
   * do not count as activity, so Akka would otherwise passivate busy replicas.
   */
  static ReplicaSharding start(
      ActorSystem<?> system,
      Supplier<MetadataImage> image,
      Function<PartitionId, Behavior<ReplicaMessage>> replicaFactory,
      Runnable onRegistered) {
    Config inherited = system.settings().config().getConfig("akka.cluster.sharding");
    ClusterShardingSettings settings =
        ClusterShardingSettings.fromConfig(SETTING_OVERRIDES.withFallback(inherited))
            .withRole(HostSettingsCheck.REPLICA_ROLE)
            .withNoPassivationStrategy();
    settings =
        settings.withCoordinatorSingletonSettings(
            settings.coordinatorSingletonSettings().withRemovalMargin(REMOVAL_MARGIN));
    ActorRef<ShardingEnvelope<ReplicaMessage>> region =
        ClusterSharding.get(system)
            .init(
                Entity.of(
                        KEY,
                        context ->
                            ActorFailurePolicy.OWNER_DECIDES.supervise(
                                replicaFactory.apply(partitionOf(context.getEntityId()))))
                    .withMessageExtractor(new Extractor())
                    .withSettings(settings)
                    .withEntityProps(DispatcherSelector.fromConfig("tidemark.dispatcher"))
                    .withStopMessage(new PartitionReplica.Stop())
                    .withAllocationStrategy(
                        new BrokerShardAllocationStrategy(Adapter.toClassic(system), image)));
    FatalFailureMonitor.get(system).watch(Adapter.toClassic(region));
    var sharding = new ReplicaSharding(region, Cluster.get(system));
    var coordinator = new ReplicaCoordinator(system.classicSystem(), Adapter.toClassic(region));
    coordinator.whenRegistered().thenRun(sharding::sendBufferedMessages).thenRun(onRegistered);
    coordinator.stopOnFullClusterShutdown();
    return sharding;
  }

  private synchronized void sendBufferedMessages() {
    bufferedMessages.forEach(region::tell);
    bufferedMessages = List.of();
    isRegionRegistered = true;
  }

  /**
   * Sends a message to a local replica through the shard region, which starts the replica if
   * necessary. Until the region has registered, the message is buffered, or dropped if the buffer
   * is full.
   *
   * @param brokerId this node's broker ID
   */
  synchronized void tell(PartitionId partition, int brokerId, ReplicaMessage message) {
    String persistenceId = PartitionReplica.persistenceId(partition, brokerId);
    var envelope = new ShardingEnvelope<>(persistenceId + entityIdSuffix, message);
    if (isRegionRegistered) {
      region.tell(envelope);
    } else if (bufferedMessages.size() < MAX_BUFFERED_MESSAGES) {
      bufferedMessages.add(envelope);
    }
  }

  /**
   * Stops the region and its replicas without Akka's handoff. A handoff waits for all other
   * regions, even on crashed nodes, although none of them ever sends to this node's shard.
   *
   * <p>The only member of a cluster has nobody to wait for, and leaves the stop to Akka, whose own
   * request to the region would otherwise be logged as a dead letter.
   */
  void stop() {
    if (cluster.state().members().size() != 1) {
      Adapter.toClassic(region).tell(PoisonPill.getInstance(), akka.actor.ActorRef.noSender());
    }
  }

  /**
   * Returns the partitions of the persistence IDs that name this broker's replicas, leaving out the
   * metadata log.
   */
  public static List<PartitionId> parsePartitions(int brokerId, List<String> persistenceIds) {
    Pattern idPattern =
        Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}-[0-9]{1,9}@" + brokerId);
    return persistenceIds.stream()
        .filter(id -> idPattern.matcher(id).matches())
        .map(ReplicaSharding::partitionOf)
        .filter(partition -> !partition.equals(PartitionId.METADATA))
        .toList();
  }

  private static PartitionId partitionOf(String entityId) {
    int dashIndex = entityId.lastIndexOf('-');
    int atSignIndex = entityId.lastIndexOf('@');
    return new PartitionId(
        UUID.fromString(entityId.substring(0, dashIndex)),
        Integer.parseInt(entityId.substring(dashIndex + 1, atSignIndex)));
  }

  private static final class Extractor
      extends ShardingMessageExtractor<ShardingEnvelope<ReplicaMessage>, ReplicaMessage> {
    @Override
    public String entityId(ShardingEnvelope<ReplicaMessage> envelope) {
      return envelope.entityId();
    }

    @Override
    public String shardId(String entityId) {
      return entityId.substring(entityId.lastIndexOf('@') + 1);
    }

    @Override
    public ReplicaMessage unwrapMessage(ShardingEnvelope<ReplicaMessage> envelope) {
      return envelope.message();
    }
  }
}
