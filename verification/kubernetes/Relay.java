import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Runs in a pod, and lets the scenarios reach the service "tickets" through "kubectl exec". Port
 * forwarding would bypass the service, and always reach the same pod.
 *
 * <p>For each input line "ID METHOD PATH", it sends one request on a new connection, never repeats
 * it, and prints "ID STATUS BODY". It also prints the reports of {@link Witness}.
 */
public final class Relay {
  private static final int CONNECT_TIMEOUT_MILLIS = 5_000;
  private static final int RESPONSE_TIMEOUT_MILLIS = 70_000;
  private static final int FIRST_SOURCE_PORT = 10_000;
  private static final int SOURCE_PORTS = 20_000;
  private static final AtomicInteger CONNECTIONS = new AtomicInteger();

  public static void main(String[] args) throws IOException {
    InetSocketAddress service = new InetSocketAddress(InetAddress.getByName("tickets"), 80);
    new Thread(Relay::printReports).start();
    new BufferedReader(new InputStreamReader(System.in, UTF_8))
        .lines()
        .map(line -> line.split(" ", 2))
        .forEach(
            words ->
                new Thread(() -> System.out.println(words[0] + " " + send(service, words[1])))
                    .start());
    System.exit(0);
  }

  private static String send(InetSocketAddress service, String request) {
    try (Socket socket = new Socket()) {
      socket.bind(new InetSocketAddress(nextSourcePort()));
      socket.connect(service, CONNECT_TIMEOUT_MILLIS);
      socket.setSoTimeout(RESPONSE_TIMEOUT_MILLIS);
      socket.getOutputStream().write((request + " HTTP/1.0\r\n\r\n").getBytes(UTF_8));
      String[] response =
          new String(socket.getInputStream().readAllBytes(), UTF_8).split("\r\n\r\n", 2);
      if (response.length < 2) {
        return "failed The connection was closed without a response";
      }
      return response[0].split(" ")[1] + " " + response[1].strip().replace('\n', ' ');
    } catch (IOException e) {
      return "failed " + e;
    }
  }

  /**
   * Uses the ports in turn. The kernel remembers an unanswered connection attempt for two minutes,
   * and would send a new connection from the same port to the same pod, even if that pod is gone.
   */
  private static int nextSourcePort() {
    return FIRST_SOURCE_PORT + CONNECTIONS.getAndIncrement() % SOURCE_PORTS;
  }

  private static void printReports() {
    try (DatagramSocket socket = new DatagramSocket(Witness.REPORT_PORT)) {
      while (true) {
        DatagramPacket report = new DatagramPacket(new byte[512], 512);
        socket.receive(report);
        System.out.println("witness " + new String(report.getData(), 0, report.getLength(), UTF_8));
      }
    } catch (IOException e) {
      e.printStackTrace();
      System.exit(1);
    }
  }
}
