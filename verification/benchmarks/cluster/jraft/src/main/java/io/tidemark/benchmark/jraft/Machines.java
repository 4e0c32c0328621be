package io.tidemark.benchmark.jraft;

import io.tidemark.benchmark.Plan;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;

/**
 * The application state that one SOFAJRaft group replicates in the benchmark: a set of counters or
 * of shop customers. Each counter or customer corresponds to one state machine in Tidemark.
 */
interface Machines {
  /** Runs the command of this length at the buffer's position, and returns its reply. */
  long apply(ByteBuffer commands, int length);

  /** Returns the value of a counter, or the number of orders of a customer. */
  long read(int machine);

  /** Copies the state into a value that another thread can write as JSON. */
  Object snapshot();

  /** A set of counters. A command consists of the ID of the counter to increment. */
  final class Counters implements Machines {
    private final AtomicLongArray sums = new AtomicLongArray(Plan.KEYS);

    @Override
    public long apply(ByteBuffer commands, int length) {
      return sums.incrementAndGet(commands.getInt());
    }

    @Override
    public Object snapshot() {
      return IntStream.range(0, sums.length()).mapToLong(sums::get).toArray();
    }

    @Override
    public long read(int machine) {
      return sums.get(machine);
    }
  }
}
