package io.tidemark.internal.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.jvm.ProjectTree;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks when {@code bin/tidemark} builds and trains, in a tiny project with stand-ins for Maven
 * and Java. CI runs the script with the real ones.
 */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "The launcher is a Bash script")
class LauncherScriptTest {
  private static final String TOOLS_JAR = "distribution/tools/target/tidemark-tools-1.jar";
  private static final String NESTED_SOURCE = "deeply/nested/module/src/main/java/A.java";
  private static final String BUILD_BENCHMARKS =
      "touch verification/benchmarks/target/{tidemark-benchmarks,lib/tidemark-{entities,failover}}-1.jar;";
  private static final String BUILD_CHAOS =
      "mkdir -p verification/chaos/target; touch verification/chaos/target/tidemark-chaos-1.jar;";

  /** Like the real Maven, it keeps a jar that exists, and never deletes the copy of a resource. */
  private static final String MAVEN =
      """
      #!/usr/bin/env bash
      echo "$*" >>builds
      mkdir -p distribution/tools/target/{classes,lib,demo-lib} verification/benchmarks/target/lib
      cp -R distribution/tools/src/main/resources/. distribution/tools/target/classes
      for jar in distribution/tools/target/{tidemark-tools,{lib,demo-lib}/tidemark-client}-1.jar; do
        [ -e $jar ] || echo whole >$jar
      done
      eval "$DURING_BUILD"
      """;

  /** Prints its arguments, notes each step of the training, and creates the cache. */
  private static final String JAVA_THAT_WRITES_CACHES =
      """
      #!/usr/bin/env bash
      echo "$*"
      for option; do
        case $option in
          -XX:AOTMode=*) mode=${option#*=} && echo "$mode" >>"$JAVA_HOME/modes" ;;
          -XX:AOTCache=*) [ "$mode" != create ] || touch "${option#*=}" ;;
        esac
      done
      """;

  private record Result(int exitCode, String output) {}

  @TempDir private Path parent;
  private Path home;
  private String javaOptions = "";

  @BeforeEach
  void createProject() throws IOException {
    home = parent.resolve("a project");
    write("bin/tidemark", Files.readString(ProjectTree.path("bin/tidemark")));
    write("distribution/tools/kafka/commands", "");
    write("programs/mvn", MAVEN);
    write("programs/bin/java", "#!/usr/bin/env bash\necho Java runs\n");
    for (String source :
        List.of(
            ".mvn/maven.config",
            "distribution/tools/pom.xml",
            "distribution/tools/src/main/resources/a",
            NESTED_SOURCE)) {
      write(source, "");
    }
    write(
        "pom.xml", "<module>distribution/tools</module>\n<module>deeply/nested/module</module>\n");
    try (Stream<Path> files = Files.walk(home)) {
      for (Path file : files.toList()) {
        Files.setLastModifiedTime(file, FileTime.from(Instant.EPOCH));
      }
    }
  }

  @Test
  void the_demo_is_built_once_and_without_tests() throws Exception {
    assertEquals(0, launch("demo", "").exitCode());
    assertEquals(new Result(0, "Java runs\n"), launch("demo", ""));

    assertEquals(1, builds().size());
    assertTrue(builds().get(0).contains("-Dmaven.test.skip -Dtidemark.demo"), builds().get(0));
  }

  @Test
  void the_benchmarks_are_built_and_run_without_the_chaos_tests() throws Exception {
    assertEquals(0, launch("bench", BUILD_BENCHMARKS).exitCode());
    assertEquals(new Result(0, "Java runs\n"), launch("bench", ""));

    assertEquals(1, builds().size());
    assertTrue(builds().get(0).contains("-pl verification/benchmarks "), builds().get(0));
  }

  @Test
  void after_a_build_for_chaos_the_bench_and_completion_commands_need_no_rebuild()
      throws Exception {
    assertEquals(0, launch("chaos", BUILD_BENCHMARKS + BUILD_CHAOS).exitCode());

    for (String command : List.of("chaos", "bench", "completion")) {
      assertEquals(new Result(0, "Java runs\n"), launch(command, ""), command);
    }
    assertEquals(1, builds().size());
    assertTrue(builds().get(0).contains("-pl verification/chaos "), builds().get(0));
  }

  @Test
  void a_partial_jar_from_an_interrupted_build_is_rebuilt_by_the_next_command() throws Exception {
    assertNotEquals(0, launch("bench", "echo half >" + TOOLS_JAR + "; kill -KILL $$").exitCode());

    assertEquals(0, launch("status", "").exitCode());

    assertEquals("whole\n", Files.readString(home.resolve(TOOLS_JAR)));
  }

