package io.tidemark.testkit.simulation;

import io.tidemark.machine.core.MachineLogic;
import io.tidemark.machine.core.MachineLogic.Context;
import io.tidemark.machine.core.MachineLogic.Decision;
import io.tidemark.machine.core.Payload;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs the application's handlers in one run. They must not throw or change a state, they must keep
 * the invariant, and an event must always have the same result.
 */
final class HandlerChecks<S> {
  /** An event handler's input. */
  record Input(String state, Payload event) {}

  /** The timers that were started. */
  final List<MachineLogic.Timer> timers = new ArrayList<>();

  private final VirtualTime time;
  private final MachineLogic<S> logic;
  private final Function<Payload, String> names;
  private final BiPredicate<S, S> invariant;
  private final Map<Input, String> results;

  /** The contents of each state when it was first seen. */
  private final IdentityHashMap<S, String> contents = new IdentityHashMap<>();

  /**
   * @param results of event handlers, also in earlier runs
   */
  HandlerChecks(
      VirtualTime time,
      MachineLogic<S> logic,
      Function<Payload, String> names,
      BiPredicate<S, S> invariant,
      Map<Input, String> results) {
    this.time = time;
    this.logic = logic;
    this.names = names;
    this.invariant = invariant;
    this.results = results;
  }

  Decision<S> decide(int node, S state, Payload command, Context context) {
    String before = contentsOf(state);
    Supplier<String> handler = () -> "The handler of " + names.apply(command);
    Decision<S> decision = guarded(handler, () -> logic.decide(state, command, context));
    time.step(
        () ->
            "node %d runs %s, with the events %s"
                .formatted(
                    node, names.apply(command), decision.events().stream().map(names).toList()));
    requireUnchanged(handler, state, before);
    decision.timers().stream().filter(it -> it.command() != null).forEach(timers::add);
    return new Decision<>(
        decision.events(),
        decision.timers(),
        after -> {
          if (!guarded(() -> "The invariant", () -> invariant.test(state, after))) {
            time.fail(
                "The invariant is false after %s.%nBefore: %s%nAfter:  %s"
                    .formatted(names.apply(command), before, contentsOf(after)),
                null);
          }
          Payload reply = guarded(handler, () -> decision.reply().apply(after));
          requireUnchanged(handler, after, contentsOf(after));
          return reply;
        });
  }

  S apply(S state, Payload event) {
    String before = contentsOf(state);
    Supplier<String> handler = () -> "The handler of " + names.apply(event);
    S after = guarded(handler, () -> logic.apply(state, event));
    requireUnchanged(handler, state, before);
    String earlier = results.putIfAbsent(new Input(before, event), contentsOf(after));
    if (earlier != null && !earlier.equals(contentsOf(after))) {
      time.fail(
          "%s is not deterministic. Read clocks and random numbers in the command handler, and put them into the event.%nState:  %s%nFirst:  %s%nSecond: %s"
              .formatted(handler.get(), before, earlier, contentsOf(after)),
          null);
    }
    return after;
  }

  private String contentsOf(S state) {
    return contents.computeIfAbsent(state, Contents::of);
  }

  private void requireUnchanged(Supplier<String> handler, S state, String before) {
    String now = Contents.of(state);
    if (!now.equals(before)) {
      time.fail(
          "%s has changed its state. States must be immutable.%nBefore: %s%nAfter:  %s"
              .formatted(handler.get(), before, now),
          null);
    }
  }

  <T> T guarded(Supplier<String> what, Supplier<T> step) {
    try {
      return step.get();
    } catch (RuntimeException | AssertionError e) {
      time.fail(what.get() + " has failed: " + e, e);
      throw new IllegalStateException(e);
    }
  }
}
