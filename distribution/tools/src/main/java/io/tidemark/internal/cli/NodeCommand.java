package io.tidemark.internal.cli;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.cli.admin.BackupTaskClient;
import io.tidemark.internal.cli.console.FailureFormatter;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.internal.storage.directory.DirectoryIdentity;
import io.tidemark.internal.text.EscapingPrinter;
import io.tidemark.internal.text.HostAddresses;
import io.tidemark.management.TidemarkManagement;
import io.tidemark.management.internal.monitor.NodeReporter;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/**
 * Implements {@code tidemark node}, which runs a standalone node in the foreground until the
 * process is told to stop. It turns the options into configuration and starts an actor system. An
 * actor system that was removed from its Akka cluster cannot join again. So if the node is downed,
 * or has to rejoin for another reason, the command starts a new actor system in the same JVM.
 */
@Command(
    name = "node",
    description = {
      "Runs one node in the foreground. It shuts down gracefully on SIGTERM: its leaderships are handed"
          + " over first.",
      "The seeds are the nodes that vote for the controller, unless --config names other voters;"
          + " give every node the same ones, in the same order."
    })
final class NodeCommand implements Callable<Integer> {
  @CommandLine.Spec private CommandLine.Model.CommandSpec spec;

  @Option(names = "--id", description = "The broker's id, from 0. Required with storage.")
  private @Nullable Integer id;

  @Option(
      names = "--dir",
      description =
          "The node's storage directory, which is created if it is missing. Required with"
              + " storage.")
  private @Nullable Path dir;

  @Option(names = "--no-storage", description = "The node gets no replicas and no vote.")
  private boolean noStorage;

  @Option(names = "--port", required = true, description = "The port of its actor system.")
  private int port;

  @Option(names = "--host", description = "The address to listen on (default: ${DEFAULT-VALUE}).")
  private String host = "127.0.0.1";

  @Option(names = "--insecure", description = "Allows another address than loopback without TLS.")
  private boolean insecure;

  @Option(
      names = "--seed",
      required = true,
      arity = "1..*",
      description = "host:port of the nodes that form the cluster.")
  private List<String> seeds;

  @Option(
      names = "--rack",
      description = "The node's rack or availability zone, used to spread replicas.")
  private String rack = "";

  @Option(names = "--client-port", description = "The port for clients (default: a free one).")
  private int clientPort;

  @Option(names = "--kafka", description = "The port for Kafka's clients (default: none).")
  private int kafka;

  @Option(
      names = "--http",
      paramLabel = "PORT",
      description = "The management port: /tidemark/, /alive, /ready and /metrics (default: none).")
  private int managementPort;

  @Option(
      names = "--http-allow-changes",
      description = "Allows changes through the management port.")
  private boolean httpAllowChanges;

  @Option(
      names = "--backup",
      paramLabel = "URL",
      description =
          "Backs up continuously to a directory that all nodes share, or to s3://BUCKET/PREFIX.")
  private @Nullable String backup;

  @Option(
      names = "--restore-from",
      paramLabel = "URL",
      description =
          "Restores a new cluster from this store, with side effects paused until 'restore --finish'. A cluster with data ignores it.")
  private @Nullable String restoreFrom;

  @Option(
      names = "--restore-time",
      paramLabel = "TIME",
      description = "Takes the last backup at or before this time, such as 2030-01-31T09:30:00Z.")
  private @Nullable String restoreTime;

  @Option(names = "--config", description = "Further settings, in HOCON.")
  private @Nullable Path config;

  @Option(names = "--parent-pid", hidden = true, description = "Exits when that process exits.")
  private long parentPid;

  @Option(
      names = "--application-settings",
      hidden = true,
      description = "For tests: uses an application's includes instead of the standalone tuning.")
  private boolean applicationSettings;

