package io.tidemark.internal.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.jvm.ProjectTree;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * Checks that the tests which inject faults into processes run the settings that applications have.
 * With the tuning of the standalone node or of the test kit, such a test could pass although the
 * same fault ends a user's node.
 */
class ProcessSettingsTest {
  private static final Pattern TUNING =
      Pattern.compile("\"tidemark-(standalone|testkit)|withStandaloneTuning\\(");

  /** These files define the tuning, pass it on, or check it. */
  private static final List<String> INFRASTRUCTURE =
      List.of(
          "ConfigurationDocTest.java",
          "ForkedCluster.java",
          "NodeCommand.java",
          "NodeProcesses.java",
          "StandaloneSettingsTest.java");

  private static final List<String> DEMO = List.of("DemoEnvironment.java");

  private static final List<String> TESTS_OF_THE_STANDALONE_NODE =
      List.of("LostMajorityTest.java", "OperatingCommandsTest.java");

  private static final List<String> NODES_IN_THE_TEST_JVM =
      List.of(
          "BacklogTest.java",
          "ClientPortTest.java",
          "InProcessNodes.java",
          "MistakenIdentityTest.java");

  @Test
  void only_allowlisted_files_use_the_tuned_standalone_or_test_kit_configuration() {
    List<String> allowed =
        Stream.of(INFRASTRUCTURE, DEMO, TESTS_OF_THE_STANDALONE_NODE, NODES_IN_THE_TEST_JVM)
            .flatMap(List::stream)
            .toList();

    Stream<String> users =
        Stream.of(".java", ".scala", ".conf")
            .flatMap(suffix -> ProjectTree.allFiles(suffix).stream())
            .filter(file -> TUNING.matcher(ProjectTree.read(file)).find())
            .map(file -> file.getFileName().toString())
            .filter(name -> !name.equals("ProcessSettingsTest.java"));

    assertThat(users).containsExactlyInAnyOrderElementsOf(allowed);
  }

  @Test
  void
      the_application_settings_option_gives_a_node_process_the_same_configuration_as_an_embedded_node(
          @TempDir Path dir) {
    NodeCommand command = new NodeCommand();
    new CommandLine(command)
        .parseArgs(
            "--application-settings",
            "--id=1",
            "--dir=" + dir,
            "--port=2552",
            "--seed=127.0.0.1:2552");
    Config application =
        ConfigFactory.load(
            ConfigFactory.parseString(
                """
                include required(classpath("tidemark-node.conf"))
                include required(classpath("tidemark-logging.conf"))
                tidemark { broker.id = 1, controller.voters = ["127.0.0.1:2552"] }
                akka.remote.artery.canonical { hostname = "127.0.0.1", port = 2552 }
                """));

    Config node = command.loadSettings().withoutPath("tidemark.storage.directory");

    assertThat(node.entrySet())
        .hasSameElementsAs(application.withoutPath("tidemark.storage.directory").entrySet());
  }
}
