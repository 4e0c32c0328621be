package io.tidemark.testkit;

import static java.util.Objects.requireNonNull;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.TidemarkClient;
import io.tidemark.testkit.internal.nodes.ApplicationLaunchSpec;
import io.tidemark.testkit.internal.nodes.ApplicationNodes;
import io.tidemark.testkit.internal.nodes.ConditionPoller;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import io.tidemark.testkit.internal.nodes.NodeProcessOutput;
import io.tidemark.testkit.internal.nodes.TestNodeSettings;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs an application's main class in a JVM for each node, with the class path of the test.
 *
 * <pre>{@code
 * TidemarkProcesses.threeNodes(Shop.class).withPort("shop.port")
 * }</pre>
 *
 * <p>The application loads its own settings with {@code ConfigFactory.load}. System properties give
 * each node its ID, rack, directory, addresses and voters. The output of the nodes stays in {@code
 * target/tidemark-processes}. The processes end with the test's JVM, even if that is killed. They
 * need Linux or macOS.
 *
 * <p>After a cut, a pause or the death of most nodes, a process that exits starts again, because
 * the split-brain resolver may have ended it. After any other exit, each method that waits fails
 * with the end of the node's log.
 */
public final class TidemarkProcesses extends TestCluster {
  /** Several JVMs start at the same time, perhaps on a busy machine. */
  static final Duration START_TIMEOUT = Duration.ofMinutes(3);

  private final ApplicationLaunchSpec application;
  private final TestNodeSettings settings;

  private volatile @Nullable ApplicationNodes nodes;
  private @Nullable ActorSystem<Void> system;
  private @Nullable TidemarkClient client;

  TidemarkProcesses(int size, ApplicationLaunchSpec application, TestNodeSettings settings) {
    super(size);
    this.application = application;
    this.settings = settings;
  }

  /**
   * Three processes.
   *
   * @param main has the method {@code main}; for a Scala object, pass its {@code getClass}
   */
  public static TidemarkProcesses threeNodes(Class<?> main) {
    return new TidemarkProcesses(3, ApplicationLaunchSpec.of(main), TestNodeSettings.NONE);
  }

  /** One process; see {@link #threeNodes}. */
  public static TidemarkProcesses singleNode(Class<?> main) {
    return new TidemarkProcesses(1, ApplicationLaunchSpec.of(main), TestNodeSettings.NONE);
  }

  /**
   * Gives each node a free port in this setting, which is also a system property. The node is ready
   * only when the port accepts connections on 127.0.0.1. Cuts apply to it, too.
   */
  public TidemarkProcesses withPort(String setting) {
    return with(application.plusPort(setting));
  }

  /**
   * Gives each node a management port, which the application must open. The node is ready only when
   * its {@code /ready} succeeds.
   */
  public TidemarkProcesses withManagement() {
    return withPort(ManagementHttpClient.SETTING)
        .withSettings("akka.management.http.hostname = " + ApplicationNodes.HOST);
  }

  /** Starts with another release: these jars and folders come before the class path of the test. */
  public TidemarkProcesses withRelease(Path... classPath) {
    return with(application.withRelease(classPath));
  }

  /** Sets {@code akka.cluster.seed-nodes}, for an actor system with this name. */
  public TidemarkProcesses withSeedNodes(String systemName) {
    return with(application.withSeedSystem(requireNonNull(systemName, "systemName")));
  }

  /** Sets the arguments of {@code main} for each node, by its ID. */
  public TidemarkProcesses withArguments(IntFunction<List<String>> ofNode) {
    return with(application.withArguments(requireNonNull(ofNode, "ofNode")));
  }

  /** Adds options of each JVM, such as {@code -Xmx256m}. */
  public TidemarkProcesses withJvmOptions(String... options) {
    return with(application.plusJvmOptions(options));
  }

  /**
   * Overrides settings of the application on all nodes. {@link #system} gets them, too. They become
   * system properties, so they cannot have empty lists, or keys with dots.
   *
   * @param settings as in {@code application.conf}
   */
  public TidemarkProcesses withSettings(String settings) {
    return new TidemarkProcesses(size, application, this.settings.plus(settings));
  }

  /** The same for each node, by its ID. They override the settings for all nodes. */
  public TidemarkProcesses withSettings(IntFunction<String> ofNode) {
    return new TidemarkProcesses(size, application, settings.plus(ofNode));
  }

  private TidemarkProcesses with(ApplicationLaunchSpec other) {
    return new TidemarkProcesses(size, other, settings);
  }

  @Override
  public TidemarkProcesses start() {
    if (nodes != null) {
      throw new IllegalStateException(
          "the processes run already; close them before the next start");
    }
    ApplicationNodes started = new ApplicationNodes(newDirectory(), size, application, settings);
    nodes = started;
    try {
      started.ids().forEach(started::start);
      started.ids().forEach(this::awaitReady);
    } catch (RuntimeException e) {
      close();
      throw e;
    }
    return this;
  }

