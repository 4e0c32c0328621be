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
  private static final Pattern REPORT = Pattern.compile("(\\d+) (true|false)\n");

  private final Path directory;
  private final Path file;
  private final Map<String, Long> faults = new TreeMap<>();

  /**
   * Creates the fault file of one node, with no active fault.
   *
   * @param directory where to keep the agent's files. It is created if necessary, and must be
   *     neither shared with another node nor the node's storage directory
   */
  public NodeFaults(Path directory) {
    this.directory = directory;
    this.file = directory.resolve("faults").toAbsolutePath();
    publish();
  }

  /** Routes the node's outgoing connections through relays, which {@link #cutLink} needs and which cost two threads per connection. Call it before the process starts. */
  public NodeFaults withLinks() {
    begin(List.of(ConnectionRelay.ENABLED), 1);
    return this;
  }

  /** Makes the node's JVM halt when the test's JVM exits. Call it before the node starts. */
  public NodeFaults endingWithThisProcess() {
    begin(List.of(FaultInjectionAgent.PARENT), ProcessHandle.current().pid());
    return this;
  }

  /**
   * Asks the agent whether its node is ready.
   *
   * @return a supplier to poll, whose result is empty until the agent has responded. By then, the
   *     agent has applied all faults that were requested before this call
   */
  public synchronized Supplier<Optional<Boolean>> askIfReady() {
    long question = faults.merge(FaultInjectionAgent.QUESTION, 1L, Long::sum);
    publish();
    return () -> answerTo(question);
  }

  /** Returns whether the node is ready, or an empty result if the agent has not yet responded to this query or a later one. */
  private Optional<Boolean> answerTo(long question) {
    Path report = Path.of(FaultInjectionAgent.reportOf(file.toString()));
    try {
      Matcher answer = REPORT.matcher(Files.exists(report) ? Files.readString(report) : "");
      // The agent does not write the file atomically, so the text may still be incomplete.
if (!answer.matches() || Long.parseLong(answer.group(1)) < question) { return Optional.empty(); }
return Optional.of(Boolean.parseBoolean(answer.group(2)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public List<String> jvmOptions() {
    // Shorten the JVM's 30-second DNS cache, which would hide an injected DNS delay.
    return List.of(
        FaultInjectionAgent.jvmOption(directory) + "=" + file, "-Dsun.net.inetaddr.ttl=1");
  }

  /** Delays every disk flush by the given duration. */
  public Runnable slowDisk(Duration delay) {
    return begin(List.of(FaultHooks.FLUSH_DELAY_MS), delay.toMillis());
  }

  /**
   * Blocks all writes and flushes through a {@code FileChannel}. Reads still succeed, as if they
   * came from the page cache.
   */
  public Runnable hangDisk() {
    return begin(List.of(FaultHooks.DISK_HANGS), 1);
  }

  /**
   * Makes the disk report no usable space, and fails writes that would enlarge a file. Deleting
   * files frees no space.
   */
  public Runnable fillDisk() {
    return begin(List.of(FaultHooks.DISK_IS_FULL), 1);
  }

  /** Delays every lookup of a host name by the given duration. Numeric addresses are not affected. */
  public Runnable slowDns(Duration delay) {
    return begin(List.of(FaultHooks.DNS_DELAY_MS), delay.toMillis());
  }

  /** Blocks each thread of Akka's default dispatcher when it begins its next task. */
  public Runnable blockDispatcher() {
    return begin(List.of(FaultHooks.DISPATCHER_IS_BLOCKED), 1);
  }

  /** Shifts the node's wall clock until the fault ends. {@code System.nanoTime} is not affected. */
  public Runnable shiftClock(Duration shift) {
    return begin(List.of(FaultHooks.CLOCK_SHIFT_MS), shift.toMillis());
  }

  /**
   * Holds back all bytes from this node to the other one, whichever of them has opened the
   * connection. Both need {@link #withLinks}.
   *
   * @param ports the ports on which this node listens
   * @param otherPorts the ports on which the other node listens
   */
  public Runnable cutLink(List<Integer> ports, NodeFaults other, List<Integer> otherPorts) {
    Runnable here = begin(otherPorts.stream().map(ConnectionRelay::cutTo).toList(), 1);
    Runnable there = other.begin(ports.stream().map(ConnectionRelay::cutFrom).toList(), 1);
    return () -> {
      here.run();
      there.run();
    };
  }

  /**
   * Makes the node connect to these ports directly. The relay for {@link #cutLink} accepts every
   * connection at once, and would hide that an attempt to reach an unresponsive host times out.
   */
  public Runnable bypassRelay(List<InetSocketAddress> targets) {
    return begin(targets.stream().map(ConnectionRelay::bypassFor).toList(), 1);
  }

  /** Ends all faults of the node. */
  public synchronized void heal() {
    faults
        .keySet()
        .retainAll(
            List.of(
                ConnectionRelay.ENABLED, FaultInjectionAgent.PARENT, FaultInjectionAgent.QUESTION));
    publish();
  }

  /** Activates the named faults, and returns the action that ends them. */
  private synchronized Runnable begin(List<String> names, long value) {
    names.forEach(name -> faults.put(name, value));
    publish();
    return () -> end(names);
  }

  private synchronized void end(List<String> names) {
    names.forEach(faults::remove);
    publish();
  }

  /** Replaces the fault file atomically, so that the agent never reads a partial list. */
  private void publish() {
    Path next = file.resolveSibling("faults.next");
    try {
      Files.createDirectories(directory);
      Files.write(next, faults.entrySet().stream().map(Object::toString).toList());
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
