package io.tidemark.entities.internal.failover;

import akka.actor.Deploy;
import akka.actor.Deployer;
import com.typesafe.config.Config;
import io.tidemark.cluster.internal.replica.ReplicaSharding;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/** The settings around {@link QuorumDowningProvider} without which entities are not safe. */
final class FailoverSettingsCheck {
  /** The phase of the shutdown after which other nodes may start this node's entities. */
  static final String END_OF_LEASE = "tidemark-end-lease";

  private static final String ENTITIES = "/sharding/*/*/*";
  private static final String MAILBOX = "tidemark.entities.mailbox";
  private static final String TWO_NODES =
      " can run on two nodes at once. In akka.actor.deployment, give that path mailbox = "
          + MAILBOX;
  private static final String SMALL_STACKS =
      " run on threads with small stacks: some hundred commands behind one slow write can end the"
          + " JVM. Their streams can also run without the lease. In akka.actor.deployment, give that"
          + " path a dispatcher with executor = ";

  /** The settings by which children and streams get the lease. */
  private static final Map<String, Class<?>> INHERITED =
      Map.of(
          "akka.actor.default-dispatcher.type", InheritedDispatcher.class,
          "akka.actor.default-mailbox.mailbox-type", InheritedMailbox.ForClassic.class,
          "akka.actor.mailbox.unbounded-deque-based.mailbox-type", InheritedMailbox.ForStash.class,
          "akka.actor.typed.default-mailbox.mailbox-type", InheritedMailbox.ForTyped.class,
          "akka.stream.materializer.mailbox.mailbox-type", InheritedMailbox.ForStreams.class);

  private FailoverSettingsCheck() {}

  /**
   * @throws IllegalArgumentException when entities would not be stopped in time
   */
  static void check(Config config) {
    Object entities = config.getObject("akka.actor.deployment").unwrapped().get(ENTITIES);
    if (!(entities instanceof Map<?, ?> deployment) || !MAILBOX.equals(deployment.get("mailbox"))) {
      throw new IllegalArgumentException(
          "akka.cluster.downing-provider-class is QuorumDowningProvider, but entities do not have the"
              + " mailbox %s: they could run on two nodes. Put 'include classpath(\"entity-failover.conf\")' into"
                  .formatted(MAILBOX)
              + " application.conf instead");
    }
  }

  /**
   * One for each setting that leaves entities without the lease, or without large stacks.
   *
   * @param deployer Akka's own look-up, because one deployment can hide another
   */
  static List<String> warnings(Config config, Deployer deployer) {
    Set<String> warnings = new TreeSet<>();
    INHERITED.forEach(
        (path, type) -> {
          if (!config.getString(path).equals(type.getName())) {
            warnings.add(
                "%s is %s, so children and streams of entities can run on two nodes at once. Remove this setting"
                    .formatted(path, config.getString(path)));
          }
        });
    String streams = config.getString("akka.stream.materializer.dispatcher");
    if (!streams.equals("akka.actor.default-dispatcher")) {
      warnings.add(
          "akka.stream.materializer.dispatcher is %s, so streams of entities can run on two nodes at once. Remove this setting"
              .formatted(streams));
    }
    for (String path : config.getObject("akka.actor.deployment").keySet()) {
      List<String> names = List.of(path.substring(1).split("/", -1));
      List<String> entity = entityAt(names);
      if (!entity.isEmpty()) {
        Deploy own = lookUp(deployer, entity);
        String entities = "The entities at /" + String.join("/", entity);
        if (!hasDeepStacks(config, own.dispatcher())) {
          warnings.add(entities + SMALL_STACKS + DeepStackExecutor.class.getName());
        }
        if (!own.mailbox().equals(MAILBOX)) {
          warnings.add(entities + TWO_NODES);
        }
        String mailbox = lookUp(deployer, names).mailbox();
        if (names.size() > entity.size() && !mailbox.isEmpty() && !mailbox.equals(MAILBOX)) {
          warnings.add("The children at " + path + TWO_NODES);
        }
      }
    }
    return List.copyOf(warnings);
  }

  /** The path of the entities or singletons that such a deployment concerns; empty for none. */
  private static List<String> entityAt(List<String> names) {
    List<String> path = new ArrayList<>(names);
    path.addAll(List.of("*", "*", "*"));
    if (path.get(0).startsWith("singletonManager")) {
      return path.subList(0, 2);
    }
    boolean alwaysRuns =
        path.get(1).startsWith(ReplicaSharding.KEY.name())
            || path.get(1).endsWith("Coordinator")
            || path.get(3).equals("coordinator");
    return path.get(0).equals("sharding") && !alwaysRuns ? path.subList(0, 4) : List.of();
  }

  private static Deploy lookUp(Deployer deployer, List<String> path) {
    Option<Deploy> found = deployer.lookup(CollectionConverters.asScala(path));
    return found.isDefined() ? found.get() : Deploy.local();
  }

  private static boolean hasDeepStacks(Config config, String dispatcher) {
    String executor = dispatcher + ".executor";
    return !dispatcher.isEmpty()
        && config.hasPath(executor)
        && config.getString(executor).equals(DeepStackExecutor.class.getName());
  }
}