  private Path newDirectory() {
    try {
      Path runs = Files.createDirectories(Path.of("target", "tidemark-processes"));
      return Files.createTempDirectory(runs, application.main().getSimpleName() + "-")
          .toAbsolutePath();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public synchronized void close() {
    ApplicationNodes started = nodes;
    ActorSystem<Void> own = system;
    nodes = null;
    system = null;
    client = null;
    if (own != null) {
      own.terminate();
    }
    if (started != null) {
      started.close();
    }
    if (own != null) {
      InProcessNodes.await(own.getWhenTerminated());
    }
  }

  ApplicationNodes nodes() {
    ApplicationNodes started = nodes;
    if (started == null) {
      throw new IllegalStateException(
          "the processes do not run: they were not started, or are closed already");
    }
    return started;
  }

  @Override
  public synchronized ActorSystem<Void> system() {
    nodes();
    if (system == null) {
      Config config =
          ConfigFactory.parseString("akka.actor.provider = local")
              .withFallback(InProcessNodes.clientConfig(settings.common()));
      system = ActorSystem.create(Behaviors.empty(), "test", config.resolve());
    }
    return system;
  }

  @Override
  public synchronized TidemarkClient client() {
    if (client == null) {
      client = TidemarkClient.connect(system(), addresses());
    }
    return client;
  }

  /** The next {@link #client} is a new one, for other nodes. */
  synchronized void forgetClient() {
    client = null;
  }

  boolean hasManagement() {
    return application.ports().contains(ManagementHttpClient.SETTING);
  }

  ManagementHttpClient management(int id) {
    return new ManagementHttpClient(port(id, ManagementHttpClient.SETTING));
  }

  @Override
  public List<Integer> ids() {
    return nodes().ids();
  }

  @Override
  public List<String> addresses() {
    return nodes().clientAddresses();
  }

  /** The node's port in a setting of {@link #withPort}. It stays the same after a restart. */
  public int port(int id, String setting) {
    return nodes().port(checked(id), setting);
  }

  /** The node's current process. Do not end it yourself: call {@link #kill} or {@link #stop}. */
  public ProcessHandle process(int id) {
    return nodes().process(checked(id)).toHandle();
  }

  /** The node's standard output and standard error since its last start. */
  public String log(int id) {
    return nodes().log(checked(id)).text();
  }

  /** Waits until the node's {@link #log} contains the text. */
  public void awaitLog(int id, String text) {
    ConditionPoller.until(
        "'%s' in the log of node %s".formatted(text, checked(id)),
        () -> checkedLog(id),
        log -> log.text().contains(text));
  }

  /**
   * Waits up to three minutes until the node is registered, is a member of the Akka cluster, and
   * runs its replicas. Each port of {@link #withPort} must accept connections, too.
   */
  @Override
  public void awaitReady(int id) {
    nodes().process(checked(id));
    ConditionPoller.until(
        "node %s to be ready: it must call Tidemark.get, join the Akka cluster, and listen on %s"
            .formatted(id, application.ports().isEmpty() ? "its ports" : application.ports()),
        START_TIMEOUT,
        () -> checkedLog(id),
        log ->
            isReady(id)
                && nodes().applicationPortsOf(id).stream().allMatch(NodeProcesses::accepts)
                && (!hasManagement() || management(id).isReady()));
  }

  private NodeProcessOutput checkedLog(int id) {
    checkNodes();
    return nodes().log(id);
  }

  /** When this returns, the node has applied all faults, or will as soon as it runs. */
  private boolean isReady(int id) {
    ApplicationNodes all = nodes();
    Supplier<Optional<Boolean>> answer = all.faults(id).askIfReady();
    return ConditionPoller.until(
            "an answer of node " + id, answer, it -> it.isPresent() || !all.canAnswer(id))
        .orElse(false);
  }

  @Override
  void checkNodes() {
    nodes().check();
  }

  @Override
  public void kill(int id) {
    nodes().kill(checked(id));
  }

  @Override
  public void stop(int id) {
    nodes().stop(checked(id));
  }

  @Override
  public void restart(int id) {
    nodes().start(checked(id));
  }

  /** Stops all threads of a node with SIGSTOP, until {@link #resume}. */
  public void pause(int id) {
    nodes().pause(checked(id));
  }

  /** Ends a {@link #pause}. */
  public void resume(int id) {
    nodes().resume(checked(id));
  }

  /** Kills a node if it runs, and deletes its data. {@link #restart} gives it an empty disk. */
  public void loseDisk(int id) {
    nodes().wipe(List.of(checked(id)));
  }

  /** Kills all nodes, and deletes their data; see {@code Operator.restore}. */
  public void loseSite() {
    nodes().wipe(ids());
  }

  /**
   * Sets a node's clock wrong, until {@link #heal}. It shifts {@code System.currentTimeMillis()}
   * and {@code Instant.now()}, but not for the JDK's own classes, such as {@code Clock}.
   */
  public void shiftClock(int id, Duration shift) {
    nodes().faults(checked(id)).shiftClock(shift);
    awaitFaults();
  }

  /** Holds back all bytes between two nodes, as TCP does while packets are lost. */
  @Override
  public void disconnect(int one, int other) {
    checkPair(one, other);
    nodes().cut(one, other);
    awaitFaults();
  }

  /** Cuts a node off from all the others. The test still reaches it. */
  @Override
  public void isolate(int id) {
    checked(id);
    nodes().ids().stream().filter(other -> other != id).forEach(other -> nodes().cut(id, other));
    awaitFaults();
  }

  @Override
  public void heal() {
    nodes().ids().forEach(id -> nodes().faults(id).heal());
    awaitFaults();
  }

  private void awaitFaults() {
    nodes().ids().forEach(this::isReady);
  }
}
