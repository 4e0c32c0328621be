package io.tidemark.bench.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Reads CPU, I/O and scheduling counters of the host and of individual processes from Linux's
 * {@code /proc}. Benchmarks use them to report resource usage, and to show whether other processes
 * disturbed a measurement. On other operating systems, the methods that list threads fail, and the
 * others return 0 or "unknown".
 */
public final class HostStatistics {
  private static final double TICKS_PER_SECOND = 100;
  private static final int BUSY_AND_IDLE = 8;

  private HostStatistics() {}

  /**
   * CPU time of all cores since the machine was started.
   *
   * @param all seconds; 0 when not known
   * @param busy those of them in which some process, or another machine on the same host, ran
   */
  record CpuTime(double all, double busy) {
    static final CpuTime UNKNOWN = new CpuTime(0, 0);

    /**
     * @param stat the content of /proc/stat
     */
    static CpuTime parse(String stat) {
      String[] words = stat.lines().findFirst().orElse("").trim().split(" +");
      if (words.length <= BUSY_AND_IDLE || !words[0].equals("cpu")) {
        return UNKNOWN;
      }
      double all = 0;
      for (int i = 1; i <= BUSY_AND_IDLE; i++) {
        all += Long.parseLong(words[i]) / TICKS_PER_SECOND;
      }
      double idle = (Long.parseLong(words[4]) + Long.parseLong(words[5])) / TICKS_PER_SECOND;
      return new CpuTime(all, all - idle);
    }

    /**
     * The share of the machine that other processes took since then, in percent; NaN when not
     * known.
     *
     * @param own CPU seconds of our own processes
     */
    double othersPercentSince(CpuTime before, double own) {
      double passed = all - before.all;
      return passed <= 0 ? Double.NaN : Math.max(0, 100 * (busy - before.busy - own) / passed);
    }
  }

  static CpuTime cpuTime() {
    return CpuTime.parse(read(Path.of("/proc/stat")));
  }

  /** Returns the one-minute load average, or "unknown". */
  static String loadAverage() {
    String text = read(Path.of("/proc/loadavg"));
    return text.isEmpty() ? "unknown" : text.split(" ")[0];
  }

  /**
   * What all processes have had written to disks, in bytes; 0 when not known. Linux's count for a
   * single process is far too high: it adds a whole folio of up to 256 KiB for each small write.
   */
  static long bytesWritten() {
    return sum(Path.of("/proc/vmstat"), "pgpgout") << 10;
  }

  /** What a process has passed to the kernel for files and sockets, in bytes. */
  public static long bytesPassed(long pid) {
    return sum(Path.of("/proc/" + pid + "/io"), "wchar:");
  }

  /** The bytes that a process has read from files and sockets, without memory-mapped files. */
  public static long bytesRead(long pid) {
    return sum(Path.of("/proc/" + pid + "/io"), "rchar:");
  }

  /** The bytes that Linux has fetched from disks for a process, including its read-ahead. */
  public static long bytesReadFromDisk(long pid) {
    return sum(Path.of("/proc/" + pid + "/io"), "read_bytes:");
  }

  /** The system calls of a process that read or write. Linux counts no others. */
  public static long systemCalls(long pid) {
    return sum(Path.of("/proc/" + pid + "/io"), "syscr:", "syscw:");
  }

  /** How often each living thread of a process has gone to sleep, by the thread's id. */
  public static Map<String, Long> sleepsByThread(long pid) throws IOException {
    Map<String, Long> sleeps = new HashMap<>();
    try (Stream<Path> threads = Files.list(Path.of("/proc/" + pid + "/task"))) {
      threads.forEach(
          it ->
              sleeps.put(
                  it.getFileName().toString(),
                  sum(it.resolve("status"), "voluntary_ctxt_switches:")));
    }
    return sleeps;
  }

  /** The processor time of a JVM without that of its living compiler threads, in seconds. */
  public static double secondsWithoutCompilers(Process jvm) throws IOException {
    try (Stream<Path> threads = Files.list(Path.of("/proc/" + jvm.pid() + "/task"))) {
      long compilers =
          threads
              .filter(it -> read(it.resolve("comm")).contains("CompilerThre"))
              .mapToLong(it -> Long.parseLong(read(it.resolve("schedstat")).split(" ")[0]))
              .sum();
      return (jvm.info().totalCpuDuration().orElseThrow().toNanos() - compilers) / 1e9;
    }
  }

  private static long sum(Path file, String... fields) {
    return read(file)
        .lines()
        .map(line -> line.split("\\s+"))
        .filter(words -> List.of(fields).contains(words[0]))
        .mapToLong(words -> Long.parseLong(words[1]))
        .sum();
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      return "";
    }
  }
}
