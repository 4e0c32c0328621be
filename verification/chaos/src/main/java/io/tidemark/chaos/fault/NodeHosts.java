package io.tidemark.chaos.fault;

import io.tidemark.internal.storage.directory.DirectoryLock;
import io.tidemark.testkit.internal.faults.NodeFaults;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Moves the chaos test's nodes to new IP addresses, as Kubernetes does when it replaces a pod. The
 * node keeps its host name, ports and storage directory, and its old address answers nothing.
 *
 * <p>The old address stays silent until the same node moves again, and so does the suspended
 * process of a vanished host. A peer that still uses a dead connection or the old address is
 * therefore not rescued when the fault ends.
 */
final class NodeHosts implements Closeable {
  private final NodeProcesses nodes;
  private final HostsFile hostsFile;
  private final Collection<NodeFaults> agents;

  /**
   * By node ID, the sockets, suspended process and injected faults that keep the node's previous
   * address unresponsive.
   */
  private final Map<Integer, List<Closeable>> previousHosts = new HashMap<>();

  /** The nodes whose names still point to a silent address. */
  private final Set<Integer> awaitingNewAddress = new HashSet<>();

  NodeHosts(NodeProcesses nodes, HostsFile hostsFile, Collection<NodeFaults> agents) {
    this.nodes = nodes;
    this.hostsFile = hostsFile;
    this.agents = agents;
  }

  /**
   * Simulates a host that disappears. It suspends the node permanently with all its connections
   * open, and makes new connection attempts time out.
   */
  void simulateHostLoss(int id) throws IOException {
    Process suspended = nodes.abandon(id);
    blackholeAddress(id);
    previousHosts.get(id).add(suspended::destroyForcibly);
  }

  /**
   * Makes connection attempts to all of a node's ports time out. The node must have exited or be
   * suspended.
   */
  void blackholeAddress(int id) throws IOException {
    releasePreviousHost(id);
    List<Closeable> resources = new ArrayList<>();
    previousHosts.put(id, resources);
    awaitingNewAddress.add(id);
    List<InetSocketAddress> ports =
        Stream.concat(nodes.portsOf(id).stream(), Stream.of(nodes.kafkaPortOf(id)))
            .map(port -> new InetSocketAddress(hostsFile.addressOf(id), port))
            .toList();
    for (NodeFaults agent : agents) {
      resources.add(agent.bypassRelay(ports)::run);
    }
    for (InetSocketAddress port : ports) {
      resources.add(new SilentPort(port));
    }
  }

  /**
   * Gives the node a new IP address if its current one was made unresponsive. Call it before each
   * start.
   */
  void prepareStart(int id) throws IOException {
    if (awaitingNewAddress.remove(id)) {
      hostsFile.changeAddress(id);
      breakLock(nodes.dataDirectoryOf(id).resolve(DirectoryLock.FILE));
    }
  }

  /**
   * Replaces the storage directory's lock file by a copy. A vanished host's lock ends with the
   * host, but the suspended process that stands for it still holds the lock on the original.
   */
  private static void breakLock(Path lock) throws IOException {
    if (Files.exists(lock)) {
      Path copy = Files.copy(lock, lock.resolveSibling("lock.copy"));
      Files.move(copy, lock, StandardCopyOption.ATOMIC_MOVE);
    }
  }

  private void releasePreviousHost(int id) throws IOException {
    for (Closeable resource : previousHosts.getOrDefault(id, List.of())) {
      resource.close();
    }
    previousHosts.remove(id);
  }

  @Override
  public void close() throws IOException {
    for (int id : List.copyOf(previousHosts.keySet())) {
      releasePreviousHost(id);
    }
  }
}
