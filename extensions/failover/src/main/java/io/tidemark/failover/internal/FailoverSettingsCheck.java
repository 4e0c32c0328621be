package io.tidemark.failover.internal;

import akka.actor.Deploy;
import akka.actor.Deployer;
import com.typesafe.config.Config;
import io.tidemark.cluster.internal.HostSettingsCheck;
import io.tidemark.internal.settings.SettingsCheck;
import io.tidemark.internal.settings.SettingsReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Checks at startup that the application has not overridden Akka settings on which fast failover
 * depends.
 *
 * <p>{@code tidemark-failover.conf} installs mailboxes and dispatchers that pause a node's entities
 * before another node may take them over. An application's own default mailbox, for example, would
 * silently remove that protection, and an entity could run on two nodes at once. This class refuses
 * to start the node if all entities would be unprotected, and warns if only some actors or streams
 * are affected.
 */
final class FailoverSettingsCheck implements SettingsCheck {
  /** The phase of the shutdown after which other nodes may start this node's entities. */
  static final String END_LEASE_PHASE = "tidemark-end-lease";

  /** The cluster role of the members that have fast failover. */
  static final String ROLE = HostSettingsCheck.FAILOVER_ROLE;

  private static final String HAND_OVER_RETRIES_PATH =
      "akka.cluster.singleton.min-number-of-hand-over-retries";
  private static final String COORDINATOR_MAILBOX = "tidemark.failover.coordinator-mailbox";

  /** The default mailbox types that make entities check the lease, by configuration path. */
  private static final Map<String, Class<?>> REQUIRED_MAILBOX_TYPES =
      Map.of(
          "akka.actor.default-mailbox.mailbox-type", InheritedMailbox.ForClassic.class,
          "akka.actor.mailbox.unbounded-deque-based.mailbox-type", InheritedMailbox.ForStash.class,
          "akka.actor.typed.default-mailbox.mailbox-type", InheritedMailbox.ForTyped.class);

  /** The settings that make the streams of entities check the lease. */
  private static final Map<String, String> STREAM_SETTINGS =
      Map.of(
          "akka.actor.default-dispatcher.type", InheritedDispatcher.class.getName(),
          "akka.stream.materializer.dispatcher", "akka.actor.default-dispatcher",
          "akka.stream.materializer.mailbox.mailbox-type",
              InheritedMailbox.ForStreams.class.getName());

  @Override
  public void validate(Config config, ClassLoader classLoader) {
    new SettingsReader(config)
        .getMillis(
            "tidemark.failover.coordinator-timeout", Duration.ofMillis(1), Duration.ofHours(1));
    if (config
        .getStringList("akka.library-extensions")
        .contains(HostSettingsCheck.FAILOVER_EXTENSION)) {
      check(config);
    }
  }

  /**
   * Checks the Akka settings without which an entity or singleton could run on two nodes at once.
   *
   * @throws IllegalArgumentException if one of these settings has been overridden with an unsafe
   *     value
   */
  static void check(Config config) {
    HostSettingsCheck.requireEntry(
        config, "akka.cluster.roles", ROLE, "members recognize fast failover by this role");
    HostSettingsCheck.requireEntry(
        config,
        "akka.coordinated-shutdown.phases.cluster-exiting-done.depends-on",
        END_LEASE_PHASE,
        "a leaving node must stop its entities before other nodes take over");
    String guardian = config.getString("akka.cluster.sharding.guardian-name");
    if (!guardian.equals("sharding")) {
      throw new IllegalArgumentException(
          "akka.cluster.sharding.guardian-name is %s, but fast failover controls only the shard coordinators under Akka's default name, so entities could run twice. Remove tidemark-failover.conf, or stop the whole cluster and remove this setting"
              .formatted(guardian));
    }
    REQUIRED_MAILBOX_TYPES.forEach(
        (path, type) -> {
          if (!config.getString(path).equals(type.getName())) {
            throw new IllegalArgumentException(
                "%s is %s, but fast failover needs its own default mailbox to pause entities. Remove this setting and choose the mailbox for individual actors, or remove tidemark-failover.conf"
                    .formatted(path, config.getString(path)));
          }
        });
    for (String block : List.of("singleton", "sharding.coordinator-singleton")) {
      checkHandOverRetries(config, "akka.cluster." + block + ".hand-over-retry-interval");
    }
  }

