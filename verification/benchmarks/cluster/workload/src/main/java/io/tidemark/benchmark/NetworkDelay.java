package io.tidemark.benchmark;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

/**
 * Gives the loopback interface a round-trip time while it is open, so that systems on one host can
 * be compared as if a network lay between their nodes. The program {@code delay} holds each packet
 * back for half of that time.
 *
 * <p>Invariant: no other program is slowed down. Only {@code verification/benchmarks/run
 * --own-network} provides the program, and it runs the benchmark in a new network namespace.
 */
final class NetworkDelay implements AutoCloseable {
  private static final String PROGRAM = System.getProperty("benchmark.delay", "");
  private static final int PROBES = 11;

  /** Null if there is no delay. */
  private final Process process;

  NetworkDelay(int roundTripMs) throws IOException {
    if (roundTripMs == 0) {
      process = null;
      return;
    }
    if (roundTripMs < 0 || PROGRAM.isEmpty()) {
      throw new IllegalArgumentException(
          "--round-trip needs a positive time, and 'verification/benchmarks/run --own-network'");
    }
    process =
        new ProcessBuilder(PROGRAM, String.valueOf(roundTripMs * 1_000 / 2))
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    // The program prints a line when it has begun to receive the packets.
    if (process.inputReader().readLine() == null || measureRoundTripMs() < roundTripMs) {
      close();
      throw new IllegalStateException("packets on the loopback interface are not being delayed");
    }
  }

  /** Returns the median time to open a TCP connection, which takes one round trip. */
  double measureRoundTripMs() throws IOException {
    List<Double> times = new ArrayList<>();
    try (ServerSocket server = new ServerSocket(0, PROBES, InetAddress.getLoopbackAddress())) {
      for (int i = 0; i < PROBES; i++) {
        long start = System.nanoTime();
        new Socket(server.getInetAddress(), server.getLocalPort()).close();
        times.add((System.nanoTime() - start) / 1e6);
      }
    }
    return Spread.of(times).median();
  }

  /** Lets the program deliver the packets that it still holds, and waits for its exit. */
  @Override
  public void close() throws IOException {
    if (process != null) {
      process.getOutputStream().close();
      process.onExit().join();
    }
  }
}
