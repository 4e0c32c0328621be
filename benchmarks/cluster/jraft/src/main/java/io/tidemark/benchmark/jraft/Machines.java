package io.tidemark.benchmark.jraft;

import io.tidemark.benchmark.Plan;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;

/** The replicated state of one group. */
interface Machines {
  /** Runs the command of this length at the buffer's position, and returns its reply. */
  long apply(ByteBuffer commands, int length);

  /** How many calls a machine has run. */
  long read(int machine);

  /** Copies the state into a value that another thread can write as JSON. */
  Object snapshot();

  /** A command is the number of a counter. */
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
