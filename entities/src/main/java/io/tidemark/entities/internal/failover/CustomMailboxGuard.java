package io.tidemark.entities.internal.failover;

import akka.actor.ActorRef;
import akka.actor.ActorRefWithCell;
import io.tidemark.internal.text.EscapingLogger;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Pauses entities whose code has chosen a mailbox that does not check the lease.
 *
 * <p>Akka offers no way to wrap such a mailbox. This class therefore looks at the first entity of
 * each shard and singleton manager. If that entity has not asked for one of our queues, its parent
 * is suspended, with all descendants, while the node has no lease. A timer does that, which is too
 * late after a pause of the whole process, so a warning tells the user how to close the gap.
 */
final class CustomMailboxGuard {
  private static final Logger LOG = EscapingLogger.of(CustomMailboxGuard.class);

  /** The parents whose first entity has not been seen yet, with the name to use in a warning. */
  private final Map<ActorRefWithCell, String> unchecked = new ConcurrentHashMap<>();

  private final Set<ActorRefWithCell> guarded = new HashSet<>();
  private final Set<ActorRefWithCell> suspended = new HashSet<>();
  private final Set<String> warned = ConcurrentHashMap.newKeySet();

  /** Any thread may call this. */
  void parentCreated(ActorRefWithCell parent, String name) {
    unchecked.put(parent, name);
  }

  /** Called on any thread, before the actor appears among its parent's children. */
  void checksLease(ActorRef actor) {
    if (actor instanceof ActorRefWithCell entity
        && isEntity(entity)
        && entity.getParent() instanceof ActorRefWithCell parent) {
      String name = unchecked.remove(parent);
      if (name != null) {
        checkDispatcher(entity, name);
      }
    }
  }

  /** Only one actor may call this. */
  void enforce(boolean mayRun) {
    unchecked.keySet().removeIf(it -> it.underlying().isTerminated());
    unchecked.keySet().forEach(this::inspect);
    guarded.removeIf(it -> it.underlying().isTerminated());
    suspended.retainAll(guarded);
    for (ActorRefWithCell parent : guarded) {
      if (!mayRun && suspended.add(parent)) {
        parent.suspend();
      } else if (mayRun && suspended.remove(parent)) {
        parent.resume(null);
      }
    }
  }

  private void inspect(ActorRefWithCell parent) {
    for (ActorRef child : CollectionConverters.asJava(parent.children())) {
      String name = isEntity(child) ? unchecked.remove(parent) : null;
      if (name != null) {
        guarded.add(parent);
        checkDispatcher((ActorRefWithCell) child, name);
        warnOnce(
            "The entities of %s have a custom mailbox, which does not check the node's lease. They are paused when the lease ends, but after a pause of the whole process they can briefly run on two nodes. In the mailbox's settings, rename mailbox-type to inner-mailbox-type, and add mailbox-type = ${tidemark.entities.mailbox.mailbox-type}"
                .formatted(name));
      }
    }
  }

  private void checkDispatcher(ActorRefWithCell entity, String name) {
    String dispatcher = entity.underlying().props().dispatcher();
    if (!dispatcher.equals("akka.actor.default-dispatcher")
        && !DeepStackExecutor.runs(entity.underlying().system().settings().config(), dispatcher)) {
      warnOnce(
          "The entities of %s run on the dispatcher %s, whose threads have small stacks. A few hundred commands behind one slow write can crash the JVM, and streams that these entities start with the system's materializer do not wait for the lease. In the dispatcher's settings, add executor = ${tidemark.entities.dispatcher.executor}"
              .formatted(name, dispatcher));
    }
  }

  private void warnOnce(String message) {
    if (warned.add(message)) {
      LOG.warn(message);
    }
  }

  /** Shards and singleton managers also have children that belong to Akka. */
  private static boolean isEntity(ActorRef child) {
    String name = child.path().name();
    return !name.startsWith("$")
        && !name.startsWith("RememberEntit")
        && !name.equals("HandOffStopper");
  }
}
