package io.tidemark.testkit.internal.simulation;

import org.jspecify.annotations.Nullable;
import java.util.function.Predicate;
import java.util.Optional;
import io.tidemark.machine.Command;
import io.tidemark.machine.internal.MachineTypeLogic;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MachineLogic.Context;
import io.tidemark.machine.internal.core.model.MachineLogic.Decision;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.UnreadablePayloadException;
import io.tidemark.machine.internal.reflect.StateFingerprint;
import io.tidemark.testkit.internal.samples.SampleRecorder;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Invokes the application's state machine handlers during one simulation of the test kit, and fails
 * the test if they misbehave.
 *
 * <p>A handler must not throw, mutate the state that it receives, or violate an invariant that the
 * test has declared. Applying the same event to the same state must always give the same result,
 * because replicas would otherwise diverge. To detect event handlers that depend on the current
 * date or on the JVM, some events are applied again in other time zones and with other iteration
 * orders of {@code Set.of}. In an upgrade test, the old and the new release must also agree on each
 * event's result.
 */
final class HandlerChecks<S> {
  private static final int MAX_REPEATED = 20;

  /** All timers that handlers have started. In an upgrade test, both releases share this list. */
  final List<MachineLogic.Timer> timers;

  final MachineTypeLogic<S> logic;
  final ReleaseUnderTest<S> release;
  private final VirtualTime time;

  /** The recorder of serialized values for {@code MachineTestKit.checkSamples}, or null in other tests. */
  private @Nullable SampleRecorder<S> samples;

  /**
   * In an upgrade test, the checks of the newer release, which must be able to read all that this
   * release writes. Null if this is the newer or only release.
   */
  private final @Nullable HandlerChecks<?> newer;

  /** A dump of each state object from when it was first seen, for detecting later mutation. */
  private final IdentityHashMap<S, String> contents = new IdentityHashMap<>();

  /** A sample of events to apply again later, each with a state to which it was applied. */
  private final Map<Payload, S> applied = new LinkedHashMap<>();

  /** A sample of states on which the conditions of lists are evaluated again later. */
  private final Map<String, S> tested = new LinkedHashMap<>();

  HandlerChecks(VirtualTime time, ReleaseUnderTest<S> release, @Nullable HandlerChecks<?> newer) {
    this.time = time;
    this.release = release;
    this.logic = release.logic;
    this.newer = newer;
    this.timers = newer == null ? new ArrayList<>() : newer.timers;
  }

  /** Starts recording the serialized values of all commands and queries, and returns the recorder. */
SampleRecorder<S> startRecordingSamples() { samples = new SampleRecorder<>(logic); return samples; }

void recordQuerySample(S state, Payload query, Payload reply) { if (samples != null) { samples.addQuery(state, query, reply); } }

/** Generates a random command with the test's generator, and serializes it. */
Payload newCommand() {
    return guarded(
        () -> "Creating a command",
        () -> logic.encodeCall(release.spec.requireCommands().apply(time.random)));
  }

  /** Runs a command handler, and checks that it has not mutated the state. The test's rules and queries run later, when the runtime computes the reply from the new state. */
  Decision<S> decide(int node, S state, Payload command, Context context) {
    String before = contentsOf(state);
    Object call = read(command);
    Supplier<String> handler = () -> "The handler of " + ObjectDump.of(call);
    Decision<S> decision = guarded(handler, () -> logic.decide(state, command, context));
    time.step(
        () ->
            "%s '%s' on node %s runs %s, with the events %s%s"
                .formatted(
                    logic.name(),
                    context.machineId(),
                    node,
                    ObjectDump.of(call),
                    decision.events().stream().map(this::nameOf).toList(),
                    decision.messages().stream()
                        .map(it -> ", sends %s to '%s'".formatted(it.command().type(), it.id()))
                        .collect(Collectors.joining())));
    requireUnchanged(handler, state, before);
    decision.timers().stream().filter(it -> it.command() != null).forEach(timers::add);
    return new Decision<>(
        decision.events(),
        decision.timers(),
        decision.messages(),
        decision.calls(),
        after -> {
          Payload reply = guarded(handler, () -> decision.reply().apply(after));
          requireUnchanged(handler, after, contentsOf(after));
          checkRules(state, call, reply, after);
          if (samples != null) {
            samples.addCommand(state, command, decision, reply, after);
          }
          query(after);
          return reply;
        });
  }

