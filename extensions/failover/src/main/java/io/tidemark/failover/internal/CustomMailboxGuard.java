package io.tidemark.failover.internal;

import akka.actor.ActorCell;
import akka.actor.ActorRef;
import akka.actor.ActorRefWithCell;
import io.tidemark.internal.text.EscapingLogger;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Pauses sharded entities and singletons that use a custom mailbox while their node has no lease.
 * The lease is the controller quorum's time-limited permission to run entities, which keeps an
 * entity from running on two nodes. Tidemark's own mailbox checks it before each message, but a
 * custom mailbox does not. This class is thread-safe.
 *
 * <p>Akka offers no way to wrap such a mailbox, so Tidemark's dispatcher ({@code
 * LeaseCheckingDispatcher}) calls this class to suspend these actors while the node has no lease.
 * If neither an entity's mailbox nor its dispatcher checks the lease, nothing could pause the
 * entity in time. This class then suspends its shard or singleton permanently, and logs how to
 * correct the settings.
 */
final class CustomMailboxGuard {
  private static final Logger LOG = EscapingLogger.of(CustomMailboxGuard.class);

  /** The shards and singleton managers whose first entity has not been seen yet. */
  private final Set<ActorRefWithCell> uncheckedParents = ConcurrentHashMap.newKeySet();

  private final Set<ActorRefWithCell> runningActors = new HashSet<>();
  private final Set<ActorRefWithCell> suspendedActors = new HashSet<>();

  /** The actors whose mailbox checks the lease. */
  private final Set<ActorRef> protectedByMailbox = ConcurrentHashMap.newKeySet();

  /**
   * Whether fast failover has registered a shard or singleton manager. It stays false if the
   * application uses the replicated journal without fast failover.
   */
  private volatile boolean isActive;

  /** Records that the actor's own mailbox checks the lease, so that its dispatcher need not. */
  void registerLeaseCheckingMailbox(ActorRef owner) {
    protectedByMailbox.add(owner);
    markProtected(owner);
  }

  /** Forgets an actor that has stopped. */
  void handleMailboxClosed(ActorRef owner) {
    protectedByMailbox.remove(owner);
    uncheckedParents.remove(owner);
  }

  /**
   * Returns whether the dispatcher must check the lease for an entity or its descendant, because
   * the actor's mailbox does not.
   */
  boolean needsDispatcherCheck(ActorRef actor) {
    return isActive && !protectedByMailbox.contains(actor);
  }

  /**
   * Registers a new shard or singleton manager, so that {@link #suspendUnprotectedEntities}
   * examines its first entity.
   */
  void registerEntityParent(ActorRefWithCell parent) {
    isActive = true;
    uncheckedParents.add(parent);
  }

  /** Records that the actor's mailbox or dispatcher checks the lease. */
  void markProtected(ActorRef actor) {
    if (actor instanceof ActorRefWithCell entity && EntityTree.isEntity(entity)) {
      uncheckedParents.remove(entity.getParent());
      CustomDispatchers.registerIfEntity(entity);
    }
  }

  /** Adds an actor to those that are suspended whenever the node has no lease. */
  synchronized void startGuarding(ActorRefWithCell actor) {
    runningActors.add(actor);
  }

  synchronized void stopGuarding(ActorRefWithCell actor) {
    runningActors.remove(actor);
    suspendedActors.remove(actor);
  }

  /**
   * Suspends or resumes the guarded actors according to the lease. The lease is read under the
   * lock, so that a thread with an outdated reading cannot undo a newer decision.
   */
  synchronized void enforceLease(BooleanSupplier hasLease) {
    boolean mayRun = hasLease.getAsBoolean();
    for (ActorRefWithCell actor : List.copyOf(mayRun ? suspendedActors : runningActors)) {
      if (mayRun && suspendedActors.remove(actor)) {
        runningActors.add(actor);
        actor.resume(null);
      } else if (!mayRun && runningActors.remove(actor)) {
        suspendedActors.add(actor);
        actor.suspend();
      }
    }
  }

  /**
   * Suspends a shard or singleton manager if neither its entity's mailbox nor its entity's
   * dispatcher checks the lease, and logs how to correct the settings.
   */
  void suspendUnprotectedEntities() {
    for (ActorRefWithCell parent : Set.copyOf(uncheckedParents)) {
      for (ActorRef child : CollectionConverters.asJava(parent.children())) {
        // A child is listed just before its dispatcher reports it, so ask the dispatcher itself.
        if (EntityTree.isEntity(child)
            && child instanceof ActorRefWithCell entity
            && entity.underlying() instanceof ActorCell cell
            && !(cell.dispatcher() instanceof ChecksLease)
            && uncheckedParents.remove(parent)) {
          parent.suspend();
          entity.suspend();
          LOG.error(
              "Fast failover refuses to run the entities of {}, because neither their custom mailbox nor their dispatcher {} checks the node's lease, so they could run on two nodes. In the mailbox's settings, rename mailbox-type to inner-mailbox-type, add mailbox-type = ${tidemark.failover.mailbox.mailbox-type}, and restart the node",
              parent.path().toStringWithoutAddress(),
              cell.dispatcher().id());
        }
      }
    }
  }

  /** Marks a dispatcher that can check the lease before each message. */
  interface ChecksLease {}
}
