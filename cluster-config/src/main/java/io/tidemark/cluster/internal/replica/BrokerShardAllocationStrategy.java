package io.tidemark.cluster.internal.replica;

import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.Address;
import akka.cluster.Cluster;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.cluster.sharding.ShardCoordinator;
import akka.dispatch.Futures;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.function.Supplier;
import scala.collection.immutable.IndexedSeq;
import scala.collection.immutable.Map;
import scala.collection.immutable.Set;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Places each broker's replicas on the node that has their disk. A shard is one run of a broker:
 * {@code <broker>:<uid of its Akka system>}. The metadata says on which node the broker runs. While
 * it does not run, the shard has no place. On another node, its replicas would be empty.
 *
 * <p>It implements Scala's trait, because the methods of the base class for Java differ by version.
 */
public final class BrokerShardAllocationStrategy
    implements ShardCoordinator.ShardAllocationStrategy {
  private final Cluster cluster;
  private final Supplier<MetadataImage> image;
  private final ActorRef nowhere;

  BrokerShardAllocationStrategy(ActorSystem system, Supplier<MetadataImage> image) {
    this.cluster = Cluster.get(system);
    this.nowhere = system.deadLetters();
    this.image = image;
  }

  /**
   * Returns {@code nowhere} when the broker does not run. It is not the ref of a region, so the
   * coordinator ignores it, and the region asks again. A failed future would do the same, but log
   * an error each time. An exception would end the coordinator.
   */
  @Override
  public Future<ActorRef> allocateShard(
      ActorRef requester, String shardId, Map<ActorRef, IndexedSeq<String>> regions) {
    try {
      int colon = shardId.indexOf(':');
      RegisteredBroker broker =
          image.get().brokers().get(Integer.valueOf(shardId.substring(0, colon)));
      long uid = Long.parseUnsignedLong(shardId.substring(colon + 1), 16);
      if (broker != null) {
        for (ActorRef region : CollectionConverters.asJava(regions).keySet()) {
          Address address = addressOf(region);
          if (hostPort(address).equals(broker.address()) && isUp(address, uid)) {
            return Futures.successful(region);
          }
        }
      }
      return Futures.successful(nowhere);
    } catch (RuntimeException e) {
      return Futures.failed(e);
    }
  }

  private Address addressOf(ActorRef region) {
    Address address = region.path().address();
    return address.hasLocalScope() ? cluster.selfAddress() : address;
  }

  private boolean isUp(Address address, long uid) {
    for (Member member : cluster.state().getMembers()) {
      if (member.address().equals(address) && member.uniqueAddress().longUid() == uid) {
        return member.status() == MemberStatus.up() || member.status() == MemberStatus.weaklyUp();
      }
    }
    return false;
  }

  public static String hostPort(Address address) {
    return address.getHost().orElse("") + ":" + address.getPort().orElse(0);
  }

  @Override
  public Future<Set<String>> rebalance(
      Map<ActorRef, IndexedSeq<String>> regions, Set<String> inProgress) {
    return Futures.successful(scala.collection.immutable.Set$.MODULE$.empty());
  }
}
