package io.tidemark.simulation.spin;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * One line of a trace of the model.
 *
 * @param broker the broker that acts; meaningless for an outage or an election
 * @param state the model's state after the action, as {@code actions.pml} prints it
 */
record Step(Action action, int broker, String state) {
  private static final Pattern LINE = Pattern.compile("(?m)^([A-Z_]+) (\\d): (.*)$");

  /** The actions of {@code partition.pml}, which describes each of them. */
  enum Action {
    LEAD,
    FOLLOW,
    PRODUCE,
    FETCH,
    SHRINK_ISR,
    ACCEPT_PROPOSAL,
    REJECT_PROPOSAL,
    FENCE,
    UNFENCE,
    REPORT_LOG,
    RESTART,
    LOSE_LOG,
    LOSE_LAST_WRITE,
    OUTAGE,
    ELECT
  }

  static List<Step> parseTrace(String spinOutput) {
    return LINE.matcher(spinOutput)
        .results()
        .map(
            line ->
                new Step(
                    Action.valueOf(line.group(1)), Integer.parseInt(line.group(2)), line.group(3)))
        .toList();
  }

  static String format(List<Step> trace) {
    return trace.stream().map(Step::toString).collect(Collectors.joining("\n"));
  }

  @Override
  public String toString() {
    return "%-15s %s: %s".formatted(action, broker, state);
  }
}
