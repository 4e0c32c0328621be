package io.tidemark.testkit.simulation;

import io.tidemark.machine.Calls;
import io.tidemark.machine.core.MachineLogic;
import io.tidemark.machine.core.MachineLogic.OutsideCall;
import io.tidemark.machine.core.Payload;
import io.tidemark.machine.internal.TypeLogic;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** The way to a test's functions for calls. With faults, it delays, repeats and fails attempts. */
final class CallStubs {
  private static final int MAX_DELAY_MS = 2_000;

  boolean hasFaults;

  private final VirtualTime time;
  private final Supplier<Calls> ofTest;
  private final Map<Release<?>, TypeLogic<?>> logics = new HashMap<>();

  /** Any thread may complete a stage, but only the test's may touch the machines. */
  private final Queue<Runnable> completed = new ConcurrentLinkedQueue<>();

  private Calls current;
  private int underWay;

  CallStubs(VirtualTime time, Supplier<Calls> ofTest) {
    this.time = time;
    this.ofTest = ofTest;
    this.hasFaults = !time.isCalm;
  }

  private TypeLogic<?> logicOf(Release<?> release) {
    if (!ofTest.get().equals(current)) {
      current = ofTest.get();
      logics.clear();
    }
    return logics.computeIfAbsent(release, it -> it.logicWith(current));
  }

  MachineLogic.CallLimit limitOf(Release<?> release, Payload request) {
    return logicOf(release).limitOf(request);
  }

  void attempt(Release<?> release, OutsideCall call, BiConsumer<Payload, Throwable> outcome) {
    TypeLogic<?> logic = logicOf(release);
    BiConsumer<Payload, Throwable> lost = (reply, failure) -> {};
    boolean isLost = happens(10);
    transmit(() -> run(logic, call, isLost ? lost : outcome));
    if (isLost) {
      transmit(() -> outcome.accept(null, new IOException("the simulation has lost the result")));
    }
    if (happens(10)) {
      // As from a replaced leader, so it may arrive after the call's end (E10).
      delay(MAX_DELAY_MS, () -> run(logic, call, lost));
    }
  }

  private void run(TypeLogic<?> logic, OutsideCall call, BiConsumer<Payload, Throwable> outcome) {
    time.step(() -> "the stub gets " + Contents.of(logic.decodeRequest(call.request())));
    try {
      logic.attempt(call, (reply, failure) -> completed.add(() -> end(outcome, reply, failure)));
    } catch (Throwable e) {
      end(outcome, null, e);
    }
    collect();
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
