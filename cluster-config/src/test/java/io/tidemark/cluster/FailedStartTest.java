package io.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.cluster.internal.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The application of docs/learn/getting-started.md, as its supervisor sees it. */
class FailedStartTest {
  @TempDir private Path dir;

  @Test
  void an_unusable_directory_ends_the_process_with_an_error() throws Exception {
    Path settings = dir.resolve("application.conf");
    Files.writeString(
        settings,
        """
        include classpath("tidemark-node.conf")
        akka.coordinated-shutdown.exit-jvm = on
        akka.remote.artery.canonical.port = %1$d
        tidemark.broker.id = 1
        tidemark.controller.voters = ["127.0.0.1:%1$d"]
        tidemark.storage.directory = "%2$s/below-a-file"
        """
            .formatted(FreePorts.find(1).get(0), settings));
    Path output = dir.resolve("output");

    Process node =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Dconfig.file=" + settings,
                "-cp",
                System.getProperty("java.class.path"),
                "shop.Orders")
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();

    try {
      assertTrue(node.waitFor(120, TimeUnit.SECONDS));
    } finally {
      node.destroyForcibly();
    }
    String printed = Files.readString(output);
    assertTrue(printed.contains("(tidemark.storage.directory)"), printed);
    assertEquals(1, node.exitValue(), printed);
  }
}
