package io.tidemark.multijvm;

import io.tidemark.processes.ForkedJava;
import java.io.IOException;
import java.util.List;

/**
 * Runs a spec with the multi-JVM harness from the tests of cluster-config. The JVMs start with this
 * module's class archive if another test has already created it, which saves CPU time.
 */
abstract class MultiJvmWithClassArchive extends MultiJvm {
  MultiJvmWithClassArchive(Class<?> spec, int ended) {
    super(spec, ended);
  }

  @Override
  List<String> javaCommand() throws IOException, InterruptedException {
    return ForkedJava.tests();
  }
}
