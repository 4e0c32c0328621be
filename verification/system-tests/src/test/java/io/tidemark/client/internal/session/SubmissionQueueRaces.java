package io.tidemark.client.internal.session;

import static io.tidemark.interleavings.Races.race;
import static io.tidemark.interleavings.Races.require;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** The scenarios for {@link SubmissionQueue} that {@code InterleavingsTest} explores. */
public final class SubmissionQueueRaces {
  private final AtomicInteger handled = new AtomicInteger();
  private final SubmissionQueue<String> queue = new SubmissionQueue<>(this::handle);
  private volatile boolean isWakeUpPending;

  public static List<Runnable> scenarios() {
    return List.of(
        () ->
            new SubmissionQueueRaces()
                .an_operation_added_while_the_actor_drains_the_queue_wakes_the_actor_again(),
        () -> new SubmissionQueueRaces().a_deferrable_operation_is_drained_or_wakes_the_actor(),
        () -> new SubmissionQueueRaces().an_operation_that_races_with_close_is_rejected_once());
  }

  private void an_operation_added_while_the_actor_drains_the_queue_wakes_the_actor_again() {
    queue.add("first", /* isDeferrable= */ false);

    race(
        () -> wakeIf(queue.add("second", /* isDeferrable= */ false)),
        () -> wakeIf(queue.drain(1, this::handle)));

    require(isWakeUpPending, "the actor is woken for the second operation");
  }

  private void a_deferrable_operation_is_drained_or_wakes_the_actor() {
    queue.deferUntilNextDrain();

    race(
        () -> wakeIf(queue.add("first", /* isDeferrable= */ true)),
        () -> wakeIf(queue.drain(1, this::handle)));

    require(handled.get() == 1 || isWakeUpPending, "the operation does not stay in the queue");
  }

  private void an_operation_that_races_with_close_is_rejected_once() {
    race(() -> queue.add("first", /* isDeferrable= */ false), queue::close);

    require(handled.get() == 1, "the operation is rejected once");
  }

  private void wakeIf(boolean isNeeded) {
    if (isNeeded) {
      isWakeUpPending = true;
    }
  }

  private void handle(String operation) {
    handled.incrementAndGet();
  }
}
