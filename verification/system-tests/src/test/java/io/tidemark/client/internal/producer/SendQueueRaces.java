package io.tidemark.client.internal.producer;

import static io.tidemark.interleavings.Races.race;
import static io.tidemark.interleavings.Races.require;

import io.tidemark.client.internal.core.producer.SendQueueItem;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** The scenarios for {@link SendQueue} that {@code InterleavingsTest} explores. */
public final class SendQueueRaces {
  private final SendQueue queue = new SendQueue();
  private final AtomicInteger handled = new AtomicInteger();
  private boolean isWakeUpPending;

  public static List<Runnable> scenarios() {
    return List.of(
        () -> new SendQueueRaces().an_item_added_while_the_actor_drains_the_queue_is_handled_once(),
        () -> new SendQueueRaces().each_item_is_rejected_once_when_the_actor_stops());
  }

  private void an_item_added_while_the_actor_drains_the_queue_is_handled_once() {
    add();

    race(() -> isWakeUpPending = add(), () -> queue.drain(this::handle));
    if (isWakeUpPending) {
      queue.drain(this::handle);
    }

    require(handled.get() == 2, "the actor takes each item once");
  }

  private void each_item_is_rejected_once_when_the_actor_stops() {
    race(
        this::add,
        () -> {
          add();
          queue.close(this::handle);
        });

    require(handled.get() == 2, "each item is rejected once");
  }

  private boolean add() {
    return queue.add(new SendQueueItem() {});
  }

  private void handle(SendQueueItem item) {
    handled.incrementAndGet();
  }
}