  private Object read(Payload call) {
    return guarded(() -> "Reading " + call.type(), () -> logic.decodeCall(call));
  }

  /** Runs the test's queries on a state, and checks that they leave it unchanged and meet the test's rules. */
  void query(S state) {
    String before = contentsOf(state);
    for (Object query : guarded(() -> "Creating a query", () -> release.queries(time.random))) {
      Supplier<String> handler = () -> "The handler of " + ObjectDump.of(query);
      Payload call = guarded(handler, () -> logic.encodeCall(query));
      Payload answer = guarded(handler, () -> logic.query(state, call));
      requireUnchanged(handler, state, before);
      checkRules(state, query, answer, state);
      if (newer != null) {
        newer.read(call);
      }
    }
  }

  /** Checks the test's rules that apply to a command or query. The result of a message or external call has no reply, so only the rules for all commands apply to it. */
  private void checkRules(S before, Object call, Payload bytes, S after) {
    boolean isResult = call instanceof MachineTypeLogic.RequestWithReply;
    Object reply = null;
if (!isResult) { reply = guarded(() -> "Reading the reply to " + ObjectDump.of(call), () -> Optional.ofNullable(logic.decodeReply(call, bytes))).orElse(null); }
    MachineSpec.Step<S> step = new MachineSpec.Step<>(before, call, reply, after);
    for (MachineSpec.Rule<S> rule : release.spec.rules()) {
      boolean applies = isResult ? rule.calls() == Command.class : rule.calls().isInstance(call);
if (applies) {
        release.unusedRules.remove(rule);
        if (!guarded(rule::name, () -> rule.holds().test(step))) {
          time.fail(
              "%s is false after %s.%nBefore: %s%nAfter:  %s%nReply:  %s"
                  .formatted(
                      rule.name(),
                      ObjectDump.of(call),
                      contentsOf(before),
                      contentsOf(after),
                      ObjectDump.of(reply)));
        }
      }
    }
  }

  /** Runs an event handler, and returns the new state. The test fails if the handler mutates the old state, or has computed a different result from the same input before. */
  S apply(S state, Payload event) {
    String before = contentsOf(state);
    Supplier<String> handler = () -> "The handler of " + nameOf(event);
    S after = guarded(handler, () -> logic.apply(state, event));
    requireUnchanged(handler, state, before);
    String earlier = release.firstResult(before, event, contentsOf(after));
    if (!earlier.equals(contentsOf(after))) {
      time.fail(
          "%s is not deterministic. Read clocks, time zones and random numbers in the command handler, and put them into the event.%nState:  %s%nFirst:  %s%nSecond: %s"
              .formatted(handler.get(), before, earlier, contentsOf(after)));
    }
    if (applied.size() < MAX_REPEATED) {
      applied.put(event, state);
    }
    if (newer != null) {
      newer.requireSameResult(snapshotOf(state), event, snapshotOf(after));
    }
    return after;
  }

  /**
   * Returns whether a state belongs in the named list (a secondary index), and fails the test if the same state gave another result before.
   * Nodes evaluate conditions only after events, so any other input would leave the list stale.
   */
  boolean isListed(String list, S state) {
    String name = "The condition of the list '" + list + "'";
    String before = contentsOf(state);
    boolean isListed = guarded(() -> name, () -> conditionOf(list).test(state));
    String result = String.valueOf(isListed);
    if (!result.equals(
        release.firstResult(before, new Payload(name, Payload.NONE.bytes()), result))) {
      time.fail(
          "%s is not deterministic. It may use only the state; let a timer change that.%nState: %s"
              .formatted(name, before));
    }
    if (tested.size() < MAX_REPEATED) {
      tested.putIfAbsent(before, state);
    }
    return isListed;
  }

/** Returns the condition that a state must meet to be in the named list, or throws if the type has no such list. */
Predicate<? super S> conditionOf(String list) {
Predicate<? super S> condition = logic.lists().get(list);
if (condition == null) { throw new IllegalArgumentException("type '%s' has no list '%s'; it has %s".formatted(logic.name(), list, logic.lists().keySet())); }
return condition;
}

