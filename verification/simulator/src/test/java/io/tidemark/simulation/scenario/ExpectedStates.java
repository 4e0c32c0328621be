package io.tidemark.simulation.scenario;

import io.tidemark.simulation.CheckedMachineClient.Call;
import io.tidemark.simulation.model.CommandRecordingMachine;
import io.tidemark.simulation.model.CommandVerb;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Builds the states that tests expect of a {@link CommandRecordingMachine}. A state has one entry
 * for each command that has run, so two results can be concatenated to describe a longer history.
 */
final class ExpectedStates {
  private ExpectedStates() {}

  /** Returns the state after exactly these commands have each stored one event, in this order. */
  static String stateAfter(Call... commands) {
    return stateAfter(List.of(commands));
  }

  static String stateAfter(List<Call> commands) {
    return commands.stream().map(ExpectedStates::entryOf).collect(Collectors.joining());
  }

  /** Returns the entry that is added to the state when the timer of this command fires. */
  static String firedTimerOf(Call startTimer) {
    return CommandRecordingMachine.timerTagOf(startTimer.tag()) + ",";
  }

  private static String entryOf(Call command) {
    boolean needsVersion2 =
        command.verb() == CommandVerb.APPEND_IN_VERSION_2
            || command.verb() == CommandVerb.APPEND_IF_VERSION_2_IS_ACTIVE;
    return command.tag() + (needsVersion2 ? CommandRecordingMachine.VERSION_2_MARK : "") + ",";
  }
}
