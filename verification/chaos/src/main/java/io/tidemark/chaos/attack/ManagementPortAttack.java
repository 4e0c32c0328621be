package io.tidemark.chaos.attack;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.tidemark.bench.harness.RunResults;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Attacks a node's management port without credentials, and checks that health checks get responses
 * meanwhile. The port must be open to the network for Kubernetes' probes.
 */
final class ManagementPortAttack {
  /** Several times the port's limit, so that strangers hold all of its connections. */
  private static final int CONNECTIONS = 400;

  private static final int CONNECTIONS_PER_PROBE = 50;
  private static final int ATTACKER_ADDRESSES = 20;
  private static final int PROBE_ADDRESS = 100;

  /** More than the sockets buffer, and enough to exhaust the node's heap once it is parsed. */
  private static final int ENDLESS_BYTES = 40 << 20;

  private static final String PROBE = "GET /alive HTTP/1.1\r\nHost: 127.0.0.1\r\n";
  private static final String SCRAPE = "GET /metrics HTTP/1.1\r\nHost: 127.0.0.1\r\n";

  /** Akka HTTP creates an object for each token, and does not count this header. */
  private static final String COSTLY_HEADER = "Connection: a" + ",a".repeat(3_900) + "\r\n";

  /** Requests whose senders neither read nor close. Some are never completed. */
  private static final List<String> HELD_REQUESTS =
      List.of(
          "",
          SCRAPE + COSTLY_HEADER,
          SCRAPE + COSTLY_HEADER + COSTLY_HEADER + "\r\n",
          SCRAPE + "Content-Length: 8000000\r\n\r\n",
          (SCRAPE + "\r\n").repeat(300),
          PROBE + COSTLY_HEADER + "\r\n",
          PROBE + "\r\n" + PROBE + COSTLY_HEADER);

  private final int port;

  ManagementPortAttack(String address) {
    this.port = Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
  }

  /** Runs the attack, and adds the number of answered probes and any fault to the results. */
  void run(RunResults results) throws IOException {
    results.faultIf(acceptsEndlessHeaders(), "the management port accepts headers without end");
    List<HostileSocket> held = new ArrayList<>();
    int answeredProbes = 0;
    try {
      for (int i = 1; i <= CONNECTIONS; i++) {
        HostileSocket socket = new HostileSocket(1 + i % ATTACKER_ADDRESSES, port);
        held.add(socket);
        send(socket, HELD_REQUESTS.get(i % HELD_REQUESTS.size()));
        if (i % CONNECTIONS_PER_PROBE == 0 && isProbeAnswered()) {
          answeredProbes++;
        }
      }
    } finally {
      for (HostileSocket socket : held) {
        socket.close();
      }
    }
    results
        .add("answeredProbes", "health checks answered", answeredProbes, 0)
        .faultIf(
            answeredProbes < CONNECTIONS / CONNECTIONS_PER_PROBE,
            "a health check got no response while strangers held the management port");
  }

  /** Sends the headers in a connection's second request, after an ordinary one. */
  private boolean acceptsEndlessHeaders() throws IOException {
    try (HostileSocket socket = new HostileSocket(1, port)) {
      boolean isOpen = send(socket, PROBE + "\r\n" + PROBE);
      for (int sent = 0; isOpen && sent < ENDLESS_BYTES; sent += COSTLY_HEADER.length()) {
        isOpen = send(socket, COSTLY_HEADER);
      }
      return isOpen;
    }
  }

  private boolean isProbeAnswered() {
    try (HostileSocket socket = new HostileSocket(PROBE_ADDRESS, port)) {
      return send(socket, PROBE + "\r\n")
          && new String(socket.receiveUntilClosed(), US_ASCII).startsWith("HTTP/1.1 ");
    } catch (IOException e) {
      return false;
    }
  }

  /** Sends the text, and returns false if the node has closed the connection. */
  private static boolean send(HostileSocket socket, String text) {
    try {
      socket.send(text.getBytes(US_ASCII));
      return true;
    } catch (IOException closed) {
      return false;
    }
  }
}
