package io.tidemark.cluster.internal.sharding.actor;

import static io.tidemark.cluster.internal.NodeAddresses.hostPort;
import static scala.jdk.javaapi.CollectionConverters.asJava;
import static scala.jdk.javaapi.CollectionConverters.asScala;

import akka.actor.ActorRef;
import akka.actor.Address;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.cluster.Cluster;
import akka.cluster.ClusterEvent.CurrentClusterState;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.cluster.sharding.ShardCoordinator;
import akka.cluster.sharding.ShardCoordinator$Internal$GetShardHome;
import akka.dispatch.Futures;
import io.tidemark.cluster.internal.sharding.AdvanceAllocation;
import io.tidemark.cluster.internal.sharding.ClusterMember;
import io.tidemark.cluster.internal.sharding.PartitionNodes;
import io.tidemark.cluster.internal.sharding.ShardIds;
import io.tidemark.cluster.internal.sharding.ShardPlacement;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.slf4j.Logger;
import scala.collection.immutable.IndexedSeq;
import scala.concurrent.Future;
import scala.concurrent.Promise;

/**
 * Answers the shard coordinator's questions with the decisions of {@link ShardPlacement}, and logs
 * why shards cannot follow their leaders. It also requests the shards that {@link
 * AdvanceAllocation} chooses. Only the coordinator's actor calls it.
 *
 * <p>This class implements the Scala trait, because the methods of the Java base class differ
 * between the supported Akka versions.
 */
final class LeaderAllocationStrategy implements ShardCoordinator.ShardAllocationStrategy {
  private static final Logger LOG = EscapingLogger.of(LeaderAllocationStrategy.class);
  private static final Set<MemberStatus> DEPARTING =
      Set.of(MemberStatus.leaving(), MemberStatus.exiting(), MemberStatus.down());

  private final String typeName;
  private final ShardedTopic topic;
  private final ShardIds shardIds;
  private final Cluster cluster;
  private final ShardPlacement placement;
  private final AdvanceAllocation advanceAllocation;

  /**
   * The allocations that wait until shards may start, by shard ID. Rejecting them instead would
   * lose the shards of remembered entities, for which no region asks again.
   */
  private final Map<String, Promise<ActorRef>> pendingAllocations = new HashMap<>();

  private boolean hasReportedForeignShard;
  private boolean hasReportedMissingNode;
  private int reportedPartitionCount;

  LeaderAllocationStrategy(String typeName, ShardedTopic topic, ShardIds shardIds) {
    this.typeName = typeName;
    this.topic = topic;
    this.shardIds = shardIds;
    this.cluster = Cluster.get(topic.system());
    this.placement = new ShardPlacement(shardIds);
    this.advanceAllocation = new AdvanceAllocation(shardIds, topic.declaredPartitions());
    this.reportedPartitionCount = topic.declaredPartitions();
  }

  @Override
  public Future<ActorRef> allocateShard(
      ActorRef requester,
      String shardId,
      scala.collection.immutable.Map<ActorRef, IndexedSeq<String>> activeRegions) {
    if (!shardIds.contains(shardId)) {
      reportForeignShard(shardId);
      // The coordinator ignores dead letters. A failed future would log an error for each retry.
      return Futures.successful(topic.system().classicSystem().deadLetters());
    }
    Map<ActorRef, IndexedSeq<String>> regions = asJava(activeRegions);
    if (!placement.mayStartShards(nodesOfShards(regions).keySet())) {
      return pendingAllocations.computeIfAbsent(shardId, id -> Promise.apply()).future();
    }
    return Futures.successful(chooseRegion(shardId, regions.keySet()));
  }

  @Override
  public Future<scala.collection.immutable.Set<String>> rebalance(
      scala.collection.immutable.Map<ActorRef, IndexedSeq<String>> allRegions,
      scala.collection.immutable.Set<String> inProgress) {
    reportWhyShardsCannotFollowLeaders();
    Map<ActorRef, IndexedSeq<String>> regions = asJava(allRegions);
    Map<String, String> shards = nodesOfShards(regions);
    Set<String> hosts = availableRegions(regions.keySet()).keySet();
    // A shard is unavailable from the start of its handoff until every region has confirmed it. A
    // region that has crashed would therefore stop a healthy shard until Akka has removed it.
    boolean mayMove =
        topic.isMetadataCurrent() && hosts.size() == regions.size() && isClusterStable();
    Set<String> shardsToStop =
        placement.chooseShardsToStop(
            shards,
            hosts,
            asJava(inProgress),
            shard -> mayMove ? nodesToFollow(shard) : PartitionNodes.UNKNOWN,
            System.nanoTime());
    if (placement.mayStartShards(shards.keySet())) {
      pendingAllocations.forEach(
          (shardId, region) -> region.success(chooseRegion(shardId, regions.keySet())));
      pendingAllocations.clear();
      // An allocation that a dead member cannot confirm would block the coordinator.
      if (mayMove) {
        advanceAllocation
            .chooseShards(shards.keySet(), hosts, this::nodesToFollow, System.nanoTime())
            .forEach(this::requestAllocation);
      }
    }
    return Futures.successful(asScala(shardsToStop).toSet());
  }

