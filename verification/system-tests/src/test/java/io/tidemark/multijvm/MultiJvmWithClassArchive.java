package io.tidemark.multijvm;

import io.tidemark.processes.ForkedJava;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;

/**
 * Runs a spec with the multi-JVM harness from the tests of cluster-config. The JVMs start with this
 * module's class archive, which saves CPU time.
 */
abstract class MultiJvmWithClassArchive extends MultiJvm {
  MultiJvmWithClassArchive(Class<?> spec, int ended) {
    super(spec, ended);
  }

  /**
   * The specs run together, and one of them restarts nodes from the archive, so the first creates
   * it for all. That can take minutes on a busy host, and must not happen while nodes wait at a
   * barrier.
   */
  @BeforeAll
  static void createClassArchive() throws Exception {
    ForkedJava.production();
  }

  @Override
  List<String> javaCommand() throws IOException, InterruptedException {
    return ForkedJava.tests();
  }
}