  @Override
  public Integer call() throws InterruptedException, ExecutionException, IOException {
    Config settings = loadSettings();
    exitWithParent();
    checkPortIsFree("--port", port);
    if (managementPort != 0) {
      checkPortIsFree("--http", managementPort);
    }
    if (dir != null && Files.exists(dir.resolve(DirectoryIdentity.FILE_NAME))) {
      // Validate the directory's identity now. Later, an extension may start the node and hide the
      // error behind one of its own.
      DirectoryIdentity.read(dir.toAbsolutePath());
    }
    String name = id == null ? "The node" : "Node " + id;
    // Show a sign of life, because on a busy host the first log line can take a minute.
    EscapingPrinter.out()
        .printf(
            "%1$tT.%1$tL %2$s starts its actor system%n",
            LocalTime.now(ZoneId.systemDefault()), name);
    while (runActorSystem(settings)) {
      EscapingPrinter.out()
          .println(
              name
                  + " starts again, because the other nodes downed it, most of them are down, or"
                  + " its directory is outdated");
    }
    return 0;
  }

  /**
   * Runs one actor system until it terminates, and returns whether the node should rejoin with a
   * new one.
   */
  private boolean runActorSystem(Config settings) throws InterruptedException, ExecutionException {
    ActorSystem<Void> system =
        ActorSystem.create(Behaviors.empty(), ProcessCluster.SYSTEM_NAME, settings);
    CompletableFuture<Done> terminated = system.getWhenTerminated().toCompletableFuture();
    suppressWarningsDuringShutdown(system);
    AtomicBoolean mustRejoin = new AtomicBoolean();
    AtomicReference<String> fatalError = new AtomicReference<>();
    try {
      Tidemark node = Tidemark.get(system);
      // This node exists for outside clients, and asking for their address opens their port.
      node.clientAddress();
      node.joinCluster(
          () -> {
            mustRejoin.set(true);
            system.terminate();
          });
      // Use the internal node's stage, whose callbacks are not handed to a thread pool, because the
      // reason must be recorded before the actor system terminates.
      Node.of(system)
          .whenFailed()
          .thenAccept(
              failure -> {
                fatalError.set(failure.message());
                system.terminate();
              });
      // Even a node without a management port must report to the other nodes' dashboards.
      NodeReporter.get(system);
      Tidemark.get(system).markApplicationStarted();
      if (managementPort != 0) {
        int port = TidemarkManagement.start(system).toCompletableFuture().join().port();
        EscapingPrinter.out()
            .printf(
                "Dashboard: http://%s:%s/tidemark/%n",
                system.address().getHost().orElseThrow(), port);
      }
    } catch (RuntimeException e) {
      // Startup also throws if the node was downed, failed or asked to rejoin meanwhile. Those
      // cases are handled below.
      if (!wasDowned(system) && !mustRejoin.get() && fatalError.get() == null) {
        // Stop logging, so that the actors' shutdown messages do not bury the one-line error.
        ((LoggerContext) LoggerFactory.getILoggerFactory()).stop();
        system.terminate();
        terminated.get();
        throw e;
      }
    }
    terminated.get();
    if (fatalError.get() != null) {
      throw new IllegalStateException(fatalError.get());
    }
    return wasDowned(system) || mustRejoin.get();
  }

  private static boolean wasDowned(ActorSystem<Void> system) {
    return CoordinatedShutdown.get(system)
        .getShutdownReason()
        .filter(CoordinatedShutdown.clusterDowningReason()::equals)
        .isPresent();
  }

  /**
   * Suppresses Akka's warnings during shutdown, because it would warn about every other node that
   * is stopping at the same time.
   */
  private static void suppressWarningsDuringShutdown(ActorSystem<Void> system) {
    Logger akka = ((LoggerContext) LoggerFactory.getILoggerFactory()).getLogger("akka");
    Level originalLevel = akka.getLevel();
    CoordinatedShutdown.get(system)
        .addTask(
            CoordinatedShutdown.PhaseBeforeServiceUnbind(),
            "tidemark-log-errors-only",
            () -> {
              akka.setLevel(Level.ERROR);
              return CompletableFuture.completedFuture(Done.getInstance());
            });
    system.getWhenTerminated().thenRun(() -> akka.setLevel(originalLevel));
  }

