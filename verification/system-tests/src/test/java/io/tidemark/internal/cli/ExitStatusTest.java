package io.tidemark.internal.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.internal.storage.directory.StorageDirectory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Failures as a shell sees them: each command runs in its own process. */
@Tag("long")
class ExitStatusTest {
  @TempDir private Path dir;

  @Test
  void log_commands_exit_with_1_for_a_corrupt_segment_and_with_2_for_an_unknown_persistence_id()
      throws Exception {
    Path data = dir.resolve("data");
    StorageDirectory.open(data, OptionalInt.of(1)).markCleanAndClose();
    Path folder = Files.createDirectories(data.resolve("journal/a"));
    List<String> verify = List.of("log", "verify", data.toString());
    CommandLineProcess sound = new CommandLineProcess(dir, verify);
    assertEquals(0, sound.awaitExit(), sound::error);
    assertTrue(sound.output().endsWith(": ok\n"), sound::output);

    Files.write(folder.resolve("0000000000000000001.seg"), new byte[100]);
    CommandLineProcess damaged = new CommandLineProcess(dir, verify);
    assertEquals(1, damaged.awaitExit(), damaged::error);
    assertTrue(damaged.output().contains("unreadable segment header"), damaged::output);

    CommandLineProcess unknown =
        new CommandLineProcess(dir, List.of("log", "list", data.toString(), "--id", "b"));
    assertEquals(2, unknown.awaitExit(), unknown::error);
    assertTrue(unknown.error().contains("--id b: no such persistence id"), unknown::error);
  }

  @Test
  void a_port_in_use_is_reported_in_one_line() throws Exception {
    try (ServerSocket used = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      String port = String.valueOf(used.getLocalPort());

      CommandLineProcess command =
          new CommandLineProcess(
              dir,
              List.of("node", "--id", "1", "--dir", dir + "/d", "--port", port, "--seed", "h:1"));

      assertEquals(1, command.awaitExit(), command::error);
      assertEquals(1, command.error().lines().count(), command::error);
      assertTrue(command.error().contains("127.0.0.1:" + port), command::error);
    }
  }

  @Test
  void a_directory_in_use_is_reported_in_one_line() throws Exception {
    Path data = dir.resolve("data");
    try (StorageDirectory used = StorageDirectory.open(data, OptionalInt.of(1))) {
      String port = String.valueOf(FreePorts.find(1).get(0));

      CommandLineProcess command =
          new CommandLineProcess(
              dir,
              List.of(
                  "node", "--id", "1", "--dir", data.toString(), "--port", port, "--seed", "h:1"));

      assertEquals(1, command.awaitExit(), command::error);
      assertEquals(1, command.error().lines().count(), command::error);
      assertTrue(command.error().contains(used.path().toString()), command::error);
    }
  }
}
