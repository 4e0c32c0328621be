package io.tidemark.filesystems;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.jvm.Mounts;
import io.tidemark.processes.NamespacedJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/**
 * Runs the tests of a class in a private mount namespace, in which they can mount loop devices and
 * change the host's boot ID. The kernel removes the mounts and the loop devices afterwards.
 */
final class MountNamespace extends NamespacedJvm {
  private static final String MAKE_BOOT_ID_WRITABLE =
      """
      cat /proc/sys/kernel/random/boot_id >"$0/boot-id"
      mount --bind "$0/boot-id" /proc/sys/kernel/random/boot_id
      """;

  MountNamespace() {
    super(List.of(), MAKE_BOOT_ID_WRITABLE, Duration.ofMinutes(10));
  }

  /** Makes the nodes that start from now on believe that the host has rebooted. */
  static void changeBootId() throws IOException {
    Files.writeString(Path.of("/proc/sys/kernel/random/boot_id"), UUID.randomUUID().toString());
  }

  @Override
  protected void assumePrivilege() {
    assumeTrue(Mounts.canUseLoopDevices(), Mounts.WHY_SKIPPED);
  }
}
