package io.tidemark.testkit.internal.simulation;

import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineLogic.Context;
import io.tidemark.machines.internal.core.model.MachineLogic.Decision;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.UnreadablePayloadException;
import io.tidemark.machines.internal.reflect.StateFingerprint;
import io.tidemark.testkit.internal.samples.SampleRecorder;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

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
  private static final int MAX_SAMPLES_TO_REPEAT = 20;

  /** All timers that handlers have started. In an upgrade test, both releases share this list. */
  final List<MachineLogic.Timer> startedTimers;

  final MachineTypeLogic<S> logic;
  final ReleaseUnderTest<S> release;
  private final VirtualTime time;

  /**
   * The recorder of serialized values for {@code MachineTestKit.checkSamples}, or null in other
   * tests.
   */
  private @Nullable SampleRecorder<S> sampleRecorder;

  /**
   * In an upgrade test, the checks of the newer release, which must be able to read all that this
   * release writes. Null if this is the newer or only release.
   */
  private final @Nullable HandlerChecks<?> newerChecks;

  /** A dump of each state object from when it was first seen, for detecting later mutation. */
  private final IdentityHashMap<S, String> originalDumps = new IdentityHashMap<>();

  /** A sample of events to apply again later, each with a state to which it was applied. */
  private final Map<Payload, S> sampledEvents = new LinkedHashMap<>();

  /** A sample of states on which the conditions of lists are evaluated again later. */
  private final Map<String, S> sampledListStates = new LinkedHashMap<>();

  HandlerChecks(
      VirtualTime time, ReleaseUnderTest<S> release, @Nullable HandlerChecks<?> newerChecks) {
    this.time = time;
    this.release = release;
    this.logic = release.logic;
    this.newerChecks = newerChecks;
    this.startedTimers = newerChecks == null ? new ArrayList<>() : newerChecks.startedTimers;
  }

  /**
   * Starts recording the serialized values of all commands and queries, and returns the recorder.
   */
  SampleRecorder<S> startRecordingSamples() {
    sampleRecorder = new SampleRecorder<>(logic);
    return sampleRecorder;
  }

  void recordQuerySample(S state, Payload query, Payload reply) {
    if (sampleRecorder != null) {
      sampleRecorder.addQuery(state, query, reply);
    }
  }

  /** Generates a random command with the test's generator, and serializes it. */
  Payload generateCommand() {
    return runOrFailTest(
        () -> "Creating a command",
        () -> logic.encodeCall(release.spec.requireCommands().apply(time.random)));
  }

  /**
   * Runs a command handler, and checks that it has not mutated the state. The test's rules and
   * queries run later, when the runtime computes the reply from the new state.
   */
  Decision<S> decide(int nodeId, S state, Payload command, Context context) {
    String originalDump = originalDumpOf(state);
    Object request = decodeRequest(command);
    Supplier<String> handlerName = () -> "The handler of " + ObjectDump.of(request);
    Decision<S> decision = runOrFailTest(handlerName, () -> logic.decide(state, command, context));
    time.trace(
        () ->
            "%s '%s' on node %s runs %s, with the events %s"
                .formatted(
                    logic.name(),
                    context.machineId(),
                    nodeId,
                    ObjectDump.of(request),
                    decision.events().stream().map(this::describeEvent).toList()));
    requireUnchanged(handlerName, state, originalDump);
    decision.timers().stream().filter(it -> it.command() != null).forEach(startedTimers::add);
    return new Decision<>(
        decision.events(),
        decision.timers(),
        after -> {
          Payload reply = runOrFailTest(handlerName, () -> decision.reply().apply(after));
          requireUnchanged(handlerName, after, originalDumpOf(after));
          checkRules(state, request, reply, after);
          if (sampleRecorder != null) {
            sampleRecorder.addCommand(state, command, decision, reply, after);
          }
          runQueries(after);
          return reply;
        });
  }

  private Object decodeRequest(Payload request) {
    return runOrFailTest(() -> "Reading " + request.type(), () -> logic.decodeCall(request));
  }

  /**
   * Runs the test's queries on a state, and checks that they leave it unchanged and meet the test's
   * rules.
   */
  void runQueries(S state) {
    String originalDump = originalDumpOf(state);
    for (Object query :
        runOrFailTest(() -> "Creating a query", () -> release.generateQueries(time.random))) {
      Supplier<String> handlerName = () -> "The handler of " + ObjectDump.of(query);
      Payload encodedQuery = runOrFailTest(handlerName, () -> logic.encodeCall(query));
      Payload reply = runOrFailTest(handlerName, () -> logic.query(state, encodedQuery));
      requireUnchanged(handlerName, state, originalDump);
      checkRules(state, query, reply, state);
      if (newerChecks != null) {
        newerChecks.decodeRequest(encodedQuery);
      }
    }
  }

  /** Checks the test's rules that apply to a command or query. */
  private void checkRules(S before, Object request, Payload encodedReply, S after) {
    Object reply =
        runOrFailTest(
                () -> "Reading the reply to " + ObjectDump.of(request),
                () -> Optional.ofNullable(logic.decodeReply(request, encodedReply)))
            .orElse(null);
    MachineSpec.Step<S> step = new MachineSpec.Step<>(before, request, reply, after);
    for (MachineSpec.Rule<S> rule : release.spec.rules()) {
      if (rule.requestClass().isInstance(request)) {
        release.unusedRules.remove(rule);
        if (!runOrFailTest(rule::name, () -> rule.condition().test(step))) {
          time.recordFailure(
              "%s is false after %s.%nBefore: %s%nAfter:  %s%nReply:  %s"
                  .formatted(
                      rule.name(),
                      ObjectDump.of(request),
                      originalDumpOf(before),
                      originalDumpOf(after),
                      ObjectDump.of(reply)));
        }
      }
    }
  }

  /**
   * Runs an event handler, and returns the new state. The test fails if the handler mutates the old
   * state, or has computed a different result from the same input before.
   */
  S apply(S state, Payload event) {
    String originalDump = originalDumpOf(state);
    Supplier<String> handlerName = () -> "The handler of " + describeEvent(event);
    S after = runOrFailTest(handlerName, () -> logic.apply(state, event));
    requireUnchanged(handlerName, state, originalDump);
    String firstResult = release.recordResultIfAbsent(originalDump, event, originalDumpOf(after));
    if (!firstResult.equals(originalDumpOf(after))) {
      time.recordFailure(
          "%s is not deterministic. Read clocks, time zones and random numbers in the command handler, and put them into the event.%nState:  %s%nFirst:  %s%nSecond: %s"
              .formatted(handlerName.get(), originalDump, firstResult, originalDumpOf(after)));
    }
    if (sampledEvents.size() < MAX_SAMPLES_TO_REPEAT) {
      sampledEvents.put(event, state);
    }
    if (newerChecks != null) {
      newerChecks.requireSameResult(snapshotOf(state), event, snapshotOf(after));
    }
    return after;
  }

  /**
   * Returns whether a state belongs in the named list (a secondary index), and fails the test if
   * the same state gave another result before. Nodes evaluate conditions only after events, so any
   * other input would leave the list stale.
   */
  boolean isListed(String listName, S state) {
    String name = "The condition of the list '" + listName + "'";
    String originalDump = originalDumpOf(state);
    boolean isListed = runOrFailTest(() -> name, () -> conditionOf(listName).test(state));
    String result = String.valueOf(isListed);
    if (!result.equals(
        release.recordResultIfAbsent(
            originalDump, new Payload(name, Payload.NONE.bytes()), result))) {
      time.recordFailure(
          "%s is not deterministic. It may use only the state; let a timer change that.%nState: %s"
              .formatted(name, originalDump));
    }
    if (sampledListStates.size() < MAX_SAMPLES_TO_REPEAT) {
      sampledListStates.putIfAbsent(originalDump, state);
    }
    return isListed;
  }

  /**
   * Returns the condition that a state must meet to be in the named list, or throws if the type has
   * no such list.
   */
  Predicate<? super S> conditionOf(String listName) {
    Predicate<? super S> condition = logic.lists().get(listName);
    if (condition == null) {
      throw new IllegalArgumentException(
          "type '%s' has no list '%s'; it has %s"
              .formatted(logic.name(), listName, logic.lists().keySet()));
    }
    return condition;
  }

  /**
   * Applies an event to the state with this ID, and removes the entry if the result is the empty
   * state.
   */
  void replayEvent(Map<String, S> states, String id, Payload event) {
    S after = apply(states.getOrDefault(id, logic.empty()), event);
    states.compute(
        id,
        (key, old) -> originalDumpOf(after).equals(originalDumpOf(logic.empty())) ? null : after);
  }

  private Payload snapshotOf(S state) {
    return runOrFailTest(() -> "A snapshot", () -> logic.snapshot(state));
  }

  /**
   * Checks that this release computes the same state from an event as the older release did.
   * Otherwise, the state after an upgrade would depend on when the last snapshot was taken.
   */
  private void requireSameResult(Payload before, Payload event, Payload after) {
    Supplier<String> description = () -> "Reading a state of the older release";
    S computed = apply(runOrFailTest(description, () -> logic.restore(before)), event);
    if (!runOrFailTest(description, () -> logic.matchesSnapshot(computed, after))) {
      time.recordFailure(
          "The releases disagree on %s. Use a new event for a new effect.%nOlder: %s%nNewer: %s"
              .formatted(
                  describeEvent(event),
                  ObjectDump.of(logic.restore(after)),
                  originalDumpOf(computed)));
    }
  }

  /**
   * Repeats the sampled events and list conditions on two different dates, to detect code that
   * reads the current date.
   */
  void repeatOnOtherDates() {
    Map<Payload, S> events = new LinkedHashMap<>(sampledEvents);
    ThreadLocalTimeZone.runOnTwoDates(() -> events.forEach((event, state) -> apply(state, event)));
    for (String listName : new TreeSet<>(logic.lists().keySet())) {
      ThreadLocalTimeZone.runOnTwoDates(
          () -> sampledListStates.values().forEach(it -> isListed(listName, it)));
    }
  }

  /**
   * Repeats the sampled events with other iteration orders of {@code Set.of} and {@code Map.of}.
   * The order differs between real nodes, but not between simulated nodes, which share a JVM.
   */
  void repeatInOtherIterationOrders() {
    sampledEvents.forEach(
        (event, state) -> {
          Supplier<String> handlerName = () -> "The handler of " + describeEvent(event);
          S usualResult = runOrFailTest(handlerName, () -> logic.apply(state, event));
          int expectedFingerprint = StateFingerprint.of(usualResult, 0, logic.converters());
          for (S otherResult :
              runOrFailTest(
                  handlerName,
                  () -> IterationOrderVariation.runInEachOrder(() -> logic.apply(state, event)))) {
            // Compare fingerprints, as real replicas do, so that the mere order of a set in the
            // state is not reported.
            if (expectedFingerprint != StateFingerprint.of(otherResult, 0, logic.converters())) {
              time.recordFailure(
                  "%s is not deterministic. Does it use the order of Set.of, Map.of or their copyOf? That differs between JVMs, so sort first.%nState:  %s%nFirst:  %s%nSecond: %s"
                      .formatted(
                          handlerName.get(),
                          originalDumpOf(state),
                          ObjectDump.of(usualResult),
                          ObjectDump.of(otherResult)));
            }
          }
        });
  }

  private String describeEvent(Payload event) {
    try {
      return ObjectDump.of(logic.decodeEvent(event));
    } catch (IllegalArgumentException unreadable) {
      return event.type();
    }
  }

  /** Returns a dump of the state as it was when this object was first seen. */
  private String originalDumpOf(S state) {
    return originalDumps.computeIfAbsent(state, this::dump);
  }

  String dump(@Nullable Object state) {
    return ObjectDump.of(state, logic.converters());
  }

  private void requireUnchanged(Supplier<String> handlerName, S state, String originalDump) {
    String currentDump = dump(state);
    if (!currentDump.equals(originalDump)) {
      time.recordFailure(
          "%s has changed its state. States must be immutable.%nBefore: %s%nAfter:  %s"
              .formatted(handlerName.get(), originalDump, currentDump));
    }
  }

  /**
   * Runs application code and returns its result. If the code throws, this method also records a
   * test failure, because the runtime would catch the exception.
   *
   * @param description names the code in the failure message
   */
  <T> T runOrFailTest(Supplier<String> description, Supplier<T> code) {
    try {
      return code.get();
    } catch (RuntimeException | AssertionError e) {
      // During an upgrade, the older release may meet data that it cannot read. The runtime handles
      // that, so it is no test failure.
      if (newerChecks != null && e instanceof UnreadablePayloadException) {
        throw e;
      }
      time.recordFailure(description.get() + " has failed: " + e, e);
      throw new IllegalStateException(e);
    }
  }
}
