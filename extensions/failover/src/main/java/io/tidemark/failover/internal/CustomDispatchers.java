package io.tidemark.failover.internal;

import akka.actor.ActorCell;
import akka.actor.ActorRef;
import akka.actor.ActorRefWithCell;
import akka.actor.ActorSystem;
import akka.dispatch.Dispatchers;
import io.tidemark.internal.text.EscapingLogger;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;

/**
 * Recognizes the threads of the dispatchers that an application has configured for its sharded
 * entities and singletons.
 *
 * <p>With fast failover, an entity may run only while its node holds a lease from the controller
 * quorum, and the same must apply to the Akka streams that the entity starts. Such a stream can be
 * identified only by the thread that starts it. Tidemark does not create the threads of a custom
 * dispatcher, so this class matches the names that Akka gives them. It also warns once about each
 * such dispatcher that lacks the large thread stacks of {@link DeepStackExecutor}, without which an
 * entity that unstashes many commands can overflow its stack.
 */
public final class CustomDispatchers {
  private static final Logger LOG = EscapingLogger.of(CustomDispatchers.class);

  /** Implemented by the default dispatcher's configurator, which exists before any extension. */
  interface Owner {
    CustomDispatchers customDispatchers();
  }

  private final Set<String> threadPrefixes = ConcurrentHashMap.newKeySet();

  CustomDispatchers() {}

  /**
   * Remembers the custom dispatcher of a starting actor, if the actor is a sharded entity or a
   * singleton.
   */
  public static void registerIfEntity(ActorRef actor) {
    if (actor instanceof ActorRefWithCell entity
        && entity.underlying() instanceof ActorCell cell
        && !cell.props().dispatcher().equals(Dispatchers.DefaultDispatcherId())
        && EntityTree.isEntity(entity)) {
      ActorSystem system = entity.underlying().system();
      if (system.dispatchers().defaultGlobalDispatcher().configurator() instanceof Owner owner) {
        owner.customDispatchers().registerDispatcher(system, cell.dispatcher().id(), entity);
      }
    }
  }

  /**
   * Remembers the prefix of a dispatcher's thread names, and warns once if those threads have small
   * stacks. Dispatchers that Akka or Tidemark also use are ignored.
   */
  private void registerDispatcher(ActorSystem system, String dispatcherId, ActorRef entity) {
    // The streams that Akka and Tidemark start must run without a lease, in order to obtain one.
    boolean isShared =
        dispatcherId.equals(Dispatchers.DefaultDispatcherId())
            || dispatcherId.equals("akka.actor.internal-dispatcher")
            || dispatcherId.startsWith("tidemark.");
    if (!isShared
        && threadPrefixes.add(system.name() + "-" + dispatcherId + "-")
        && !DeepStackExecutor.isUsedBy(system.settings().config(), dispatcherId)) {
      LOG.warn(
          "The entities of {} run on the dispatcher {}, whose threads have small stacks. A few hundred commands behind one slow write can crash the JVM. In the dispatcher's settings, add executor = ${tidemark.entity-dispatcher.executor}",
          entity.path().parent().toStringWithoutAddress(),
          dispatcherId);
    }
  }

  /**
   * Returns whether the current thread belongs to a custom dispatcher on which an entity has
   * started.
   */
  boolean ownsCurrentThread() {
    if (threadPrefixes.isEmpty()) {
      return false;
    }
    String name = Thread.currentThread().getName();
    return threadPrefixes.contains(name.substring(0, name.lastIndexOf('-') + 1));
  }
}
