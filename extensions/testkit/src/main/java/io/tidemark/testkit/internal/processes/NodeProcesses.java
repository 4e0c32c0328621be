package io.tidemark.testkit.internal.processes;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.internal.channel.handshake.PortKind;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Starts, pauses, stops and kills the nodes of a local cluster as child JVMs, so that tests,
 * benchmarks and the demo can cause real process failures.
 *
 * <p>Nodes have the IDs 1 to {@link #count}. Each keeps its loopback ports, storage directory and
 * log file across restarts. A node runs either an application's main class or the standalone
 * command {@code tidemark node}. In the second case, each node gets a different rack name. It also
 * gets the includes that an application has, so that a test cannot pass only because of the
 * standalone tuning, unless the caller asks for that with {@link #withStandaloneTuning}.
 */
public final class NodeProcesses implements AutoCloseable {
  private static final int CONNECT_TIMEOUT_MS = 1000;
  private static final long STOP_TIMEOUT_SECONDS = 20;
  private static final Pattern GARBAGE_COLLECTOR_OPTION = Pattern.compile("-XX:\\+Use\\w*GC\\b");

  /**
   * Describes the Java command that starts a node.
   *
   * @param javaCommand the executable and the JVM options that all nodes share
   * @param main the main class of Tidemark's command line or of an application
   * @param jvmOptions returns the additional JVM options for a node ID
   */
  public record Launch(
      List<String> javaCommand, Class<?> main, IntFunction<List<String>> jvmOptions) {
    /** Creates a command that uses this JVM's executable and class path. */
    public Launch(Class<?> main, IntFunction<List<String>> jvmOptions) {
      this(currentJavaCommand(), main, jvmOptions);
    }
  }

  private final Path dir;
  private final Launch launch;

  /**
   * One list of ports per node, in this order: remoting, Kafka, management, and each {@link
   * PortKind}.
   */
  private final List<List<Integer>> ports = new CopyOnWriteArrayList<>();

  /** The processes that were started and not deliberately stopped, by node ID. */
  private final Map<Integer, Process> processes = new HashMap<>();

  private final Map<Integer, ProcessPause> pauses = new HashMap<>();

  /**
   * The processes that {@link #abandon} has suspended permanently, and that must be killed on
   * closing.
   */
  private final List<Process> abandoned = new ArrayList<>();

  private final List<String> arguments = new ArrayList<>();
  private IntFunction<String> hosts = id -> "127.0.0.1";
  private boolean hasManagementPorts;
  private boolean standaloneTuning;
  private boolean closed;

  public NodeProcesses(Path dir, int count, Launch launch) {
    this.dir = dir;
    this.launch = launch;
    IntStream.range(0, count).forEach(it -> addNode());
  }

  /** Adds a node with free ports, without starting it, and returns its ID. */
  public synchronized int addNode() {
    ports.add(FreePorts.find(3 + PortKind.values().length));
    return count();
  }

  public int arteryPortOf(int id) {
    return ports.get(id - 1).get(0);
  }

  @SuppressWarnings("EnumOrdinal") // The ordinal is never stored or sent.
  public int portOf(int id, PortKind port) {
    return ports.get(id - 1).get(3 + port.ordinal());
  }

  /** Returns the node's remoting port and its port for each {@link PortKind}. */
  public List<Integer> portsOf(int id) {
    List<Integer> nodePorts = new ArrayList<>(List.of(arteryPortOf(id)));
    for (PortKind port : PortKind.values()) {
      nodePorts.add(portOf(id, port));
    }
    return nodePorts;
  }

  /**
   * Returns the port that is reserved for Kafka's clients. The node opens it only if the caller
   * sets it as {@code tidemark.kafka.port}.
   */
  public int kafkaPortOf(int id) {
    return ports.get(id - 1).get(1);
  }

  private int httpPortOf(int id) {
    return ports.get(id - 1).get(2);
  }

  public List<String> clientAddresses() {
    return IntStream.rangeClosed(1, count())
        .mapToObj(id -> hostOf(id) + ":" + portOf(id, PortKind.CLIENT))
        .toList();
  }

  public synchronized List<String> remotingAddresses() {
    return IntStream.rangeClosed(1, count())
        .mapToObj(id -> hostOf(id) + ":" + arteryPortOf(id))
        .toList();
  }

  /** Returns the name or IP address at which the node listens. */
  public synchronized String hostOf(int id) {
    return hosts.apply(id);
  }

  /** Gives each node a host name instead of {@code 127.0.0.1}. Call it before they start. */
  public synchronized void withHostNames(IntFunction<String> names) {
    hosts = names;
  }

  /** Gives all nodes these settings, in HOCON. Call it once, before they start. */
  public synchronized void withSettings(String settings) throws IOException {
    arguments.add("--config=" + Files.writeString(dir.resolve("nodes.conf"), settings));
  }

  /**
   * Adds an argument to every node's {@code tidemark node} command. Call it before the nodes start.
   */
  public synchronized void withArgument(String argument) {
    arguments.add(argument);
  }

  /**
   * Gives the nodes the settings that {@code tidemark node} normally uses, including its shorter
   * timeouts, instead of an embedding application's settings. This is for the demo and for tests of
   * that command. Call it before the nodes start.
   */
  public synchronized void withStandaloneTuning() {
    standaloneTuning = true;
  }

  /** Gives each node a management port. Call it before they start. */
  public synchronized void withHttp() {
    hasManagementPorts = true;
  }

  /** Returns the address of a node's management port as {@code host:port}. */
  public String httpAddressOf(int id) {
    return "127.0.0.1:" + httpPortOf(id);
  }

  /**
   * Returns whether all management ports accept connections, or true if they are disabled. This
   * needs its own check, because a node can be in service before its management port is open.
   */
  public boolean areManagementPortsOpen() {
    synchronized (this) {
      if (!hasManagementPorts) {
        return true;
      }
    }
    return IntStream.rangeClosed(1, count())
        .map(this::httpPortOf)
        .allMatch(NodeProcesses::acceptsConnections);
  }

  /** Returns whether a port of the loopback address accepts connections. */
  @SuppressWarnings("AddressSelection") // A literal IP address needs no lookup.
  public static boolean acceptsConnections(int port) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress("127.0.0.1", port), CONNECT_TIMEOUT_MS);
      return true;
    } catch (IOException unavailable) {
      return false;
    }
  }

  public int count() {
    return ports.size();
  }

  public synchronized void startAll() throws IOException {
    for (int id = 1; id <= count(); id++) {
      start(id);
    }
  }

  /**
   * Starts a standalone node with the command line's {@code node} command.
   *
   * @throws IllegalStateException if the cluster has been closed
   */
  public synchronized void start(int id) throws IOException {
    List<String> nodeArguments =
        new ArrayList<>(
            List.of(
                "node",
                "--id",
                String.valueOf(id),
                "--dir",
                dataDirectoryOf(id).toString(),
                "--host",
                hostOf(id),
                "--port",
                String.valueOf(arteryPortOf(id)),
                "--rack",
                "rack-" + id,
                "--parent-pid",
                String.valueOf(ProcessHandle.current().pid()),
                "--seed"));
    nodeArguments.addAll(remotingAddresses());
    nodeArguments.addAll(arguments);
    if (!standaloneTuning) {
      nodeArguments.add("--application-settings");
    }
    if (hasManagementPorts) {
      nodeArguments.add("--http=" + httpPortOf(id));
    }
    start(id, nodeArguments);
  }

  /** Starts a node by running the main class with the given arguments. */
  public synchronized void start(int id, List<String> mainArguments) throws IOException {
    if (closed) {
      throw new IllegalStateException(
          "node " + id + " cannot start, because the cluster has been closed");
    }

    Files.createDirectories(directoryOf(id));
    List<String> command = new ArrayList<>(launch.javaCommand());
    for (PortKind port : PortKind.values()) {
      command.add("-D" + port.settingPath() + "=" + portOf(id, port));
    }
    command.add("-XX:+ExitOnOutOfMemoryError");
    command.addAll(launch.jvmOptions().apply(id));
    command.add(launch.main().getName());
    command.addAll(mainArguments);
    processes.put(
        id,
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(logFileOf(id).toFile()))
            .start());
  }

  /**
   * Returns a Java command with this JVM's class path. It passes on any class data sharing archive,
   * so that the nodes start faster.
   */
  private static List<String> currentJavaCommand() {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        classDataSharingOptions(ManagementFactory.getRuntimeMXBean().getInputArguments()));
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    return command;
  }

  /** Returns those JVM options that configure class data sharing. */
  static List<String> classDataSharingOptions(List<String> jvmOptions) {
    return jvmOptions.stream()
        .filter(it -> it.startsWith("-XX:SharedArchiveFile=") || it.startsWith("-Xlog:cds"))
        .toList();
  }

  /**
   * Returns whether the options select a garbage collector.
   *
   * @param jvmOptions the options as one string, or null if there are none
   */
  public static boolean selectsGarbageCollector(@Nullable String jvmOptions) {
    return jvmOptions != null && GARBAGE_COLLECTOR_OPTION.matcher(jvmOptions).find();
  }

  /** Returns the node's process, or null if it was never started or was deliberately stopped. */
  public synchronized @Nullable Process process(int id) {
    return processes.get(id);
  }

  /** Kills the node with SIGKILL, and waits until it has exited. */
  public void kill(int id) throws InterruptedException {
    Process process = removeProcess(id);
    process.destroyForcibly();
    process.waitFor();
  }

  /** Shuts the node down gracefully with SIGTERM, and waits until it has exited. */
  public void stop(int id) throws InterruptedException {
    beginStop(id).waitFor();
  }

  /**
   * Sends SIGTERM and returns the process without waiting. This class no longer tracks the process,
   * so the caller must ensure that it exits.
   */
  public Process beginStop(int id) {
    Process process = removeProcess(id);
    process.destroy();
    return process;
  }

  /** Suspends the node with SIGSTOP until {@link #resume} is called or this JVM exits. */
  public synchronized void pause(int id) throws IOException {
    Process node = requireProcess(id);
    if (!isPaused(id)) {
      pauses.put(id, new ProcessPause(node));
    }
  }

  public synchronized boolean isPaused(int id) {
    ProcessPause pause = pauses.get(id);
    return pause != null && pause.isSuspending(process(id));
  }

  public synchronized void resume(int id) {
    ProcessPause pause = pauses.remove(id);
    if (pause != null) {
      pause.resume();
    }
  }

  /**
   * Suspends the node's process permanently, so that it neither responds nor closes its
   * connections. The node then counts as stopped. The process is killed by {@link #close} at the
   * latest.
   */
  public synchronized Process abandon(int id) throws IOException {
    pause(id);
    pauses.remove(id);
    Process process = removeProcess(id);
    abandoned.removeIf(it -> !it.isAlive());
    abandoned.add(process);
    return process;
  }

  private synchronized Process removeProcess(int id) {
    Process process = requireProcess(id);
    processes.remove(id);
    return process;
  }

  private Process requireProcess(int id) {
    Process process = process(id);
    if (process == null) {
      throw new IllegalStateException(
          "node " + id + " was never started, or has already been stopped");
    }
    return process;
  }

  public synchronized void killAll() throws InterruptedException {
    List<Process> killed = List.copyOf(processes.values());
    processes.clear();
    killed.forEach(Process::destroyForcibly);
    for (Process process : killed) {
      process.waitFor();
    }
  }

  /** Returns the ID of a node that has exited unexpectedly, if there is one. */
  public synchronized OptionalInt exitedNode() {
    return processes.entrySet().stream()
        .filter(it -> !it.getValue().isAlive())
        .mapToInt(Map.Entry::getKey)
        .findAny();
  }

  /** Returns the directory that contains the node's storage directory and log file. */
  public Path directoryOf(int id) {
    return dir.resolve("node-" + id);
  }

  /** Returns the node's storage directory. */
  public Path dataDirectoryOf(int id) {
    return directoryOf(id).resolve("data");
  }

  /** Returns the file with the node's standard output and standard error. */
  public Path logFileOf(int id) {
    return directoryOf(id).resolve("node.log");
  }

  /**
   * Kills all nodes. Use it instead of a graceful shutdown if their data will be deleted anyway.
   */
  public synchronized void killAllAndClose() {
    processes.values().forEach(Process::destroyForcibly);
    close();
  }

  /** Shuts all nodes down gracefully, and kills those that are still running after 20 seconds. */
  @Override
  public synchronized void close() {
    closed = true;
    abandoned.forEach(process -> process.destroyForcibly().onExit().join());
    processes.values().forEach(Process::destroy);
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(STOP_TIMEOUT_SECONDS);
    for (Process process : processes.values()) {
      try {
        process.waitFor(Math.max(1, deadlineNanos - System.nanoTime()), TimeUnit.NANOSECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    processes.values().forEach(Process::destroyForcibly);
    for (Process process : processes.values()) {
      process.onExit().join();
    }
  }
}
