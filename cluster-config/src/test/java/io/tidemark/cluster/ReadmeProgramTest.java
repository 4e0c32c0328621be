package io.tidemark.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.jvm.JavaCommand;
import io.tidemark.jvm.ProjectTree;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compiles the README's first program, and runs it in its own JVM with the README's configuration.
 * The test is in this module so that only the core is on the class path.
 */
@Tag("long")
class ReadmeProgramTest {
  /** Prints everything from the level INFO on, like the README's backend. */
  private static final String LOGBACK_SETTINGS =
      """
      <configuration>
        <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
          <encoder><pattern>%level %logger - %msg%n</pattern></encoder>
        </appender>
        <root level="INFO"><appender-ref ref="console"/></root>
      </configuration>
      """;

  /**
   * Matches SLF4J's notice that it has replayed a call. The guardian and the logger of any typed
   * actor system can race to initialize SLF4J, before Tidemark's code has run.
   */
  private static final String REPLAY_NOTICE = "SLF4J.*(been intercepted|being replayed|#replay).*";

  @TempDir private Path dir;
  private String settings;
  private int port;

  @BeforeEach
  void compileProgram() throws IOException {
    port = FreePorts.find(1).get(0);
    settings = firstBlock("hocon").replace("25520", String.valueOf(port));
    Files.writeString(dir.resolve("logback.xml"), LOGBACK_SETTINGS);
    Path source = Files.writeString(dir.resolve("Main.java"), firstBlock("java"));

    int exitCode =
        ToolProvider.getSystemJavaCompiler()
            .run(null, null, null, "-proc:none", "-cp", classPath(), source.toString());

    assertThat(exitCode).as("the compiler's exit code").isZero();
  }

  @Test
  void the_first_start_and_a_restart_print_all_orders_without_a_warning_or_a_dead_letter()
      throws Exception {
    String firstRun = run(settings, 0);
    String secondRun = run(settings, 0);

    assertThat(firstRun.lines()).containsOnlyOnce("Order 0: tea").doesNotContain("Order 1: tea");
    assertThat(secondRun.lines()).containsSubsequence("Order 0: tea", "Order 1: tea");
    assertQuiet(firstRun);
    assertQuiet(secondRun);
  }

  /**
   * Asserts that the output has no warning and no dead letter, with one exception. While Akka stops
   * an actor system, a last tick of a timer or another of Akka's own messages can reach an actor
   * that has just stopped. That also happens without Tidemark, and depends on the host's load.
   */
  private static void assertQuiet(String output) {
    int shutdownStart = output.indexOf("Running CoordinatedShutdown");
    assertThat(shutdownStart).as("the start of the shutdown in %s", output).isPositive();

    assertThat(output.lines())
        .filteredOn(line -> !line.matches(REPLAY_NOTICE))
        // Pekko 2 rightly says this of any cluster without TLS, such as the README's.
        .filteredOn(line -> !line.contains("Artery remote is configured without TLS"))
        .noneMatch(line -> line.matches("(WARN|ERROR|SLF4J)\\b.*"));
    assertThat(output.substring(0, shutdownStart)).doesNotContain("dead letter");
    assertThat(output.lines().filter(line -> line.contains("dead letter")))
        .noneMatch(line -> line.contains("[io.tidemark.") || line.contains("GracefulShutdown"));
  }

  @Test
  void a_system_whose_name_differs_from_its_seed_nodes_refuses_to_start() throws Exception {
    String output = run(settings.replace("//shop@", "//store@"), 1);

    assertThat(output).contains("The actor system is named 'shop', but", "//store@127.0.0.1");
    assertThat(dir.resolve("data")).doesNotExist();
  }

  @Test
  void with_a_wrong_port_among_the_voters_the_exception_names_the_voters_and_the_own_address()
      throws Exception {
    String mistake = "tidemark.controller.voters = [\"127.0.0.1:1\"]\n";

    String output = run(settings + mistake + "tidemark.client.api-timeout = 3 s", 1);

    assertThat(output.lines().filter(line -> line.startsWith("Exception in thread \"main\"")))
        .singleElement()
        .asString()
        .contains("not ready", "the voters [127.0.0.1:1]", "own address is 127.0.0.1:" + port);
  }

  /** Runs the program until it exits by itself, and returns its output. */
  private String run(String applicationConf, int expectedExitCode) throws Exception {
    Files.writeString(dir.resolve("application.conf"), applicationConf);
    Path output = dir.resolve("output");
    List<String> command = JavaCommand.quickStart();
    command.addAll(List.of("-Xmx256m", "-cp", classPath(), "Main"));
    Process program =
        new ProcessBuilder(command)
            .directory(dir.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      boolean hasExited = program.waitFor(3, TimeUnit.MINUTES);
      String printed = Files.readString(output);
      assertThat(hasExited).as("has exited, after printing %s", printed).isTrue();
      assertThat(program.exitValue()).as("exit code after %s", printed).isEqualTo(expectedExitCode);
      return printed;
    } finally {
      program.destroyForcibly();
    }
  }

  /** Returns this JVM's class path without the test kits and the tests' own configuration. */
  private String classPath() {
    Stream<String> libraries =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> !Path.of(entry).getFileName().toString().contains("test"));
    return Stream.concat(Stream.of(dir.toString()), libraries)
        .collect(Collectors.joining(File.pathSeparator));
  }

  private static String firstBlock(String language) {
    return Pattern.compile("```" + language + "\\R(.*?)```", Pattern.DOTALL)
        .matcher(ProjectTree.read("README.md"))
        .results()
        .findFirst()
        .orElseThrow()
        .group(1);
  }
}
