package io.tidemark.testkit.internal.samples;

import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.codec.schema.ScalarFormat;
import io.tidemark.machines.internal.core.model.MachineLogic.Decision;
import io.tidemark.machines.internal.core.model.Payload;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Collects the serialized states, commands, events and replies of one state machine type during a
 * test. {@link SampleFile} stores them, so that later releases can be checked for compatibility.
 *
 * <p>The values of one command or query form a step, which begins with the state that the handler
 * saw. Steps can therefore be checked independently, even though state machines interleave and a
 * handler may run more than once.
 *
 * @param <S> the type of the state
 */
public final class SampleRecorder<S> {
  /**
   * The number of steps after which a further step is kept only if it contains a class that no
   * earlier step has.
   */
  private static final int MAX_STEPS = 500;

  record Sample(String kind, Payload payload) {
    String coverageKey() {
      return kind + ' ' + payload.type();
    }

    boolean usesAkkaSerializer() {
      return payload.type().contains("#");
    }
  }

  final MachineTypeLogic<S> logic;
  private final Set<List<Sample>> steps = new LinkedHashSet<>();
  private final Set<String> coveredKeys = new HashSet<>();

  public SampleRecorder(MachineTypeLogic<S> logic) {
    this.logic = logic;
    addStep(List.of(copyToSample("empty", logic.snapshot(logic.empty()))));
  }

  /** Records a step with a command and its effects. */
  public void addCommand(S before, Payload command, Decision<S> decision, Payload reply, S after) {
    List<Sample> step = new ArrayList<>();
    step.add(copyToSample("given", logic.snapshot(before)));
    step.add(copyToSample("command", command));
    decision.events().forEach(it -> step.add(copyToSample("event", it)));
    decision.timers().stream()
        .filter(it -> it.command() != null)
        .forEach(it -> step.add(copyToSample("timer", it.command())));
    step.add(copyToSample("reply", reply));
    step.add(copyToSample("state", logic.snapshot(after)));
    addStep(step);
  }

  public void addQuery(S state, Payload query, Payload reply) {
    addStep(
        List.of(
            copyToSample("given", logic.snapshot(state)),
            copyToSample("query", query),
            copyToSample("answer", reply)));
  }

  List<Sample> samples() {
    return steps.stream().flatMap(List::stream).toList();
  }

  private void addStep(List<Sample> step) {
    if (coveredKeys.addAll(step.stream().map(Sample::coverageKey).toList())
        || steps.size() < MAX_STEPS) {
      steps.add(step);
    }
  }

  /**
   * Creates a sample with a copy of the bytes, because they may be a view of a buffer that the
   * runtime reuses.
   */
  private static Sample copyToSample(String kind, Payload payload) {
    return new Sample(
        kind, new Payload(payload.type(), ByteBuffer.wrap(ScalarFormat.bytesOf(payload.bytes()))));
  }
}
