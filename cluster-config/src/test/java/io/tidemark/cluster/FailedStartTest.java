package io.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.jvm.JavaCommand;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An application, as its supervisor sees it. */
@Tag("long")
class FailedStartTest {
  /** It starts as the tutorial's does. */
  static final class Application {
    public static void main(String[] args) {
      Config config = ConfigFactory.load();
      Tidemark.checkSettings(config);
      ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "shop", config);
      Tidemark.get(system).joinCluster(system::terminate);
    }
  }

  @TempDir private Path dir;

  @Test
  void an_unusable_storage_directory_makes_the_process_exit_with_code_1_and_name_the_setting()
      throws Exception {
    Path settings = dir.resolve("application.conf");
    Files.writeString(
        settings,
        """
        include classpath("tidemark-node.conf")
        # The multi-node test kit on the class path of the tests has an older version.
        akka.fail-mixed-versions = off
        akka.coordinated-shutdown.exit-jvm = on
        akka.remote.artery.canonical { hostname = "127.0.0.1", port = %1$s }
        tidemark.broker.id = 1
        tidemark.controller.voters = ["127.0.0.1:%1$s"]
        tidemark.storage.directory = "%2$s/below-a-file"
        """
            .formatted(FreePorts.find(1).get(0), settings));
    Path output = dir.resolve("output");

    Process node =
        JavaCommand.of(List.of("-Dconfig.file=" + settings), Application.class)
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
