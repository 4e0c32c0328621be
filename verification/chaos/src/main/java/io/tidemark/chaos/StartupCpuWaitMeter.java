package io.tidemark.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Measures how long restarting nodes wait for a CPU, so that the chaos test can extend its recovery
 * timeout on an overloaded host instead of reporting a stuck cluster.
 *
 * <p>A start needs about 4 s of CPU time on the main thread, but can take 20 times as long when
 * that thread competes with the clients and the other nodes. Only time in Linux's run queue counts,
 * so a deadlocked node still times out.
 */
final class StartupCpuWaitMeter {
  private final Path proc;
  private final Map<Long, Long> initialWaitNanosByPid = new HashMap<>();
  private long longestWaitNanos;

  /**
   * Creates a meter that reads Linux's scheduler statistics.
   *
   * @param proc the path of {@code /proc}. If it does not exist, no node counts as waiting
   */
  StartupCpuWaitMeter(Path proc) {
    this.proc = proc;
  }

  /**
   * Returns the longest total time for which any process's main thread has waited for a CPU. Each
   * process is measured from the first call that names it.
   */
  long longestWaitNanos(List<Long> pids) {
    for (long pid : pids) {
      long waitNanos = readMainThreadWaitNanos(pid);
      if (waitNanos >= 0) {
        longestWaitNanos =
            Math.max(
                longestWaitNanos,
                waitNanos - initialWaitNanosByPid.computeIfAbsent(pid, it -> waitNanos));
      }
    }
    return longestWaitNanos;
  }

  /**
   * Returns how long the process's main thread has waited for a CPU, or −1 if that is unknown.
   * Linux lists the launcher's thread first, and then the main thread.
   */
  private long readMainThreadWaitNanos(long pid) {
    try (Stream<Path> threads = Files.list(proc.resolve(pid + "/task"))) {
      Path main = threads.filter(it -> !it.endsWith(Long.toString(pid))).findFirst().orElse(null);
      return main == null
          ? -1
          : Long.parseLong(Files.readString(main.resolve("schedstat")).split(" ")[1]);
    } catch (IOException | UncheckedIOException e) {
      return -1;
    }
  }
}
