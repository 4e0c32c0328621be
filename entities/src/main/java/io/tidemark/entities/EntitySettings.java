package io.tidemark.entities;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigUtil;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The settings around {@link EntityFailover} without which entities are not safe. */
final class EntitySettings {
  private static final String ENTITIES = "/sharding/*/*/*";
  private static final String MAILBOX = "tidemark.entities.mailbox";

  private EntitySettings() {}

  /**
   * @throws IllegalArgumentException when entities would not be stopped in time
   */
  static void check(Config config) {
    Object entities = config.getObject("akka.actor.deployment").unwrapped().get(ENTITIES);
    if (!(entities instanceof Map<?, ?> deployment) || !MAILBOX.equals(deployment.get("mailbox"))) {
      throw new IllegalArgumentException(
          "akka.cluster.downing-provider-class is EntityFailover, but entities do not have the"
              + " mailbox %s: they could run on two nodes. Put 'include classpath(\"entity-failover.conf\")' into"
                  .formatted(MAILBOX)
              + " application.conf instead");
    }
  }

  /** One for each deployment of entities that lacks the large stacks or the mailbox. */
  static List<String> warnings(Config config) {
    List<String> warnings = new ArrayList<>();
    Config deployments = config.getConfig("akka.actor.deployment");
    for (String path : deployments.root().keySet()) {
      if (!path.matches("/sharding/(?!tidemark-replica/)[^/]+/\\*/\\*")) {
        continue;
      }
      Config deployment =
          deployments
              .getConfig(ConfigUtil.joinPath(path))
              .withFallback(deployments.getConfig("default"));
      String entities = "The entities of akka.actor.deployment.\"" + path + "\"";
      if (!hasDeepStacks(config, deployment.getString("dispatcher"))) {
        warnings.add(
            entities
                + " run on threads with small stacks: some hundred commands behind one slow write"
                + " can end the JVM. Give them a dispatcher with executor = "
                + DeepStackExecutor.class.getName());
      }
      if (!deployment.getString("mailbox").equals(MAILBOX)) {
        warnings.add(entities + " can run on two nodes at once. Give them mailbox = " + MAILBOX);
      }
    }
    return warnings;
  }

  private static boolean hasDeepStacks(Config config, String dispatcher) {
    String executor = dispatcher + ".executor";
    return !dispatcher.isEmpty()
        && config.hasPath(executor)
        && config.getString(executor).equals(DeepStackExecutor.class.getName());
  }
}
