package io.tidemark.testkit.internal.simulation;

import io.tidemark.machine.ExternalCalls;
import io.tidemark.machine.internal.MachineTypeLogic;
import io.tidemark.machine.internal.core.call.ExternalCallProgress;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MachineLogic.ExternalCallAction;
import io.tidemark.machine.internal.core.model.Payload;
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

/** The way to a test's functions for calls. With faults, it delays, repeats and fails attempts. */
final class ExternalCallStubs {
  private static final int MAX_DELAY_MS = 2_000;

  boolean hasFaults;

  private final VirtualTime time;
  private final Supplier<ExternalCalls> ofTest;
  private final Map<ReleaseUnderTest<?>, MachineTypeLogic<?>> logics = new HashMap<>();

  /** Any thread may complete a stage, but only the test's may touch the machines. */
  private final Queue<Runnable> completed = new ConcurrentLinkedQueue<>();

  private ExternalCalls current;
  private int underWay;

  ExternalCallStubs(VirtualTime time, Supplier<ExternalCalls> ofTest) {
    this.time = time;
    this.ofTest = ofTest;
    this.hasFaults = !time.isCalm;
  }

  MachineTypeLogic<?> logicOf(ReleaseUnderTest<?> release) {
    if (!ofTest.get().equals(current)) {
      current = ofTest.get();
      logics.clear();
    }
    return logics.computeIfAbsent(release, it -> it.logicWith(current));
  }

  MachineLogic.CallClass callClassOf(ReleaseUnderTest<?> release, Payload request) {
    return logicOf(release).callClassOf(request);
  }

  /** Returns the action that cancels the stub's stage. */
  Runnable attempt(
      ReleaseUnderTest<?> release,
      ExternalCallAction call,
      ExternalCallProgress progress,
      BiConsumer<Payload, Throwable> outcome) {
    MachineTypeLogic<?> logic = logicOf(release);
    BiConsumer<Payload, Throwable> lost = (reply, failure) -> {};
    boolean isLost = happens(10);
    List<Runnable> cancellations = new ArrayList<>();
    transmit(() -> cancellations.add(run(logic, call, progress, isLost ? lost : outcome)));
    if (isLost) {
      transmit(() -> outcome.accept(null, new IOException("the simulation has lost the result")));
    }
    if (happens(10)) {
      // As from a replaced leader, so it may arrive after the call's end (E10).
      delay(MAX_DELAY_MS, () -> run(logic, call, progress, lost));
    }
    return () -> cancellations.forEach(Runnable::run);
  }

  private Runnable run(
      MachineTypeLogic<?> logic,
      ExternalCallAction call,
      ExternalCallProgress progress,
      BiConsumer<Payload, Throwable> outcome) {
    time.step(() -> "the stub gets " + ObjectDump.of(logic.decodeRequest(call.request())));
    Runnable cancellation = () -> {};
    try {
      cancellation =
          logic.attempt(
              call,
              progress,
              (reply, failure) -> completed.add(() -> end(outcome, reply, failure)));
    } catch (Throwable e) {
      end(outcome, null, e);
    }
    collect();
    return cancellation;
  }

  private void end(BiConsumer<Payload, Throwable> outcome, Payload reply, Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (cause instanceof AssertionError) {
      time.fail("A stub has failed: " + cause, cause);
    }
    transmit(() -> outcome.accept(reply, failure));
  }

  /** Sends the results of the stages that have completed. */
  void collect() {
    while (!completed.isEmpty()) {
      completed.remove().run();
    }
  }

  boolean isIdle() {
    return underWay == 0;
  }

  private void transmit(Runnable message) {
    delay(happens(15) ? MAX_DELAY_MS : 10, message);
  }

  private void delay(int maxMs, Runnable message) {
    underWay++;
    time.within(
        maxMs,
        () -> {
          underWay--;
          message.run();
        });
  }

  private boolean happens(int percent) {
    return hasFaults && time.random.nextInt(100) < percent;
  }
}
