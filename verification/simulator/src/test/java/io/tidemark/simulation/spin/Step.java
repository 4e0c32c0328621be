package io.tidemark.simulation.spin;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * One line of a trace of a model.
 *
 * @param action the action's name; the model describes each of its actions
 * @param process the process that acts; the processes of the brokers have their brokers' IDs
 * @param state the model's state after the action, as its {@code printState} prints it
 */
record Step(String action, int process, String state) {
  private static final Pattern LINE = Pattern.compile("(?m)^([A-Z_]+) (\\d): (.*)$");

  static List<Step> parseTrace(String spinOutput) {
    return LINE.matcher(spinOutput)
        .results()
        .map(line -> new Step(line.group(1), Integer.parseInt(line.group(2)), line.group(3)))
        .toList();
  }

  static String format(List<Step> trace) {
    return trace.stream().map(Step::toString).collect(Collectors.joining("\n"));
  }

  @Override
  public String toString() {
    return "%-19s %s: %s".formatted(action, process, state);
  }
}
