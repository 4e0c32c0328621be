package io.tidemark.chaos.fault;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.Security;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Takes the place of DNS in the chaos test, so that a node can keep its host name and get a new IP
 * address, as a pod on Kubernetes does. The nodes and the test's own JVM resolve names through this
 * file instead of the system's resolver, which needs no root privileges.
 *
 * <p>Every node starts at {@code 127.0.0.1}, and its later addresses are loopback addresses, too.
 */
public final class HostsFile {
  /** Matches the host names of all nodes, in a TLS certificate. */
  public static final String ALL_NAMES = "*.localhost";

  private static final String PROPERTY = "jdk.net.hosts.file";

  /** The number of values that each of an address's last two bytes takes before it repeats. */
  private static final int VALUES_PER_BYTE = 250;

  private final Path file;
  private final Map<Integer, InetAddress> addresses = new TreeMap<>();
  private int addressesUsed;

  HostsFile(Path file, int nodeCount) throws IOException {
    this.file = file.toAbsolutePath();
    for (int id = 1; id <= nodeCount; id++) {
      addresses.put(id, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}));
    }
    write();
  }

  /**
   * Writes the file, and makes this JVM resolve all names through it. The JDK chooses its resolver
   * only once, so call this before anything else uses {@link InetAddress}.
   */
  public static HostsFile install(Path file, int nodeCount) throws IOException {
    System.setProperty(PROPERTY, file.toAbsolutePath().toString());
    // The test's clients get the same short DNS cache as the nodes.
    Security.setProperty("networkaddress.cache.ttl", "1");
    HostsFile hosts = new HostsFile(file, nodeCount);
    try {
      InetAddress.getAllByName(nameOf(1));
    } catch (UnknownHostException e) {
      throw new IllegalStateException(
          "This JVM chose its resolver before the chaos test started, and does not know the nodes'"
              + " names. Start it with -D%s=%s".formatted(PROPERTY, hosts.file),
          e);
    }
    return hosts;
  }

  /** Returns the node's host name, whose domain is reserved for the local host. */
  public static String nameOf(int id) {
    return "node-" + id + ".localhost";
  }

  /** Returns whether there are loopback addresses besides 127.0.0.1, as on Linux but not macOS. */
  public static boolean canChangeAddresses() {
    try (ServerSocket probe = new ServerSocket()) {
      probe.bind(new InetSocketAddress(additionalLoopbackAddress(0), 0));
      return true;
    } catch (IOException notLocal) {
      return false;
    }
  }

  private static InetAddress additionalLoopbackAddress(int index) throws UnknownHostException {
    int third = index / VALUES_PER_BYTE % VALUES_PER_BYTE;
    int fourth = 1 + index % VALUES_PER_BYTE;
    return InetAddress.getByAddress(new byte[] {127, 1, (byte) third, (byte) fourth});
  }

  /** Returns the test's output directory, which contains this file. */
  Path directory() {
    return file.getParent();
  }

  String jvmOption() {
    return "-D" + PROPERTY + "=" + file;
  }

  InetAddress addressOf(int id) {
    return addresses.get(id);
  }

  /** Points the node's name to an address that no node has had recently. */
  void changeAddress(int id) throws IOException {
    addresses.put(id, additionalLoopbackAddress(addressesUsed++));
    write();
  }

  /** Replaces the file atomically, because the JDK reads it again for each lookup. */
  private void write() throws IOException {
    List<String> lines = new ArrayList<>(List.of("127.0.0.1 localhost"));
    addresses.forEach((id, address) -> lines.add(address.getHostAddress() + " " + nameOf(id)));
    Path temporaryFile = Files.write(file.resolveSibling(file.getFileName() + ".next"), lines);
    Files.move(temporaryFile, file, StandardCopyOption.ATOMIC_MOVE);
  }
}
