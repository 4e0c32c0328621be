package io.tidemark.chaos;

import io.tidemark.chaos.workload.ViolationKind;
import io.tidemark.chaos.workload.ViolationLog;
import io.tidemark.internal.invariant.InvariantError;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Searches a node's log for violated invariants. The failed component restarts and loses nothing,
 * so the workloads cannot tell such a bug from one of the injected faults.
 */
final class InvariantLogScan {
  private InvariantLogScan() {}

  static void scan(int node, Path logFile, ViolationLog violations) throws IOException {
    // A killed process can leave half a character, which a UTF-8 decoder would reject.
    try (Stream<String> lines = Files.lines(logFile, StandardCharsets.ISO_8859_1)) {
      lines
          .filter(line -> line.contains(InvariantError.PREFIX))
          .forEach(
              line -> violations.add(ViolationKind.INVARIANTS, 1, "node " + node + ": " + line));
    }
  }
}
