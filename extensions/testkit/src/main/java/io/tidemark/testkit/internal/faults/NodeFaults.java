package io.tidemark.testkit.internal.faults;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Lets a test inject faults, such as a full disk or a network partition, into a node that runs in
 * another JVM. This class is thread-safe.
 *
 * <p>Start the node with {@link #jvmOptions}, which installs {@link FaultInjectionAgent}. This
 * class writes the active faults to a file that the agent reads every 20 ms, so faults also survive
 * a restart of the node. Each method that starts a fault returns the action that ends it.
 */
public final class NodeFaults {
  private static final Pattern READINESS_RESPONSE = Pattern.compile("(\\d+) (true|false)\n");

  private final Path directory;
  private final Path faultFile;
  private final Map<String, Long> faults = new TreeMap<>();

  /**
   * Creates the fault file of one node, with no active fault.
   *
   * @param directory where to keep the agent's files. It is created if necessary, and must be
   *     neither shared with another node nor the node's storage directory
   */
  public NodeFaults(Path directory) {
    this.directory = directory;
    this.faultFile = directory.resolve("faults").toAbsolutePath();
    writeFaultFile();
  }

  /**
   * Routes the node's outgoing connections through relays, which {@link #blockTrafficTo} needs and
   * which cost two threads per connection. Call it before the process starts.
   */
  public NodeFaults withNetworkFaults() {
    startFaults(List.of(ConnectionRelay.ENABLED), 1);
    return this;
  }

  /** Makes the node's JVM halt when the test's JVM exits. Call it before the node starts. */
  public NodeFaults withHaltOnParentExit() {
    startFaults(List.of(FaultInjectionAgent.PARENT_PID_KEY), ProcessHandle.current().pid());
    return this;
  }

  /**
   * Asks the agent whether its node is ready.
   *
   * @return a supplier to poll, whose result is empty until the agent has responded. By then, the
   *     agent has applied all faults that were requested before this call
   */
  public synchronized Supplier<Optional<Boolean>> requestReadiness() {
    long queryId = faults.merge(FaultInjectionAgent.READINESS_QUERY_KEY, 1L, Long::sum);
    writeFaultFile();
    return () -> readReadinessResponse(queryId);
  }

  /**
   * Returns whether the node is ready, or an empty result if the agent has not yet responded to
   * this query or a later one.
   */
  private Optional<Boolean> readReadinessResponse(long queryId) {
    Path responseFile = Path.of(FaultInjectionAgent.responseFileOf(faultFile.toString()));
    try {
      Matcher response =
          READINESS_RESPONSE.matcher(
              Files.exists(responseFile) ? Files.readString(responseFile) : "");
      // The agent does not write the file atomically, so the text may still be incomplete.
      if (!response.matches() || Long.parseLong(response.group(1)) < queryId) {
        return Optional.empty();
      }
      return Optional.of(Boolean.parseBoolean(response.group(2)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public List<String> jvmOptions() {
    // Shorten the JVM's 30-second DNS cache, which would hide an injected DNS delay.
    return List.of(
        FaultInjectionAgent.jvmOption(directory) + "=" + faultFile, "-Dsun.net.inetaddr.ttl=1");
  }

  /** Returns the command with which {@code jcmd} loads the agent into a running JVM. */
  public String jcmdCommand() {
    return "JVMTI.agent_load \"%s\" \"%s\""
        .formatted(FaultInjectionAgent.jarIn(directory), faultFile);
  }

  /**
   * Drops the packets of all connections that the JVM opens, in both directions. The data arrives
   * with TCP's next retransmission after the fault. It needs {@link #withNetworkFaults}.
   */
  public Runnable dropPackets() {
    return startFaults(List.of(PacketLoss.FAULT), 1);
  }

  /** Delays every disk flush by the given duration. */
  public Runnable slowDisk(Duration delay) {
    return startFaults(List.of(FaultHooks.FLUSH_DELAY_MS), delay.toMillis());
  }

  /**
   * Blocks all writes and flushes through a {@code FileChannel}. Reads still succeed, as if they
   * came from the page cache.
   */
  public Runnable hangDisk() {
    return startFaults(List.of(FaultHooks.DISK_HANGS), 1);
  }

  /**
   * Makes the disk report no usable space, and fails writes that would enlarge a file. Deleting
   * files frees no space.
   */
  public Runnable fillDisk() {
    return startFaults(List.of(FaultHooks.DISK_IS_FULL), 1);
  }

  /**
   * Delays every lookup of a host name by the given duration. Numeric addresses are not affected.
   */
  public Runnable slowDns(Duration delay) {
    return startFaults(List.of(FaultHooks.DNS_DELAY_MS), delay.toMillis());
  }

  /** Blocks each thread of Akka's default dispatcher when it begins its next task. */
  public Runnable blockDispatcher() {
    return startFaults(List.of(FaultHooks.DISPATCHER_IS_BLOCKED), 1);
  }

  /** Shifts the node's wall clock until the fault ends. {@code System.nanoTime} is not affected. */
  public Runnable shiftClock(Duration shift) {
    return startFaults(List.of(FaultHooks.CLOCK_SHIFT_MS), shift.toMillis());
  }

  /**
   * Holds back all bytes from this node to the other one, whichever of them has opened the
   * connection. Both need {@link #withNetworkFaults}.
   *
   * @param ports the ports on which this node listens
   * @param otherPorts the ports on which the other node listens
   */
  public Runnable blockTrafficTo(List<Integer> ports, NodeFaults other, List<Integer> otherPorts) {
    Runnable unblockSender =
        startFaults(otherPorts.stream().map(ConnectionRelay::outboundBlockFault).toList(), 1);
    Runnable unblockReceiver =
        other.startFaults(ports.stream().map(ConnectionRelay::inboundBlockFault).toList(), 1);
    return () -> {
      unblockSender.run();
      unblockReceiver.run();
    };
  }

  /**
   * Discards what this node receives from the ports of a killed node, including the bytes that
   * {@link #blockTrafficTo} has held back. When that block ends, this node notices the closed
   * connections, but never gets those bytes.
   */
  public void discardTrafficFrom(List<Integer> ports) {
    startFaults(ports.stream().map(ConnectionRelay::inboundDiscardFault).toList(), 1);
  }

  /**
   * Makes the node connect to these ports directly. The relay for {@link #blockTrafficTo} accepts
   * every connection at once, and would hide that an attempt to reach an unresponsive host times
   * out.
   */
  public Runnable bypassRelay(List<InetSocketAddress> targets) {
    return startFaults(targets.stream().map(ConnectionRelay::bypassFault).toList(), 1);
  }

  /** Ends all faults of the node. */
  public synchronized void heal() {
    faults
        .keySet()
        .retainAll(
            List.of(
                ConnectionRelay.ENABLED,
                FaultInjectionAgent.PARENT_PID_KEY,
                FaultInjectionAgent.READINESS_QUERY_KEY));
    writeFaultFile();
  }

  /** Activates the named faults, and returns the action that ends them. */
  private synchronized Runnable startFaults(List<String> names, long value) {
    names.forEach(name -> faults.put(name, value));
    writeFaultFile();
    return () -> endFaults(names);
  }

  private synchronized void endFaults(List<String> names) {
    names.forEach(faults::remove);
    writeFaultFile();
  }

  /** Replaces the fault file atomically, so that the agent never reads a partial list. */
  private void writeFaultFile() {
    Path temporaryFile = faultFile.resolveSibling("faults.next");
    try {
      Files.createDirectories(directory);
      Files.write(temporaryFile, faults.entrySet().stream().map(Object::toString).toList());
      Files.move(temporaryFile, faultFile, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
