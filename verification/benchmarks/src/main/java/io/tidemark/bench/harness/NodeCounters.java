package io.tidemark.bench.harness;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.common.StorageMetrics;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts disk writes and flushes inside a benchmark node, and reports them to the benchmark process
 * without needing the node's HTTP port. It is installed through the setting {@code
 * tidemark.storage.metrics}.
 *
 * <p>{@link BenchCluster} requests the counters by writing a line to the node's standard input.
 * This class then atomically replaces a file with three lines: the request, the {@link Counts} and
 * the {@link JvmCounters}.
 */
public final class NodeCounters implements StorageMetrics {
  /** The system property that names the file for the responses. */
  static final String FILE = "tidemark.bench.counters";

  /** A request with this prefix triggers a garbage collection before the counters are read. */
  static final String COLLECT = "collect";

  private static final LongAdder COMMITS = new LongAdder();
  private static final LongAdder FLUSHES = new LongAdder();
  private static final LongAdder FLUSH_NANOS = new LongAdder();
  private static final LongAdder BYTES = new LongAdder();

  static {
    Thread responder = new Thread(NodeCounters::serveRequests, "tidemark-bench-counters");
    responder.setDaemon(true);
    responder.start();
  }

  /**
   * A node's storage and garbage collection counters since its start.
   *
   * @param commits the number of group commits
   * @param flushes the number of group commits that waited for an fsync
   * @param flushNanos the total time of those fsyncs
   * @param bytes the size of the journal entries in all commits
   * @param heapBytes the heap currently in use
   * @param collectMillis the total time of garbage collections
   */
  public record Counts(
      long commits, long flushes, long flushNanos, long bytes, long heapBytes, long collectMillis) {

    static final Counts NONE = new Counts(0, 0, 0, 0, 0, 0);

    static Counts now() {
      return new Counts(
          COMMITS.sum(),
          FLUSHES.sum(),
          FLUSH_NANOS.sum(),
          BYTES.sum(),
          ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed(),
          ManagementFactory.getGarbageCollectorMXBeans().stream()
              .mapToLong(GarbageCollectorMXBean::getCollectionTime)
              .sum());
    }

    static Counts parse(String text) {
      String[] words = text.trim().split(" ");
      long[] numbers = new long[6];
      for (int i = 0; i < numbers.length; i++) {
        numbers[i] = Long.parseLong(words[i]);
      }
      return new Counts(numbers[0], numbers[1], numbers[2], numbers[3], numbers[4], numbers[5]);
    }

    String text() {
      return "%s %s %s %s %s %s"
          .formatted(commits, flushes, flushNanos, bytes, heapBytes, collectMillis);
    }

    /** Returns the increase of each counter, together with the current heap usage. */
    Counts since(Counts before) {
      return new Counts(
          commits - before.commits,
          flushes - before.flushes,
          flushNanos - before.flushNanos,
          bytes - before.bytes,
          heapBytes,
          collectMillis - before.collectMillis);
    }

    Counts plus(Counts other) {
      return new Counts(
          commits + other.commits,
          flushes + other.flushes,
          flushNanos + other.flushNanos,
          bytes + other.bytes,
          heapBytes + other.heapBytes,
          collectMillis + other.collectMillis);
    }
  }

  @Override
  public void committed(int entries, long bytes, long flushNanos) {
    COMMITS.increment();
    BYTES.add(bytes);
    if (flushNanos > 0) {
      FLUSHES.increment();
      FLUSH_NANOS.add(flushNanos);
    }
  }

  private static void serveRequests() {
    Path file = Path.of(System.getProperty(FILE));
    Path fresh = file.resolveSibling(file.getFileName() + ".new");
    BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    try {
      String request;
      while ((request = requests.readLine()) != null) {
        if (request.startsWith(COLLECT)) {
          System.gc();
        }
        Files.writeString(
            fresh, String.join("\n", request, Counts.now().text(), JvmCounters.now().text()));
        Files.move(
            fresh, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
      }
    } catch (IOException e) {
      System.out.println("no more counters are written: " + e);
    }
  }
}
