package io.tidemark.jvm;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Mounts small in-memory file systems for the tests that need a disk that is really full.
 *
 * <p>Only root on Linux may do that. With the environment variable {@code TIDEMARK_TEST_SUDO=true},
 * which CI sets for other users, the commands run through {@code sudo}. Everywhere else {@link
 * #mount} returns false, and the test is skipped with {@link #WHY_SKIPPED}.
 */
public final class Mounts {
  public static final String WHY_SKIPPED =
      "This test mounts a small file system, which needs Linux and root. CI runs it. To run it"
          + " here, allow sudo without a password, and set TIDEMARK_TEST_SUDO=true.";

  private Mounts() {}

  /** Mounts a file system of this size on an existing directory, and returns whether it worked. */
  public static boolean mount(Path directory, long bytes) {
    // Without the owner, a file system that was mounted through sudo would belong to root.
    String options = "size=" + bytes + ",uid=" + System.getProperty("user.name");
    return run("mount", "-t", "tmpfs", "-o", options, "tidemark-test", directory.toString());
  }

  /** Returns false if the size could not be changed, for example because more is in use. */
  public static boolean resize(Path directory, long bytes) {
    return run("mount", "-o", "remount,size=" + bytes, directory.toString());
  }

  public static void unmount(Path directory) {
    run("umount", "-l", directory.toString());
  }

  /** Returns whether tests can create a mount namespace, and mount loop devices in it. */
  public static boolean canUseLoopDevices() {
    return run("unshare", "--mount", "test", "-w", "/dev/loop-control");
  }

  /** Returns the command, preceded by {@code sudo} if the environment asks for that. */
  public static List<String> asRoot(String... arguments) {
    List<String> command = new ArrayList<>(List.of(arguments));
    if (Boolean.parseBoolean(System.getenv("TIDEMARK_TEST_SUDO"))) {
      command.addAll(0, List.of("sudo", "--non-interactive"));
    }
    return command;
  }

  private static boolean run(String... arguments) {
    try {
      Process process =
          new ProcessBuilder(asRoot(arguments))
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      return process.onExit().join().exitValue() == 0;
    } catch (IOException noSuchProgram) {
      return false;
    }
  }
}
