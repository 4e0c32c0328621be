package io.tidemark.simulation.mutant.source;

import java.io.IOException;

/** Requires a test to detect each deliberate bug in {@code source-mutants.txt}. */
class SourceMutantsTest extends SourceMutantSuite {
  SourceMutantsTest() throws IOException {
    super("source-mutants.txt");
  }
}
