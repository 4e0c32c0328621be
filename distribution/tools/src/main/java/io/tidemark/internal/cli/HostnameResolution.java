package io.tidemark.internal.cli;

import io.tidemark.internal.text.EscapingPrinter;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Makes {@code tidemark node} wait, for up to five minutes, until its host name resolves to a local
 * address. On Kubernetes, a new pod's DNS record can be missing or still point to the previous pod,
 * and the node would then fail to bind its ports.
 */
final class HostnameResolution {
  private static final Duration LIMIT = Duration.ofMinutes(5);

  private HostnameResolution() {}

  /**
   * Waits until the name resolves to a local address. Returns immediately for a literal IP address.
   */
  static void await(String host) throws InterruptedException {
    if (host.matches("[0-9.]+|.*:.*") || isLocal(host)) {
      return;
    }
    EscapingPrinter.out()
        .printf(
            "The node waits up to %s min until its name %s has an address of this host%n",
            LIMIT.toMinutes(), host);
    long began = System.nanoTime();
    while (!isLocal(host)) {
      if (System.nanoTime() - began > LIMIT.toNanos()) {
        throw new IllegalStateException(
            "--host %s has no address of this host; check the name and DNS".formatted(host));
      }
      TimeUnit.MILLISECONDS.sleep(500);
    }
  }

  private static boolean isLocal(String host) {
    try (ServerSocket probe = new ServerSocket(0, 1, InetAddress.getByName(host))) {
      return probe.isBound();
    } catch (IOException notYet) {
      return false;
    }
  }
}
