package io.tidemark.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Throttles a pod as a CPU limit does.
 *
 * <p>Control groups belong to the host, so a killed test leaves its empty groups behind. They are
 * named after the pods, so that the next run uses and removes them.
 *
 * @param millicores the limit in thousandths of a core, or 0 for none
 */
record CpuLimit(int millicores) {
  private static final Path CONTROLLER = Path.of("/sys/fs/cgroup/cpu");
  private static final int PERIOD_MICROS = 100_000;

  /** Ten times the default weight, so that a pod gets its whole quota on a busy host too. */
  private static final int CPU_SHARES = 10_240;

  /** Returns whether this host can limit the CPU time in this way, which needs cgroup v1. */
  static boolean isSupported() {
    return Files.exists(CONTROLLER.resolve("cpu.cfs_quota_us"));
  }

  /** Returns what must precede a command to run it within the pod's limit. */
  List<String> enter(String pod) throws IOException {
    if (millicores == 0) {
      return List.of();
    }
    assertThat(isSupported()).as("a CPU limit needs cgroup v1").isTrue();
    Path group = Files.createDirectories(groupOf(pod));
    int quota = PERIOD_MICROS / 1000 * millicores;
    Files.writeString(group.resolve("cpu.cfs_period_us"), String.valueOf(PERIOD_MICROS));
    Files.writeString(group.resolve("cpu.cfs_quota_us"), String.valueOf(quota));
    Files.writeString(group.resolve("cpu.shares"), String.valueOf(CPU_SHARES));
    return List.of("sh", "-ec", "echo $$ >\"$0/cgroup.procs\"; exec \"$@\"", group.toString());
  }

  /** Removes the limit of a pod whose process has exited. */
  void remove(String pod) throws IOException {
    if (millicores != 0) {
      Files.deleteIfExists(groupOf(pod));
    }
  }

  private static Path groupOf(String pod) {
    return CONTROLLER.resolve("tidemark-test-" + pod);
  }
}
