package io.tidemark.simulation.spin;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Performs the actions of a model's trace on the real cores, and compares the states after each
 * step. Without this comparison, the code could change while the model kept proving the old rules.
 */
final class TraceReplay {
  /**
   * A model has no time, so every timeout is due at every step. A core acts on a timeout only when
   * an action tells it that time has passed.
   */
  private static final long STEP_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** The steps up to and including the first one after which the cores differ from the model. */
  record Difference(List<Step> steps, String stateOfCores) {
    Step lastStep() {
      return steps.get(steps.size() - 1);
    }

    @Override
    public String toString() {
      return "%n%s%nbut the cores have %s%n".formatted(Step.format(steps), stateOfCores);
    }
  }

  /** The real code that corresponds to one model. */
  interface Cores {
    void perform(String action, int process, int peer);

    /** Describes the state as the model's {@code printState} does. */
    String describe();
  }

  private TraceReplay() {}

  static Optional<Difference> firstDifference(
      Model model, ModelParameters bounds, List<Step> trace) {
    AtomicLong now = new AtomicLong();
    Cores cores = model.createCores(bounds, now::get);
    List<Step> performed = new ArrayList<>();
    for (Step step : trace) {
      performed.add(step);
      now.addAndGet(STEP_NANOS);
      try {
        cores.perform(step.action(), step.process(), step.peer());
      } catch (RuntimeException e) {
        throw new AssertionError(
            "The cores failed in the last of these steps:\n" + Step.format(performed), e);
      }
      String stateOfCores = cores.describe();
      if (!stateOfCores.equals(step.state())) {
        return Optional.of(new Difference(performed, stateOfCores));
      }
    }
    return Optional.empty();
  }
}
