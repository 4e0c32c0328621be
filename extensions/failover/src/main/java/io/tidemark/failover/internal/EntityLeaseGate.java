package io.tidemark.failover.internal;

import akka.actor.AbstractExtensionId;
import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.Address;
import akka.actor.DeadLetterSuppression;
import akka.actor.Extension;
import io.tidemark.internal.extension.ExtensionIds;
import java.time.Duration;
import java.util.Iterator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Tells the mailboxes of a node whether sharded entities and singletons may handle messages right
 * now.
 *
 * <p>With fast failover, entities may run only while their node holds a time-limited lease from the
 * controller quorum, because other nodes may take them over afterwards. The actor that renews the
 * lease stores the expiry time in this thread-safe Akka extension, and each entity's mailbox
 * ({@link EntityMailbox}) compares that time with the clock before each message. When the lease is
 * renewed, the gate wakes the waiting actors. It also tells shard coordinators which nodes can
 * accept shards.
 *
 * <p>A unit test may load the application's settings without running a Tidemark node. Nobody would
 * obtain a lease there, so entities may run without one until a node starts or the actor system
 * meets another cluster member with fast failover.
 */
public final class EntityLeaseGate implements Extension {
  static final String STABLE_AFTER_PATH = "akka.cluster.split-brain-resolver.stable-after";

  /** Makes the dispatcher poll an actor's mailbox again. The mailbox discards this message. */
  static final Object WAKE_UP = new WakeUp();

  /** Not logged as a dead letter, because a waiting actor may have stopped in the meantime. */
  private record WakeUp() implements DeadLetterSuppression {}

  private static final AbstractExtensionId<EntityLeaseGate> ID =
      ExtensionIds.classic(
          system -> new EntityLeaseGate(system.settings().config().getDuration(STABLE_AFTER_PATH)));

  private final CustomMailboxGuard customMailboxGuard = new CustomMailboxGuard();
  private final AtomicBoolean lateStartClaimed = new AtomicBoolean();
  private final Set<ActorRef> waitingActors = ConcurrentHashMap.newKeySet();

  /** When the lease expires, as a value of {@link System#nanoTime}. */
  private volatile long leaseExpiryNanos = System.nanoTime();

  private volatile boolean isPermanentlyClosed;

  /** The {@code host:port} of each other member that can run entities. */
  private volatile Set<String> readyMemberAddresses = Set.of();

  private volatile Duration removalMargin;
  private volatile boolean enabled;

  EntityLeaseGate(Duration removalMargin) {
    this.removalMargin = removalMargin;
  }

  public static EntityLeaseGate of(ActorSystem system) {
    return ID.get(system);
  }

  /** Makes entities need the lease from now on. Until this call, the gate is always open. */
  void enable() {
    enabled = true;
  }

  /**
   * Returns whether the caller should create the actor that starts a node late. This is true at
   * most once, and only if no node has started.
   */
  boolean claimLateStart() {
    return !enabled && !lateStartClaimed.getAndSet(true);
  }

  boolean isEnabled() {
    return enabled;
  }

  CustomMailboxGuard customMailboxGuard() {
    return customMailboxGuard;
  }

  /**
   * Returns how long the entities of a member that is removed now must wait before they start
   * elsewhere.
   */
  Duration removalMargin() {
    return removalMargin;
  }

  void setRemovalMargin(Duration margin) {
    removalMargin = margin;
  }

  /**
   * Returns whether entities may handle messages now, because the lease is valid or is not enforced
   * yet.
   */
  public boolean isOpen() {
    return !enabled || (leaseExpiryNanos - System.nanoTime() > 0 && !isPermanentlyClosed);
  }

  /**
   * Returns whether the actor may handle a message now. If not, the actor is woken when the lease
   * is renewed.
   */
  boolean admitOrWakeLater(ActorRef actor) {
    if (isOpen()) {
      return true;
    }
    if (!isPermanentlyClosed) {
      waitingActors.add(actor);
    }
    // Check again, or a renewal just before the actor was added would not wake it.
    return isOpen();
  }

  /**
   * Sets the lease's expiry time, and wakes the waiting actors if the lease is valid. A time in the
   * past closes the gate.
   *
   * @param expiryNanos a value of {@link System#nanoTime}
   */
  void openUntil(long expiryNanos) {
    leaseExpiryNanos = expiryNanos;
    customMailboxGuard.enforceLease(this::isOpen);
    if (!waitingActors.isEmpty() && isOpen()) {
      for (Iterator<ActorRef> iterator = waitingActors.iterator(); iterator.hasNext(); ) {
        ActorRef actor = iterator.next();
        iterator.remove();
        actor.tell(WAKE_UP, ActorRef.noSender());
      }
    }
  }

  /**
   * Returns whether a shard coordinator may allocate shards to the given node, which may be the
   * local node.
   */
  boolean canHostShards(Address node) {
    if (node.hasLocalScope()) {
      // If no other node is ready either, as at cluster startup, rejecting the local shard region
      // would only make it log warnings.
      return isOpen() || readyMemberAddresses.isEmpty();
    }
    return !enabled || readyMemberAddresses.contains(hostPort(node));
  }

  /** Sets the {@code host:port} addresses of the other members that can run entities. */
  void setReadyMembers(Set<String> addresses) {
    readyMemberAddresses = addresses;
  }

  static String hostPort(Address address) {
    return address.getHost().orElse("") + ":" + address.getPort().orElse(0);
  }

  /** Closes the gate permanently, because other nodes take over this node's entities. */
  void closePermanently() {
    isPermanentlyClosed = true;
    waitingActors.clear();
  }
}
