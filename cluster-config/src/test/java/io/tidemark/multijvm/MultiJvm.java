package io.tidemark.multijvm;

import io.tidemark.jvm.JavaCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * Runs one spec in four JVMs: three nodes and a conductor. Each spec has a test class of its own,
 * so that Surefire can run several at a time. The module system-tests reuses this harness for the
 * specs that need more than the core modules or run only with {@code -Plong}.
 */
abstract class MultiJvm {
  private final Class<?> spec;
  private final int ended;

  /**
   * @param ended how many JVMs the conductor ends
   */
  MultiJvm(Class<?> spec, int ended) {
    this.spec = spec;
    this.ended = ended;
  }

  /** Returns the command that starts each JVM, up to its main class. */
  List<String> javaCommand() throws IOException, InterruptedException {
    return JavaCommand.likeThisJvm();
  }

  /** Returns the time after which the JVMs are killed. */
  Duration timeLimit() {
    return Duration.ofMinutes(5);
  }

  @TestFactory
  Stream<DynamicTest> the_spec_passes_in_every_jvm() throws Exception {
    Path dir =
        Files.createTempDirectory(
            Files.createDirectories(Path.of("target/multi-jvm")), spec.getSimpleName());
    return new ForkedJvms(spec, javaCommand(), dir).run(ConductedCluster.JVMS, ended, timeLimit());
  }
}
