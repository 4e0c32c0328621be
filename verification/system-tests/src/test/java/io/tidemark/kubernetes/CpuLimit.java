package io.tidemark.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Throttles a pod as a CPU limit does, if {@link Options#MILLICORES} asks for that.
 *
 * <p>Control groups belong to the host, so a killed test leaves its empty groups behind. They are
 * named after the pods, so that the next run uses and removes them.
 */
final class CpuLimit {
  private static final Path CONTROLLER = Path.of("/sys/fs/cgroup/cpu");
  private static final int PERIOD_MICROS = 100_000;

  private CpuLimit() {}

  /** Returns what must precede a command to run it within the pod's limit. */
  static List<String> enter(String pod) throws IOException {
    if (Options.MILLICORES == 0) {
      return List.of();
    }
    assertThat(CONTROLLER.resolve("cpu.cfs_quota_us")).as("a CPU limit needs cgroup v1").exists();
    Path group = Files.createDirectories(groupOf(pod));
    int quota = PERIOD_MICROS / 1000 * Options.MILLICORES;
    Files.writeString(group.resolve("cpu.cfs_period_us"), String.valueOf(PERIOD_MICROS));
    Files.writeString(group.resolve("cpu.cfs_quota_us"), String.valueOf(quota));
    return List.of("sh", "-ec", "echo $$ >\"$0/cgroup.procs\"; exec \"$@\"", group.toString());
  }

  /** Removes the limit of a pod whose process has exited. */
  static void remove(String pod) throws IOException {
    if (Options.MILLICORES != 0) {
      Files.deleteIfExists(groupOf(pod));
    }
  }

  private static Path groupOf(String pod) {
    return CONTROLLER.resolve("tidemark-test-" + pod);
  }
}