  /**
   * Asks the coordinator for a shard's location as a region would, which makes it allocate the
   * shard. Akka's public API can do that only by starting one of the application's entities.
   */
  private void requestAllocation(String shardId) {
    ActorSystem<?> system = topic.system();
    String coordinator =
        "/system/%sCoordinator/singleton/coordinator"
            .formatted(ConversionCheck.regionPathOf(system, typeName));
    system
        .classicSystem()
        .actorSelection(coordinator)
        .tell(
            new ShardCoordinator$Internal$GetShardHome(shardId),
            Adapter.toClassic(system.ignoreRef()));
  }

  private ActorRef chooseRegion(String shardId, Set<ActorRef> regions) {
    Map<String, ActorRef> available = availableRegions(regions);
    if (available.isEmpty()) {
      return regions.iterator().next();
    }
    int shard = shardIds.partitionOf(shardId).orElseThrow();
    String node = ShardPlacement.chooseNode(shard, nodesToFollow(shard), available.keySet());
    return Objects.requireNonNull(available.get(node));
  }

  private PartitionNodes nodesToFollow(int shard) {
    return topic.nodesOf(
        shardIds.followedPartition(shard, topic.declaredPartitions(), topic.currentPartitions()));
  }

  /** Returns the regions of the members that are reachable and are not leaving, by node. */
  private Map<String, ActorRef> availableRegions(Set<ActorRef> regions) {
    CurrentClusterState state = cluster.state();
    Set<String> availableNodes = new HashSet<>();
    for (Member member : state.getMembers()) {
      if (isAvailable(member, state)) {
        availableNodes.add(hostPort(member.address()));
      }
    }
    Map<String, ActorRef> available = new HashMap<>();
    regions.forEach(region -> available.put(nodeOf(region), region));
    available.keySet().retainAll(availableNodes);
    return available;
  }

  /**
   * Checks all members, because those without a region may have a proxy, which must confirm too.
   */
  private boolean isClusterStable() {
    CurrentClusterState state = cluster.state();
    List<ClusterMember> members = new ArrayList<>();
    for (Member member : state.getMembers()) {
      long uid = member.uniqueAddress().longUid();
      members.add(new ClusterMember(hostPort(member.address()), uid, isAvailable(member, state)));
    }
    return ClusterMember.allCanConfirmHandoff(members, topic.brokers());
  }

  private static boolean isAvailable(Member member, CurrentClusterState state) {
    return !DEPARTING.contains(member.status()) && !state.getUnreachable().contains(member);
  }

  private Map<String, String> nodesOfShards(Map<ActorRef, IndexedSeq<String>> regions) {
    Map<String, String> nodes = new HashMap<>();
    regions.forEach(
        (region, shards) -> {
          String node = nodeOf(region);
          asJava(shards).forEach(shard -> nodes.put(shard, node));
        });
    return nodes;
  }

  private String nodeOf(ActorRef region) {
    Address address = region.path().address();
    return hostPort(address.hasLocalScope() ? cluster.selfAddress() : address);
  }

  private void reportForeignShard(String shardId) {
    if (!hasReportedForeignShard) {
      hasReportedForeignShard = true;
      LOG.error(
          "The shard '{}' of the entity type '{}' will not start, because this node has declared {}"
              + " partitions for the topic '{}', and an entity could otherwise run in two shards."
              + " Start the type with the same method and partition count on all nodes. If they"
              + " already agree, Akka remembers the shard from an earlier release, and its"
              + " remembered entities start again only when they receive a message",
          shardId,
          typeName,
          topic.declaredPartitions(),
          topic.name());
    }
  }

  private void reportWhyShardsCannotFollowLeaders() {
    if (!topic.hasNode() && !hasReportedMissingNode) {
      hasReportedMissingNode = true;
      LOG.warn(
          "The shards of the entity type '{}' do not follow the leaders of the topic '{}', because"
              + " their coordinator runs on this member, which has no Tidemark node. Give the type"
              + " a role whose members all run a node",
          typeName,
          topic.name());
    }
    int partitionCount = topic.currentPartitions();
    if (partitionCount != reportedPartitionCount) {
      reportedPartitionCount = partitionCount;
      BackgroundFailures failures = BackgroundFailures.get(topic.system());
      String placement =
          "Placing the entities of type '%s' with topic '%s'".formatted(typeName, topic.name());
      if (partitionCount != topic.declaredPartitions()
          && !shardIds.equals(ShardIds.PER_PARTITION)
          && !shardIds.isBySlice()) {
        LOG.error(
            "The topic '{}' has {} partitions, but PartitionSharding was given {}. The entities of"
                + " the type '{}' keep working, but no longer run where their keys' records are."
                + " Restart all nodes with the new partition count",
            topic.name(),
            partitionCount,
            topic.declaredPartitions(),
            typeName);
        failures.report(
            placement,
            "the topic has %s partitions, but PartitionSharding was given %s"
                .formatted(partitionCount, topic.declaredPartitions()));
      } else {
        failures.clear(placement);
      }
    }
  }
}
