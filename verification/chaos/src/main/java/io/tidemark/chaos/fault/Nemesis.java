package io.tidemark.chaos.fault;

import io.tidemark.testkit.internal.faults.NodeFaults;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * Injects the chaos test's faults into the node processes, using signals and a Java agent. The name
 * comes from Jepsen. Like a process supervisor, it also restarts nodes that have exited, and it
 * remembers unrequested exits so that the test can report them.
 */
public final class Nemesis {
  /** Ends a fault. */
  public interface ActiveFault {
    void end() throws Exception;
  }

  private final NodeProcesses nodes;
  private final Map<Integer, NodeFaults> faults = new HashMap<>();
  private final Set<Integer> keptDown = new HashSet<>();
  private final Map<Integer, Process> stopping = new HashMap<>();
  private final Set<Integer> exited = new TreeSet<>();

  /**
   * The nodes that are shutting down, and whose IP address must become unreachable once they have
   * exited.
   */
  private final Set<Integer> leavingAddress = new HashSet<>();

  private final HostsFile hostsFile;
  private final NodeHosts hosts;
  private final ClientNetwork clients;

  public Nemesis(NodeProcesses nodes, HostsFile hostsFile) {
    this.nodes = nodes;
    this.hostsFile = hostsFile;
    for (int id = 1; id <= nodes.count(); id++) {
      faults.put(
          id, new NodeFaults(nodes.directoryOf(id)).withNetworkFaults().withHaltOnParentExit());
    }
    this.clients = new ClientNetwork(hostsFile.directory().resolve("clients"));
    List<NodeFaults> agents = new ArrayList<>(faults.values());
    agents.add(clients.faults());
    this.hosts = new NodeHosts(nodes, hostsFile, agents);
  }

  /** Makes it possible to drop the clients' packets. Call it before any client connects. */
  public void prepareClientFaults() throws IOException {
    clients.loadAgent();
  }

  /**
   * Returns the JVM options that let the test inject faults into a node and observe its shutdowns.
   *
   * @param withAgent whether to load the Java agent, which most faults need but which slows the
   *     node's start
   */
  public List<String> jvmOptions(int id, boolean withAgent) {
    List<String> options = new ArrayList<>(withAgent ? faults.get(id).jvmOptions() : List.of());
    options.add("-D" + ShutdownRecorder.FILE_PROPERTY + "=" + shutdownFileOf(id));
    options.add(hostsFile.jvmOption());
    return options;
  }

  /** Starts a fault, and returns the action that ends it. */
  public ActiveFault inject(ChaosFault fault) throws IOException, InterruptedException {
    int id = fault.node();
    NodeFaults node = faults.get(id);
    Duration amount = Duration.ofMillis(fault.amountMs());
    return switch (fault.kind()) {
      case KILL, DEAD_NODE -> {
        nodes.kill(id);
        yield keepDown(id);
      }
      case RESTART -> {
        stopping.put(id, nodes.beginStop(id));
        yield keepDown(id);
      }
      case PAUSE -> {
        nodes.pause(id);
        yield () -> nodes.resume(id);
      }
      case CHANGED_ADDRESS -> {
        stopping.put(id, nodes.beginStop(id));
        leavingAddress.add(id);
        yield keepDown(id);
      }
      case SILENT_HOST -> {
        hosts.simulateHostLoss(id);
        yield keepDown(id);
      }
      case CUT, BROKEN_LINK -> {
        Runnable unblockOutbound = blockTraffic(id, fault.peer());
        Runnable unblockInbound = blockTraffic(fault.peer(), id);
        yield () -> List.of(unblockOutbound, unblockInbound).forEach(Runnable::run);
      }
      case CUT_ONE_WAY, ONE_WAY_LINK -> blockTraffic(id, fault.peer())::run;
      case SLOW_DISK -> node.slowDisk(amount)::run;
      case CLIENT_PACKET_LOSS -> clients.dropPackets();
      case HANGING_DISK -> node.hangDisk()::run;
      case FULL_DISK -> node.fillDisk()::run;
      case SLOW_DNS -> node.slowDns(amount)::run;
      case BLOCKED_DISPATCHER -> node.blockDispatcher()::run;
      case CLOCK_JUMP -> node.shiftClock(amount)::run;
    };
  }

  private ActiveFault keepDown(int id) {
    keptDown.add(id);
    return () -> keptDown.remove(id);
  }

  private Runnable blockTraffic(int from, int to) {
    return faults.get(from).blockTrafficTo(nodes.portsOf(from), faults.get(to), nodes.portsOf(to));
  }

  /**
   * Restarts the nodes that have exited, unless a fault still keeps them down. Returns whether all
   * other nodes were already running.
   */
  public boolean restartExitedNodes() throws IOException {
    stopping.values().removeIf(it -> !it.isAlive());
    boolean allRunning = true;
    for (int id : faults.keySet()) {
      if (!stopping.containsKey(id) && leavingAddress.remove(id)) {
        hosts.blackholeAddress(id);
      }
      Process process = nodes.process(id);
      if (process == null || !process.isAlive()) {
        allRunning &= keptDown.contains(id);
        if (process != null) {
          exited.add(id);
        }
        if (!keptDown.contains(id) && !stopping.containsKey(id)) {
          hosts.prepareStart(id);
          nodes.start(id);
        }
      }
    }
    return allRunning;
  }

  /** Returns the nodes that no fault currently keeps down. */
  public Set<Integer> expectedNodes() {
    Set<Integer> nodeIds = new TreeSet<>(faults.keySet());
    nodeIds.removeAll(keptDown);
    return nodeIds;
  }

  /** Returns the process IDs of the nodes that the test has not stopped. */
  public List<Long> pids() {
    return faults.keySet().stream()
        .map(nodes::process)
        .filter(Objects::nonNull)
        .map(Process::pid)
        .toList();
  }

  /**
   * Describes why not all nodes are running, after {@link #restartExitedNodes} has returned false.
   */
  public String describeMissingNodes() {
    return stopping.isEmpty()
        ? "a node is down"
        : "nodes %s are still stopping".formatted(stopping.keySet());
  }

  /** Appends a thread dump to each node's log, including the nodes that are still shutting down. */
  public void dumpThreads() throws IOException, InterruptedException {
    for (int id : faults.keySet()) {
      Process process = stopping.getOrDefault(id, nodes.process(id));
      if (process != null) {
        ThreadDump.append(process, nodes.logFileOf(id));
      }
    }
  }

  /**
   * Returns the nodes whose process has exited or whose actor system has shut down since the
   * previous call, without the test having stopped them.
   */
  public Set<Integer> drainUnrequestedExits() {
    Set<Integer> nodeIds = new TreeSet<>(exited);
    exited.clear();
    faults.keySet().stream().filter(id -> shutdownFileOf(id).delete()).forEach(nodeIds::add);
    return nodeIds;
  }

  /** Forgets a shutdown of the node's actor system that the test provoked on purpose. */
  public void ignoreShutdown(int id) throws IOException {
    Files.deleteIfExists(shutdownFileOf(id).toPath());
  }

  private File shutdownFileOf(int id) {
    return nodes.directoryOf(id).resolve("shutdowns").toFile();
  }

  /** Kills the processes that are still stopping, and releases the nodes' old addresses. */
  public void close() throws IOException {
    stopping.values().forEach(Process::destroyForcibly);
    hosts.close();
  }
}
