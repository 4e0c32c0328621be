package io.tidemark.bench.callers;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * The CPU time that some processes have used, and the part of it that went to JIT compilers. On a
 * small host, compiling takes a third of the time for minutes. A benchmark therefore warms up until
 * the compilers' share is small, instead of for a fixed time. Only Linux reports that share.
 */
public record CpuTime(long totalNanos, long compilerNanos) {
  /** Linux reports times in hundredths of a second. */
  private static final long TICK_NANOS = 10_000_000;

  /** Measures the given processes and their descendants. */
  public static CpuTime of(List<ProcessHandle> parents) {
    List<ProcessHandle> all =
        parents.stream().flatMap(it -> Stream.concat(Stream.of(it), it.descendants())).toList();
    return new CpuTime(
        all.stream()
            .mapToLong(it -> it.info().totalCpuDuration().orElse(Duration.ZERO).toNanos())
            .sum(),
        all.stream()
            .flatMap(it -> Stream.ofNullable(new File("/proc/" + it.pid() + "/task").listFiles()))
            .flatMap(Arrays::stream)
            .mapToLong(CpuTime::compilerNanosOf)
            .sum());
  }

  private static long compilerNanosOf(File thread) {
    try {
      String stat = Files.readString(thread.toPath().resolve("stat"));
      String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
      long userAndSystemTicks = Long.parseLong(fields[11]) + Long.parseLong(fields[12]);
      return stat.contains("CompilerThre") ? userAndSystemTicks * TICK_NANOS : 0;
    } catch (IOException threadHasExited) {
      return 0;
    }
  }

  public CpuTime since(CpuTime earlier) {
    return new CpuTime(totalNanos - earlier.totalNanos, compilerNanos - earlier.compilerNanos);
  }

  /** Returns the compilers' share of the time, rounded down. */
  public long compilerPercent() {
    return 100 * compilerNanos / Math.max(1, totalNanos);
  }
}
