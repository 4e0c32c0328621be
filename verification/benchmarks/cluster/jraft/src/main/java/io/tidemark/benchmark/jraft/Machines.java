package io.tidemark.benchmark.jraft;

import io.tidemark.bench.callers.Callers;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;

/**
 * The application state that one SOFAJRaft group replicates in the benchmark: counters and shop
 * customers. Each counter or customer corresponds to one state machine in Tidemark.
 */
final class Machines {
  private final AtomicLongArray counters = new AtomicLongArray(Callers.COUNTERS);
  private final Customers customers = new Customers();

  Customers customers() {
    return customers;
  }

  /**
   * Runs the command of this length at the buffer's position, and returns its reply. A command is
   * either the four-byte ID of a counter to increment, or the JSON of an order.
   */
  long apply(ByteBuffer commands, int length) {
    return length == Integer.BYTES
        ? counters.incrementAndGet(commands.getInt())
        : customers.apply(commands, length);
  }

  /**
   * Returns the value of a counter or, for the IDs after the counters, a customer's order count.
   */
  long read(int id) {
    return id < counters.length() ? counters.get(id) : customers.read(id - counters.length());
  }

  /** Copies the state into a value that another thread can write as JSON. */
  Object snapshot() {
    long[] sums = IntStream.range(0, counters.length()).mapToLong(counters::get).toArray();
    return List.of(sums, customers.snapshot());
  }
}
