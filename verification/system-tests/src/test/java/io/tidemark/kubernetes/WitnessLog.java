package io.tidemark.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Reads what the actors of {@link Witness} have written. */
record WitnessLog(Path file) {
  /** Returns the complete lines, each with the name of an actor and its incarnation. */
  List<String> lines() throws IOException {
    String text = Files.readString(file);
    return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
  }

  /** Returns whether the singleton and all entities have written since the log had this length. */
  boolean allHaveReportedSince(int lineCount) throws IOException {
    Set<String> names = new HashSet<>();
    lines().stream().skip(lineCount).forEach(line -> names.add(line.split(" ")[0]));
    return names.contains(Witness.SINGLETON) && names.containsAll(Witness.ENTITIES);
  }

  void assertNothingRanTwice() throws IOException {
    Map<String, String> currentIncarnations = new HashMap<>();
    Set<String> replaced = new HashSet<>();
    List<String> overlaps = new ArrayList<>();
    for (String line : lines()) {
      String previous = currentIncarnations.put(line.split(" ")[0], line);
      if (previous != null && !previous.equals(line)) {
        replaced.add(previous);
        if (replaced.contains(line)) {
          overlaps.add(line + " beside " + previous);
        }
      }
    }
    assertThat(overlaps).as("actors that ran on two pods at the same time").isEmpty();
  }
}
