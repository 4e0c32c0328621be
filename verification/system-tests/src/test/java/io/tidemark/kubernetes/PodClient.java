package io.tidemark.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Sends HTTP requests to one pod, each on its own connection. The JDK's clients are not used,
 * because they repeat some failed requests silently, which would hide what the test looks for.
 */
final class PodClient {
  /** If there was no response, the status is 0, and the body describes the error. */
  record Response(int status, String body) {
    boolean isOk() {
      return status == 200;
    }
  }

  private final String address;
  private final Set<Socket> openSockets = ConcurrentHashMap.newKeySet();

  PodClient(String address) {
    this.address = address;
  }

  Response send(int port, String method, String path, Duration timeout) {
    Socket socket = new Socket(Proxy.NO_PROXY);
    openSockets.add(socket);
    try (socket) {
      socket.connect(new InetSocketAddress(address, port), (int) timeout.toMillis());
      socket.setSoTimeout((int) timeout.toMillis());
      String request =
          "%s %s HTTP/1.0\r\nHost: %s:%s\r\nContent-Length: 0\r\n\r\n"
              .formatted(method, path, address, port);
      socket.getOutputStream().write(request.getBytes(UTF_8));
      String[] parts =
          new String(socket.getInputStream().readAllBytes(), UTF_8).split("\r\n\r\n", 2);
      if (parts.length < 2) {
        return new Response(0, "the connection was closed without a response");
      }
      return new Response(Integer.parseInt(parts[0].split(" ")[1]), parts[1].strip());
    } catch (IOException e) {
      return new Response(0, e.toString());
    } finally {
      openSockets.remove(socket);
    }
  }

  /** Fails the requests that are waiting, as a load balancer does when it gives up on a host. */
  void abortRequests() throws IOException {
    for (Socket socket : openSockets) {
      socket.close();
    }
  }
}