  /**
   * Checks that a singleton manager's handover retries outlast the delay of {@link
   * RemovalMarginQueue}, which Akka does not know about. A manager that runs out of retries starts
   * its singleton, which could then run on two nodes.
   */
  private static void checkHandOverRetries(Config config, String retryIntervalPath) {
    Duration margin = config.getDuration(EntityLeaseGate.STABLE_AFTER_PATH);
    long minRetries = margin.dividedBy(config.getDuration(retryIntervalPath)) + 3;
    if (config.getInt(HAND_OVER_RETRIES_PATH) < minRetries) {
      throw new IllegalArgumentException(
          "With %s = %s ms, a singleton could start on a second node before stable-after (%s ms) has passed. Add: %s = %s"
              .formatted(
                  retryIntervalPath,
                  config.getDuration(retryIntervalPath).toMillis(),
                  margin.toMillis(),
                  HAND_OVER_RETRIES_PATH,
                  minRetries));
    }
  }

  /**
   * Returns a warning for each setting that leaves some actors without the lease or large stacks.
   * {@link CustomMailboxGuard} checks an entity's own mailbox when it starts.
   *
   * @param deployer Akka's own lookup, because one deployment can hide another
   */
  static List<String> warnings(Config config, Deployer deployer) {
    Set<String> warnings = new TreeSet<>();
    STREAM_SETTINGS.forEach(
        (path, value) -> {
          if (!config.getString(path).equals(value)) {
            warnings.add(
                "%s is %s, so streams of entities can run on two nodes at once. Remove this setting"
                    .formatted(path, config.getString(path)));
          }
        });
    for (String path : config.getObject("akka.actor.deployment").keySet()) {
      List<String> pathElements = List.of(path.substring(1).split("/", -1));
      List<String> entityPath = affectedEntityPath(pathElements);
      if (!entityPath.isEmpty()) {
        List<String> parentPath = entityPath.subList(0, entityPath.size() - 1);
        if (lookUpDeployment(deployer, entityPath).dispatcher().isEmpty()
            && !DeepStackExecutor.isUsedBy(
                config, lookUpDeployment(deployer, parentPath).dispatcher())) {
          warnings.add(
              "The entities below /%s run on threads with small stacks, so a few hundred commands behind one slow write can crash the JVM, and their streams do not wait for the lease. In akka.actor.deployment, give that path dispatcher = tidemark.entity-dispatcher"
                  .formatted(String.join("/", parentPath)));
        }
        if (pathElements.size() >= parentPath.size()
            && !checksLease(config, lookUpDeployment(deployer, pathElements).mailbox())) {
          warnings.add(
              "The actors at %s have a mailbox that does not check the lease, so they can run on two nodes at once. See \"Custom dispatchers and mailboxes\" in docs/failover.md"
                  .formatted(path));
        }
      } else if (path.matches("/sharding/[^/]+Coordinator(/.*)?")) {
        List<String> coordinator =
            List.of("sharding", pathElements.get(1), "singleton", "coordinator");
        if (!lookUpDeployment(deployer, coordinator).mailbox().equals(COORDINATOR_MAILBOX)) {
          warnings.add(
              "The shard coordinator at /%s can give shards to nodes without a lease. In akka.actor.deployment, give that path mailbox = %s"
                  .formatted(String.join("/", coordinator), COORDINATOR_MAILBOX));
        }
      }
    }
    return List.copyOf(warnings);
  }

  /**
   * Returns the path of the entities or singletons that a deployment with these path elements
   * affects, or an empty list if it affects none.
   */
  private static List<String> affectedEntityPath(List<String> pathElements) {
    List<String> path = new ArrayList<>(pathElements);
    path.addAll(List.of("*", "*", "*"));
    if (path.get(0).startsWith("singletonManager")) {
      return path.subList(0, 2);
    }
    boolean alwaysRuns = path.get(1).endsWith("Coordinator") || path.get(3).equals("coordinator");
    return path.get(0).equals("sharding") && !alwaysRuns ? path.subList(0, 4) : List.of();
  }

  private static Deploy lookUpDeployment(Deployer deployer, List<String> path) {
    Option<Deploy> deployment = deployer.lookup(CollectionConverters.asScala(path));
    return deployment.isDefined() ? deployment.get() : Deploy.local();
  }

  /**
   * Returns whether the mailbox with this ID checks the lease. An empty ID stands for the default
   * mailbox, which does.
   */
  private static boolean checksLease(Config config, String mailboxId) {
    String type = mailboxId + ".mailbox-type";
    return mailboxId.isEmpty()
        || (config.hasPath(type) && config.getString(type).equals(EntityMailbox.class.getName()));
  }
}