  @Test
  void a_source_that_is_edited_during_a_build_is_built_the_next_time() throws Exception {
    launch(
        "status",
        "touch -t 209001010000 pom.xml; touch -t 209101010000 distribution/tools/target/{.,lib}/*.jar");

    launch("status", "");

    assertEquals(2, builds().size());
  }

  @Test
  void an_edit_in_any_module_of_the_pom_starts_a_build() throws Exception {
    launch("status", "");
    FileTime later = FileTime.from(Instant.now().plusSeconds(60));
    Files.setLastModifiedTime(home.resolve(NESTED_SOURCE), later);

    launch("status", "");

    assertEquals(2, builds().size());
  }

  @Test
  void a_pom_without_modules_is_reported_instead_of_running_old_jars() throws Exception {
    launch("status", "");
    write("pom.xml", "");

    Result result = launch("status", "");

    assertEquals(1, result.exitCode());
    assertTrue(result.output().contains("lists no modules"), result.output());
  }

  @Test
  void deleting_a_resource_also_deletes_its_stale_copy_in_target_classes() throws Exception {
    launch("status", "");
    Path resources = home.resolve("distribution/tools/src/main/resources");
    Files.delete(resources.resolve("a"));
    Files.setLastModifiedTime(resources, FileTime.from(Instant.now().plusSeconds(60)));

    assertEquals(0, launch("status", "").exitCode());

    assertFalse(Files.exists(home.resolve("distribution/tools/target/classes/a")));
  }

  @Test
  void a_failed_build_shows_its_cause_and_runs_nothing() throws Exception {
    Result result =
        launch("demo", "echo '[INFO] BUILD FAILURE'; echo '[ERROR] Demo.java:7'; exit 1");

    assertEquals(1, result.exitCode());
    assertTrue(result.output().contains("[ERROR] Demo.java:7"), result.output());
    assertFalse(result.output().contains("Java runs"), result.output());
  }

  @Test
  void the_first_start_of_a_node_creates_an_aot_cache_that_only_nodes_use() throws Exception {
    write("programs/bin/java", JAVA_THAT_WRITES_CACHES);

    assertTrue(launch("node --id 1", "").output().contains("-XX:AOTCache="));
    assertTrue(launch("node --id 1", "").output().contains("-XX:AOTCache="));
    assertFalse(launch("status", "").output().contains("-XX:AOTCache="));

    assertEquals(List.of("record", "create"), Files.readAllLines(home.resolve("programs/modes")));
  }

  @Test
  void a_node_does_not_use_an_aot_cache_if_a_jar_has_changed_during_the_training()
      throws Exception {
    write(
        "programs/bin/java",
        JAVA_THAT_WRITES_CACHES + "touch \"$JAVA_HOME/../" + TOOLS_JAR + "\"\n");

    assertFalse(launch("node --id 1", "").output().contains("-XX:AOTCache="));
  }

  @Test
  void a_node_starts_without_an_aot_cache_if_the_training_run_fails() throws Exception {
    write("programs/bin/java", "#!/usr/bin/env bash\necho \"$*\"\n[[ $* != *AOTMode* ]]\n");

    Result result = launch("node --id 1", "");

    assertEquals(0, result.exitCode());
    assertTrue(result.output().contains("Main node --id 1"), result.output());
    assertFalse(result.output().contains("-XX:AOTCache="), result.output());
  }

  @Test
  void a_node_gets_no_aot_cache_if_the_user_configures_class_data_sharing() throws Exception {
    write("programs/bin/java", JAVA_THAT_WRITES_CACHES);
    launch("node --id 1", "");
    javaOptions = "-Xmx1g -Xshare:off";

    assertFalse(launch("node --id 1", "").output().contains("-XX:AOTCache="));
  }

  /** The stand-in for Maven ends by running the shell commands in {@code duringBuild}. */
  private Result launch(String command, String duringBuild) throws Exception {
    String programs = home.resolve("programs").toString();
    ProcessBuilder launcher = new ProcessBuilder(home.resolve("bin/tidemark").toString());
    launcher.command().addAll(List.of(command.split(" ")));
    launcher.environment().put("JDK_JAVA_OPTIONS", javaOptions);
    launcher.environment().put("PATH", programs + File.pathSeparator + System.getenv("PATH"));
    launcher.environment().put("JAVA_HOME", programs);
    launcher.environment().put("DURING_BUILD", duringBuild);
    // Bash would print a warning if the user's locale is not installed.
    launcher.environment().put("LC_ALL", "C");
    Process process = launcher.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Result(process.waitFor(), output);
  }

  private List<String> builds() throws IOException {
    return Files.readAllLines(home.resolve("builds"));
  }

  private void write(String name, String text) throws IOException {
    Path file = home.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
    assertTrue(file.toFile().setExecutable(true));
  }
}
