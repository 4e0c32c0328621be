package io.tidemark.client.internal.producer;

import static io.tidemark.interleavings.Races.race;
import static io.tidemark.interleavings.Races.require;

import io.tidemark.client.internal.core.producer.BufferShares;
import io.tidemark.client.internal.core.producer.BufferShares.Destination;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The scenarios for {@link ProducerMemoryLimiter} that {@code InterleavingsTest} explores. */
public final class ProducerMemoryLimiterRaces {
  private static final int RECORD = 5;
  private static final int LIMIT = 2 * RECORD;

  private final ProducerMemoryLimiter memory =
      new ProducerMemoryLimiter(LIMIT, /* hasShares= */ false);
  private final Destination destination = new Destination("orders", 0, 1);
  private CompletableFuture<Void> emptied;
  private CompletableFuture<Boolean> waiter;

  public static List<Runnable> scenarios() {
    return List.of(
        () ->
            new ProducerMemoryLimiterRaces()
                .a_waiting_sender_gets_a_result_when_a_release_races_with_close(),
        () -> new ProducerMemoryLimiterRaces().a_new_sender_does_not_miss_a_concurrent_release(),
        () ->
            new ProducerMemoryLimiterRaces()
                .close_waits_for_an_earlier_record_while_it_rejects_a_concurrent_one(),
        () ->
            new ProducerMemoryLimiterRaces()
                .close_waits_for_a_concurrent_record_unless_it_rejects_it());
  }

  private void a_waiting_sender_gets_a_result_when_a_release_races_with_close() {
    memory.tryReserveCommon(LIMIT);
    reserve();

    race(() -> memory.release(LIMIT), this::close);

    require(waiter.isDone(), "the sender has a result");
    require(waiter.join() != emptied.isDone(), "close waits exactly if the sender got memory");
  }

  private void a_new_sender_does_not_miss_a_concurrent_release() {
    memory.tryReserveCommon(LIMIT);

    race(this::reserve, () -> memory.release(LIMIT));

    require(waiter.getNow(false), "the sender gets the released memory");
  }

  private void close_waits_for_an_earlier_record_while_it_rejects_a_concurrent_one() {
    memory.tryReserveCommon(RECORD);

    race(() -> memory.tryReserveCommon(RECORD), this::close);

    require(!emptied.isDone(), "close waits for the earlier record");
  }

  private void close_waits_for_a_concurrent_record_unless_it_rejects_it() {
    race(this::reserve, this::close);

    require(waiter.isDone(), "the sender has a result");
    require(waiter.join() != emptied.isDone(), "close waits exactly if the sender got memory");
  }

  private void reserve() {
    waiter =
        memory
            .reserve(RECORD, () -> destination)
            .thenApply(account -> account != BufferShares.NO_ROOM)
            .toCompletableFuture();
  }

  private void close() {
    emptied = memory.close().toCompletableFuture();
  }
}
