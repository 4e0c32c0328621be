package io.tidemark.hosts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.cluster.internal.FreePorts;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs a small program inside other frameworks and JVMs. The script {@code hosts/run} has the
 * steps.
 */
@Tag("long")
@Tag("hosts")
class HostsTest {
  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({
    "plain, 2.13",
    "buildpack, 2.13",
    "unusual-defaults, 2.13",
    "play, 2.14",
    "spring-boot, 2.21"
  })
  void a_node_reads_its_writes_after_a_restart_in_each_framework_and_jvm_configuration(
      String host, String jackson) throws Exception {
    assertThat(run(host)).contains("with Jackson " + jackson);
  }

  @Test
  void a_node_reads_its_writes_after_a_restart_on_a_windows_jdk_under_wine() throws Exception {
    assumeTrue(
        isInstalled("wine")
            && (isInstalled("micromamba") || System.getenv("WINDOWS_JAVA_HOME") != null),
        "it needs Wine, and micromamba or WINDOWS_JAVA_HOME");

    assertThat(run("wine")).contains("passed on Windows");
  }

  private String run(String host) throws Exception {
    Path log = directory.resolve("log");
    ProcessBuilder script = new ProcessBuilder("hosts/run", host);
    script.environment().put("GUEST_PORT", FreePorts.find(1).get(0).toString());
    Process process = script.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      boolean passed = process.waitFor(10, TimeUnit.MINUTES) && process.exitValue() == 0;
      String output = new String(Files.readAllBytes(log), UTF_8);
      System.out.print(output);
      assertThat(passed).as(output).isTrue();
      return output;
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  private static boolean isInstalled(String program) {
    return Stream.of(System.getenv("PATH").split(File.pathSeparator))
        .anyMatch(folder -> Files.isExecutable(Path.of(folder, program)));
  }
}