  /**
   * Builds and validates the node's configuration. The options override the file from {@code
   * --config}, which overrides the defaults.
   */
  Config loadSettings() {
    Map<String, Object> fromOptions = new HashMap<>();
    if (noStorage) {
      fromOptions.put("tidemark.broker.storage", false);
    } else if (id == null || dir == null) {
      throw usageError(
          (id == null ? "--id" : "--dir")
              + " is missing; only a node with --no-storage needs none");
    }
    if (id != null) {
      fromOptions.put("tidemark.broker.id", id);
    }
    if (dir != null) {
      fromOptions.put("tidemark.storage.directory", dir.toAbsolutePath().toString());
    }
    fromOptions.put("tidemark.broker.rack", rack);
    fromOptions.put("akka.remote.artery.canonical.port", checkPort("--port", port));
    fromOptions.put("akka.remote.artery.canonical.hostname", HostAddresses.withBrackets(host));
    if (insecure) {
      fromOptions.put("tidemark.security.insecure", true);
    }
    if (clientPort != 0) {
      fromOptions.put("tidemark.ports.client", clientPort);
    }
    if (kafka != 0) {
      fromOptions.put("tidemark.kafka.port", kafka);
      fromOptions.put("tidemark.kafka.host", host);
      fromOptions.put("tidemark.kafka.allow-insecure", insecure);
    }
    if (managementPort != 0) {
      fromOptions.put("akka.management.http.hostname", host);
      fromOptions.put("akka.management.http.port", checkPort("--http", managementPort));
      fromOptions.put("akka.management.http.route-providers-read-only", !httpAllowChanges);
    }
    if (backup != null) {
      fromOptions.put("tidemark.backup.url", BackupTaskClient.toAbsoluteLocation(backup));
    }
    if (restoreFrom != null) {
      fromOptions.put("tidemark.restore.from", BackupTaskClient.toAbsoluteLocation(restoreFrom));
    }
    if (restoreTime != null) {
      fromOptions.put("tidemark.restore.time", restoreTime);
    }
    seeds.forEach(this::checkSeed);
    Config defaults =
        ConfigFactory.parseMap(Map.of("tidemark.controller.voters", seeds))
            .withFallback(bundledConfig());
    try {
      Config merged =
          ConfigFactory.parseMap(fromOptions)
              .withFallback(parseConfigFile())
              .withFallback(defaults)
              .withFallback(ConfigFactory.defaultApplication());
      // Resolve only after merging, so that substitutions in the defaults see the overridden
      // values.
      Config resolved = ConfigFactory.load(merged);
      Tidemark.checkSettings(resolved);
      return resolved;
    } catch (ConfigException | IllegalArgumentException e) {
      throw usageError(FailureFormatter.format(e));
    }
  }

  /**
   * Returns the bundled configuration for a standalone node or, in tests, the one that an
   * application would include.
   */
  private Config bundledConfig() {
    if (applicationSettings) {
      return ConfigFactory.parseResources("tidemark-logging.conf")
          .withFallback(ConfigFactory.parseResources("tidemark-node.conf"));
    }
    return ConfigFactory.parseResources("tidemark-standalone.conf");
  }

  private Config parseConfigFile() {
    if (config == null) {
      return ConfigFactory.empty();
    }
    if (!Files.isReadable(config) || Files.isDirectory(config)) {
      throw usageError("--config " + config + ": no such file");
    }
    return ConfigFactory.parseFile(config.toFile());
  }

  private int checkPort(String option, int port) {
    if (port < 1 || port > 65_535) {
      throw usageError(option + " " + port + "; allowed: 1 to 65535");
    }
    return port;
  }

  /** Reports an occupied port in one line, before Akka fails with a page of stack traces. */
  private void checkPortIsFree(String option, int port) {
    try (ServerSocket probe = new ServerSocket(port, 1, InetAddress.getByName(host))) {
      probe.getLocalPort();
    } catch (IOException e) {
      throw new IllegalStateException(
          "cannot listen on %s:%s: %s; stop what uses it, or give another %s"
              .formatted(host, port, e.getMessage(), option),
          e);
    }
  }

  private void checkSeed(String seed) {
    if (!HostAddresses.isHostAndPort(seed)) {
      throw usageError("--seed " + seed + "; allowed: host:port");
    }
  }

  private ParameterException usageError(@Nullable String message) {
    return new ParameterException(spec.commandLine(), message);
  }

  /**
   * Halts this JVM as soon as the process from {@code --parent-pid} exits, so that a killed demo or
   * test leaves no nodes behind.
   */
  private void exitWithParent() {
    if (parentPid > 0) {
      ProcessHandle.of(parentPid)
          .ifPresentOrElse(
              it -> it.onExit().thenRun(() -> Runtime.getRuntime().halt(1)),
              () -> Runtime.getRuntime().halt(1));
    }
  }
}
