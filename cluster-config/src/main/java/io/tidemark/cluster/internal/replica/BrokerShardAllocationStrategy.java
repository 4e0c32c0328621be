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
 * Makes Akka Cluster Sharding place each broker's replica actors on that broker's own node, because
 * their files exist only there.
 *
 * <p>There is one shard per broker process, named {@code <broker>:<uid of its Akka system>}. It is
 * never rebalanced, and stays unallocated while the process is not running.
 *
 * <p>This class implements the Scala trait, because the methods of the Java base class differ
 * between the supported Akka versions.
 */
public final class BrokerShardAllocationStrategy
    implements ShardCoordinator.ShardAllocationStrategy {
  private final Cluster cluster;
  private final Supplier<MetadataImage> image;
  private final ActorRef deadLetters;

  BrokerShardAllocationStrategy(ActorSystem system, Supplier<MetadataImage> image) {
    this.cluster = Cluster.get(system);
    this.deadLetters = system.deadLetters();
    this.image = image;
  }

  /**
   * Returns the shard region on the broker's node, or dead letters if the broker is not running.
   * The coordinator ignores dead letters, and the region asks again. A failed future would have the
   * same effect but log an error each time, and an exception would crash the coordinator.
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
      return Futures.successful(deadLetters);
    } catch (RuntimeException e) {
      return Futures.failed(e);
    }
  }

  private Address addressOf(ActorRef region) {
    Address address = region.path().address();
    return address.hasLocalScope() ? cluster.selfAddress() : address;
  }

  /** Returns whether the cluster member with this address and UID is up or weakly up. */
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
