package io.tidemark.internal.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.processes.ForkedJava;
import io.tidemark.processes.Polling;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Applications bring another Jackson, as those on Spring Boot do. */
@Tag("long")
class OtherJacksonTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  @TempDir private Path dir;

  @Test
  void a_node_becomes_ready_with_a_different_jackson_version_on_the_class_path() throws Exception {
    Path log = dir.resolve("log");
    String port = String.valueOf(FreePorts.find(1).get(0));
    List<String> command = ForkedJava.production();
    command.add(withOtherJackson(command.remove(command.size() - 1)));
    command.addAll(List.of(Main.class.getName(), "node", "--id=1", "--port=" + port));
    command.addAll(List.of("--dir=" + dir.resolve("data"), "--seed=127.0.0.1:" + port));

    Process node =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();

    try {
      Polling.await("the node's start", TIMEOUT)
          .until(() -> read(log), text -> text.contains(" ready: ") || !node.isAlive());
      assertTrue(Files.readString(log).contains(" ready: "), () -> read(log));
    } finally {
      node.destroyForcibly().waitFor();
    }
  }

  private static String withOtherJackson(String classPath) throws IOException {
    List<String> other;
    try (Stream<Path> jars = Files.list(Path.of("target", "other-jackson"))) {
      other = jars.map(jar -> jar.toAbsolutePath().toString()).toList();
    }
    List<String> own =
        Arrays.stream(classPath.split(File.pathSeparator))
            .filter(jar -> Path.of(jar).getFileName().toString().startsWith("jackson-"))
            .toList();
    // The Scala module gets no replacement, because Tidemark brings it only to align its version.
    List<String> needed = own.stream().filter(jar -> !jar.contains("-module-scala")).toList();
    assertEquals(needed.size(), other.size(), needed::toString);
    return Stream.concat(
            other.stream(),
            Arrays.stream(classPath.split(File.pathSeparator)).filter(jar -> !own.contains(jar)))
        .collect(Collectors.joining(File.pathSeparator));
  }

  private static String read(Path log) {
    try {
      return Files.readString(log);
    } catch (IOException e) {
      return e.toString();
    }
  }
}