  /**
   * Applies an event to the state with this ID, and removes the entry if the result is the empty
   * state.
   */
  void replay(Map<String, S> states, String id, Payload event) {
    S after = apply(states.getOrDefault(id, logic.empty()), event);
    states.compute(
        id, (key, old) -> contentsOf(after).equals(contentsOf(logic.empty())) ? null : after);
  }

  private Payload snapshotOf(S state) {
    return guarded(() -> "A snapshot", () -> logic.snapshot(state));
  }

  /**
   * Checks that this release computes the same state from an event as the older release did.
   * Otherwise, the state after an upgrade would depend on when the last snapshot was taken.
   */
  private void requireSameResult(Payload before, Payload event, Payload after) {
    Supplier<String> reading = () -> "Reading a state of the older release";
    S computed = apply(guarded(reading, () -> logic.restore(before)), event);
    if (!guarded(reading, () -> logic.matches(computed, after))) {
      time.fail(
          "The releases disagree on %s. Use a new event for a new effect.%nOlder: %s%nNewer: %s"
              .formatted(nameOf(event), ObjectDump.of(logic.restore(after)), contentsOf(computed)));
    }
  }

  /**
   * Repeats the sampled events and list conditions on two different dates, to detect code that
   * reads the current date.
   */
  void repeatOnOtherDates() {
    Map<Payload, S> some = new LinkedHashMap<>(applied);
    ThreadLocalTimeZone.onTwoDates(() -> some.forEach((event, state) -> apply(state, event)));
    for (String list : new TreeSet<>(logic.lists().keySet())) {
      ThreadLocalTimeZone.onTwoDates(() -> tested.values().forEach(it -> isListed(list, it)));
    }
  }

  /**
   * Repeats the sampled events with other iteration orders of {@code Set.of} and {@code Map.of}.
   * The order differs between real nodes, but not between simulated nodes, which share a JVM.
   */
  void repeatInOtherOrders() {
    applied.forEach(
        (event, state) -> {
          Supplier<String> handler = () -> "The handler of " + nameOf(event);
          S usual = guarded(handler, () -> logic.apply(state, event));
          int expected = StateFingerprint.of(usual, 0, logic.converters());
          for (S other :
              guarded(
                  handler,
                  () -> IterationOrderVariation.resultsOf(() -> logic.apply(state, event)))) {
            // Compare fingerprints, as real replicas do, so that the mere order of a set in the
            // state is not reported.
            if (expected != StateFingerprint.of(other, 0, logic.converters())) {
              time.fail(
                  "%s is not deterministic. Does it use the order of Set.of, Map.of or their copyOf? That differs between JVMs, so sort first.%nState:  %s%nFirst:  %s%nSecond: %s"
                      .formatted(
                          handler.get(),
                          contentsOf(state),
                          ObjectDump.of(usual),
                          ObjectDump.of(other)));
            }
          }
        });
  }

  private String nameOf(Payload event) {
    try {
      return ObjectDump.of(logic.decodeEvent(event));
    } catch (IllegalArgumentException unreadable) {
      return event.type();
    }
  }

  /** Returns a dump of the state as it was when this object was first seen. */
  private String contentsOf(S state) {
    return contents.computeIfAbsent(state, this::dump);
  }

  String dump(@Nullable Object state) {
    return ObjectDump.of(state, logic.converters());
  }

  private void requireUnchanged(Supplier<String> handler, S state, String before) {
    String now = dump(state);
    if (!now.equals(before)) {
      time.fail(
          "%s has changed its state. States must be immutable.%nBefore: %s%nAfter:  %s"
              .formatted(handler.get(), before, now));
    }
  }

  /**
   * Runs application code and returns its result. If the code throws, this method also records a test failure, because the runtime would catch the exception.
   *
   * @param what names the code in the failure message
   */
  <T> T guarded(Supplier<String> what, Supplier<T> step) {
    try {
      return step.get();
    } catch (RuntimeException | AssertionError e) {
      // During an upgrade, the older release may meet data that it cannot read. The runtime handles
      // that, so it is no test failure.
      if (newer != null && e instanceof UnreadablePayloadException) {
        throw e;
      }
      time.fail(what.get() + " has failed: " + e, e);
      throw new IllegalStateException(e);
    }
  }
}
