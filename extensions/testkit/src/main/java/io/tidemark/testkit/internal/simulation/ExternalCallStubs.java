package io.tidemark.testkit.internal.simulation;

import io.tidemark.machines.ExternalCalls;
import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.core.call.ExternalCallProgress;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineLogic.ExternalCallAction;
import io.tidemark.machines.internal.core.model.Payload;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the external calls of simulated state machines, such as a payment request, against the stub
 * functions that a test has passed to {@code withExternalCalls}.
 *
 * <p>In production, an external call can run more than once. When faults are enabled, this class
 * therefore delays and duplicates attempts and loses results at random, to expose code that is not
 * idempotent.
 */
final class ExternalCallStubs {
  private static final int MAX_DELAY_MS = 2_000;

  private final VirtualTime time;
  private final Supplier<ExternalCalls> testStubs;
  private final Map<ReleaseUnderTest<?>, MachineTypeLogic<?>> logicByRelease = new HashMap<>();

  /**
   * Hands the stubs' results to the test's thread. Any thread may complete a stub's stage, but the
   * simulation is not thread-safe.
   */
  private final Queue<Runnable> completedResults = new ConcurrentLinkedQueue<>();

  /**
   * The stubs for which {@link #logicByRelease} was filled, or null before the first external call.
   */
  private @Nullable ExternalCalls currentStubs;

  private boolean hasFaults;

  /** The number of attempts and results whose simulated delivery is still pending. */
  private int deliveriesInFlight;

  ExternalCallStubs(VirtualTime time, Supplier<ExternalCalls> testStubs) {
    this.time = time;
    this.testStubs = testStubs;
    this.hasFaults = !time.isFaultFree;
  }

  boolean hasFaults() {
    return hasFaults;
  }

  /**
   * Stops delaying and duplicating attempts and losing results, so that pending calls can finish.
   */
  void stopFaults() {
    hasFaults = false;
  }

  /**
   * Returns the release's handlers with the current stubs, which the test may replace at any time.
   */
  MachineTypeLogic<?> logicOf(ReleaseUnderTest<?> release) {
    ExternalCalls stubs = testStubs.get();
    if (!stubs.equals(currentStubs)) {
      currentStubs = stubs;
      logicByRelease.clear();
    }
    return logicByRelease.computeIfAbsent(release, it -> it.logicWith(stubs));
  }

  MachineLogic.CallClass callClassOf(ReleaseUnderTest<?> release, Payload request) {
    return logicOf(release).callClassOf(request);
  }

  /** Schedules one attempt of an external call, and returns the action that cancels it. */
  Runnable attempt(
      ReleaseUnderTest<?> release,
      ExternalCallAction call,
      ExternalCallProgress progress,
      BiConsumer<@Nullable Payload, @Nullable Throwable> outcome) {
    MachineTypeLogic<?> logic = logicOf(release);
    BiConsumer<@Nullable Payload, @Nullable Throwable> discardOutcome = (reply, failure) -> {};
    boolean isResultLost = shouldInjectFault(10);
    List<Runnable> cancellations = new ArrayList<>();
    transmit(
        () ->
            cancellations.add(
                invokeStub(logic, call, progress, isResultLost ? discardOutcome : outcome)));
    if (isResultLost) {
      transmit(() -> outcome.accept(null, new IOException("the simulation has lost the result")));
    }
    if (shouldInjectFault(10)) {
      // Duplicate the attempt, as a deposed leader might. The duplicate can arrive after the call
      // has completed (E10).
      scheduleDelivery(MAX_DELAY_MS, () -> invokeStub(logic, call, progress, discardOutcome));
    }
    return () -> cancellations.forEach(Runnable::run);
  }

  /** Invokes the stub for an external call, and returns the action that cancels the attempt. */
  private Runnable invokeStub(
      MachineTypeLogic<?> logic,
      ExternalCallAction call,
      ExternalCallProgress progress,
      BiConsumer<@Nullable Payload, @Nullable Throwable> outcome) {
    time.trace(
        () -> "the stub gets " + ObjectDump.of(logic.decodeExternalCall(call.requireRequest())));
    Runnable cancellation = () -> {};
    try {
      cancellation =
          logic.attemptExternalCall(
              call,
              progress,
              (reply, failure) ->
                  completedResults.add(() -> completeAttempt(outcome, reply, failure)));
    } catch (Throwable e) {
      completeAttempt(outcome, null, e);
    }
    drainResults();
    return cancellation;
  }

  /**
   * Schedules the delivery of a stub's reply or failure. A failed assertion in the stub also fails
   * the test, because the runtime would merely retry the call.
   */
  private void completeAttempt(
      BiConsumer<@Nullable Payload, @Nullable Throwable> outcome,
      @Nullable Payload reply,
      @Nullable Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (cause instanceof AssertionError) {
      time.recordFailure("A stub has failed: " + cause, cause);
    }
    transmit(() -> outcome.accept(reply, failure));
  }

  /** Schedules the delivery of all results that the stubs have produced since the last call. */
  void drainResults() {
    while (!completedResults.isEmpty()) {
      completedResults.remove().run();
    }
  }

  boolean isIdle() {
    return deliveriesInFlight == 0;
  }

  private void transmit(Runnable message) {
    scheduleDelivery(shouldInjectFault(15) ? MAX_DELAY_MS : 10, message);
  }

  private void scheduleDelivery(int maxDelayMs, Runnable message) {
    deliveriesInFlight++;
    time.scheduleWithin(
        maxDelayMs,
        () -> {
          deliveriesInFlight--;
          message.run();
        });
  }

  /** Returns true with the given probability while faults are enabled, and otherwise false. */
  private boolean shouldInjectFault(int percent) {
    return hasFaults && time.random.nextInt(100) < percent;
  }
}
