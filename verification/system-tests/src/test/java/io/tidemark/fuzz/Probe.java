package io.tidemark.fuzz;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/** Sends requests to a port of this process, and compares their cost with their budget. */
final class Probe {
  private static final Cost CONSTANT = new Cost(32 << 20, 500_000_000);
  private static final Cost PER_BYTE = new Cost(1_024, 20_000);

  /** A long name in each entry must not pay for work that grows with the square of the entries. */
  private static final Cost PER_ENTRY = new Cost(8 << 10, 100_000);

  /** For an entry that becomes a request to a replica, a coordinator or the controller. */
  private static final Cost PER_FORWARD = new Cost(4 << 10, 500_000);

  /** The first attempts also load and compile code. */
  private static final int ATTEMPTS = 3;

  private static final int HOPELESS = 3;
  private static final int IDLE_MS = 300;

  private final int port;
  private final byte[] greeting;
  private final LongSupplier forwarded;
  private final List<String> faults = new ArrayList<>();
  private final TreeMap<Double, String> byShare = new TreeMap<>();
  private int requests;
  private int responseCount;

  /**
   * @param greeting empty where the port needs none
   * @param forwarded counts the node's authorized requests
   */
  Probe(int port, byte[] greeting, LongSupplier forwarded) {
    this.forwarded = forwarded;
    this.port = port;
    this.greeting = greeting;
  }

  void send(String name, byte[] request, int entries) {
    requests++;
    Cost budget;
    Cost cost;
    int attempts = 0;
    do {
      long before = forwarded.getAsLong();
      cost = measure(name, request, budget(request.length, entries, entries));
      budget = budget(request.length, entries, Math.min(entries, forwarded.getAsLong() - before));
    } while (++attempts < ATTEMPTS && cost.shareOf(budget) > 1);
    String result =
        "%s: %s bytes took %s; allowed: %s".formatted(name, request.length, cost, budget);
    byShare.put(cost.shareOf(budget), result);
    if (cost.shareOf(budget) > 1) {
      System.out.println("Too expensive: " + result);
      faults.add(result);
    }
  }

  private static Cost budget(int bytes, int entries, long forwarded) {
    return new Cost(
        CONSTANT.bytes()
            + Math.min(PER_BYTE.bytes() * bytes, PER_ENTRY.bytes() * entries)
            + PER_FORWARD.bytes() * forwarded,
        CONSTANT.nanos()
            + Math.min(PER_BYTE.nanos() * bytes, PER_ENTRY.nanos() * entries)
            + PER_FORWARD.nanos() * forwarded);
  }

  private Cost measure(String name, byte[] request, Cost budget) {
    try (Socket socket = new Socket("127.0.0.1", port)) {
      DataInputStream in = new DataInputStream(socket.getInputStream());
      if (greeting.length > 0) {
        socket.getOutputStream().write(greeting);
        in.skipNBytes(in.readInt());
      }
      socket.setSoTimeout(IDLE_MS);
      Map<Long, Cost> before = Cost.byThread();
      long nanos = 0;
      for (boolean waits = write(socket, request); waits && !receivesResponse(in); ) {
        Cost cost = Cost.since(before);
        if (cost.shareOf(budget) > HOPELESS) {
          fail("%s: %s bytes took %s, without an answer".formatted(name, request.length, cost));
        }
        // Some requests wait, for example for the other members of a group.
        waits = cost.nanos() - nanos > IDLE_MS * 100_000L;
        nanos = cost.nanos();
      }
      return Cost.since(before);
    } catch (IOException e) {
      throw new UncheckedIOException(name, e);
    }
  }

  private static boolean write(Socket socket, byte[] request) {
    try {
      socket.getOutputStream().write(request);
      return true;
    } catch (IOException closed) {
      return false;
    }
  }

  /** To close the connection is an answer, too. A frame of one byte is a ping. */
  private boolean receivesResponse(DataInputStream in) {
    try {
      if (in.readInt() == 1) {
        in.readByte();
        return false;
      }
      responseCount++;
      return true;
    } catch (SocketTimeoutException e) {
      return false;
    } catch (IOException closed) {
      return true;
    }
  }

  void assertAllWithinBudget() {
    System.out.printf("%s requests, %s answers; the most expensive:%n", requests, responseCount);
    byShare.descendingMap().values().stream().limit(8).forEach(System.out::println);
    assertEquals(List.of(), faults);
    if (responseCount < requests / 3) {
      fail("only %s of %s requests were understood".formatted(responseCount, requests));
    }
  }
}
