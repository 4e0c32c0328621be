package io.tidemark.simulation.spin;

import io.tidemark.jvm.ProjectTree;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;

/** The models in {@code src/test/spin}, each with the real code that its traces are replayed on. */
enum Model {
  PARTITION("partition"),
  PUSH("push"),
  QUORUM("quorum");

  private static final Pattern ACTION = Pattern.compile(":: [A-Z]+\\(\"(\\w+)\"");

  private final String name;

  Model(String name) {
    this.name = name;
  }

  String text() {
    return readFile(name + ".pml");
  }

  static String readFile(String fileName) {
    return ProjectTree.read("verification/simulator/src/test/spin/" + fileName);
  }

  /** Returns the names of the actions that the model's text declares. */
  List<String> actions() {
    return ACTION.matcher(text()).results().map(action -> action.group(1)).toList();
  }

  TraceReplay.Cores createCores(ModelParameters bounds, LongSupplier clock) {
    return switch (this) {
      case PARTITION -> new PartitionReplay(clock);
      case PUSH -> new PushReplay(clock);
      case QUORUM -> new QuorumReplay((QuorumBounds) bounds);
    };
  }
}
