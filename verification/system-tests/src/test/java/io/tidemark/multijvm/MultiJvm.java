package io.tidemark.multijvm;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/**
 * Runs one spec in four JVMs: three nodes and a conductor. Each spec has a test class of its own,
 * so that Surefire can run several at a time.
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

  @TestFactory
  Stream<DynamicTest> the_spec_passes_in_every_jvm() throws Exception {
    Path dir =
        Files.createTempDirectory(
            Files.createDirectories(Path.of("target/multi-jvm")), spec.getSimpleName());
    return new ForkedJvms(spec, dir).run(ConductedCluster.JVMS, ended);
  }
}
