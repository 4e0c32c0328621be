package io.tidemark.internal.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.cluster.internal.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class NodeIdentityTest {
  /** 128 and the number of the signal, as for any process. */
  private static final int INTERRUPTED = 130;

  @TempDir private Path dir;

  @Test
  void a_node_fails_to_start_if_its_storage_directory_has_another_cluster_id() throws Exception {
    Path meta = dir.resolve("data/meta.properties");
    List<String> node = runOnce(meta);
    String other = "cluster.id=" + UUID.randomUUID();
    String changed = Files.readString(meta).replaceAll("cluster.id=.*", other);
    Files.writeString(meta, changed.replaceAll("checksum=.*\n", ""));

    String rejection = rejectionOf(node);

    assertTrue(
        rejection.startsWith("tidemark node: the directory of broker 1 belongs to"), rejection);
    assertTrue(rejection.contains(other.substring("cluster.id=".length())), rejection);
  }

  @Test
  void a_node_fails_to_start_if_the_quorum_log_is_missing_from_its_storage_directory()
      throws Exception {
    List<String> node = runOnce(dir.resolve("data/meta.properties"));
    Path quorum = dir.resolve("data/journal/00000000-0000-0000-0000-000000000001-0%401");
    Files.move(quorum, dir.resolve("elsewhere"));

    for (int start = 0; start < 2; start++) {
      String rejection = rejectionOf(node);
      assertTrue(
          rejection.startsWith("tidemark node: The log of the controller quorum is missing"),
          rejection);
    }
  }

  /** The command of a node that has stored something, and has ended. */
  private List<String> runOnce(Path meta) throws Exception {
    int port = FreePorts.find(1).get(0);
    List<String> node =
        List.of(
            "node --id 1 --dir %s --port %s --seed 127.0.0.1:%2$s"
                .formatted(dir.resolve("data"), port)
                .split(" "));
    CommandLineProcess first = new CommandLineProcess(dir, node);
    first.awaitFile(meta, "cluster.id=");
    first.interrupt();
    assertEquals(INTERRUPTED, first.awaitExit(), first::error);
    return node;
  }

  private String rejectionOf(List<String> node) throws Exception {
    CommandLineProcess rejected = new CommandLineProcess(dir, node);
    assertEquals(1, rejected.awaitExit(), rejected::error);
    return rejected.error().lines().reduce("", (before, line) -> line);
  }
}
