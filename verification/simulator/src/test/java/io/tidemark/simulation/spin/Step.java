package io.tidemark.simulation.spin;

import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * One line of a trace of a model.
 *
 * @param action the action's name; the model describes each of its actions
 * @param process the process that acts; the processes of the brokers have their brokers' IDs
 * @param peer the other broker that takes part in the action, or else the same as {@code process}
 * @param state the model's state after the action, as its {@code printState} prints it
 */
record Step(String action, int process, int peer, String state) {
  private static final Pattern LINE = Pattern.compile("(?m)^([A-Z_]+) (\\d)(?:>(\\d))?: (.*)$");

  static List<Step> parseTrace(String spinOutput) {
    return LINE.matcher(spinOutput).results().map(Step::parse).toList();
  }

  private static Step parse(MatchResult line) {
    int process = Integer.parseInt(line.group(2));
    int peer = line.group(3) == null ? process : Integer.parseInt(line.group(3));
    return new Step(line.group(1), process, peer, line.group(4));
  }

  static String format(List<Step> trace) {
    return trace.stream().map(Step::toString).collect(Collectors.joining("\n"));
  }

  @Override
  public String toString() {
    return "%-19s %s%s: %s".formatted(action, process, peer == process ? "" : ">" + peer, state);
  }
}
