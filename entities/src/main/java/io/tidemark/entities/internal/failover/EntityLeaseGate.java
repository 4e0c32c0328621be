package io.tidemark.entities.internal.failover;

import akka.actor.AbstractExtensionId;
import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.Address;
import akka.actor.DeadLetterSuppression;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import java.time.Duration;
import java.util.Iterator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Shares the current failover decisions of a node with its mailboxes. Above all, it says whether
 * entities may handle messages, which {@link EntityMailbox} asks before each message.
 *
 * <p>A unit test may load the application's settings without running a node. Nobody would obtain a
 * lease there, so the gate stays open until a node starts or {@code LateNodeStarter} sees another
 * member.
 */
public final class EntityLeaseGate implements Extension {
  static final String STABLE_AFTER = "akka.cluster.split-brain-resolver.stable-after";

  /** Makes an actor look into its mailbox again; never gets into it. */
  static final Object LOOK = new WakeUp();

  /** The actor may have ended. */
  private record WakeUp() implements DeadLetterSuppression {}

  private static final class Id extends AbstractExtensionId<EntityLeaseGate> {
    private static final Id INSTANCE = new Id();

    @Override
    public EntityLeaseGate createExtension(ExtendedActorSystem system) {
      return new EntityLeaseGate(system.settings().config().getDuration(STABLE_AFTER));
    }
  }

  private final CustomMailboxGuard customMailboxes = new CustomMailboxGuard();
  private final AtomicBoolean lateStartClaimed = new AtomicBoolean();
  private final Set<ActorRef> waiting = ConcurrentHashMap.newKeySet();

  /** In the time of {@link System#nanoTime}. */
  private volatile long closesAt = System.nanoTime();

  private volatile boolean ended;

  /** {@code host:port} of each. */
  private volatile Set<String> readyOthers = Set.of();

  private volatile Duration removalMargin;
  private volatile boolean enabled;

  private EntityLeaseGate(Duration removalMargin) {
    this.removalMargin = removalMargin;
  }

  public static EntityLeaseGate of(ActorSystem system) {
    return Id.INSTANCE.get(system);
  }

  void enable() {
    enabled = true;
  }

  /** Returns true at most once, and only if no node has started. */
  boolean claimLateStart() {
    return !enabled && !lateStartClaimed.getAndSet(true);
  }

  boolean isEnabled() {
    return enabled;
  }

  CustomMailboxGuard customMailboxes() {
    return customMailboxes;
  }

  /**
   * How long the entities of a member that is removed now must wait before they start elsewhere.
   */
  Duration removalMargin() {
    return removalMargin;
  }

  void setRemovalMargin(Duration margin) {
    removalMargin = margin;
  }

  public boolean isOpen() {
    return !enabled || (closesAt - System.nanoTime() > 0 && !ended);
  }

  /** Returns whether the actor may handle a message now; if not, it is woken when it may. */
  boolean admits(ActorRef actor) {
    if (isOpen()) {
      return true;
    }
    if (!ended) {
      waiting.add(actor);
    }
    // It may have been opened before the actor was among those that wait.
    return isOpen();
  }

  void openUntil(long nanoTime) {
    closesAt = nanoTime;
    customMailboxes.enforce(this::isOpen);
    if (!waiting.isEmpty() && isOpen()) {
      for (Iterator<ActorRef> all = waiting.iterator(); all.hasNext(); ) {
        ActorRef actor = all.next();
        all.remove();
        actor.tell(LOOK, ActorRef.noSender());
      }
    }
  }

  /** Returns whether that node, which may be this one, should get shards. */
  boolean isReady(Address node) {
    if (node.hasLocalScope()) {
      // While a cluster starts, no node is a better choice, and a refused region logs warnings.
      return isOpen() || readyOthers.isEmpty();
    }
    return !enabled || readyOthers.contains(hostPort(node));
  }

  void othersAreReady(Set<String> addresses) {
    readyOthers = addresses;
  }

  static String hostPort(Address address) {
    return address.getHost().orElse("") + ":" + address.getPort().orElse(0);
  }

  /** For ever. */
  void end() {
    ended = true;
    waiting.clear();
  }
}
