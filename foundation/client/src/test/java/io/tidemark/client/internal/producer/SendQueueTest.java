package io.tidemark.client.internal.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.ProducerRecord;
import io.tidemark.client.internal.core.producer.OutgoingRecord;
import io.tidemark.client.internal.core.producer.ProducerFixture;
import io.tidemark.client.internal.core.producer.SendQueueItem;
import io.tidemark.client.internal.producer.SendQueue.Flush;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SendQueueTest {
  private static final int MANY = 2_500;

  private final SendQueue queue = new SendQueue();
  private final List<SendQueueItem> taken = new ArrayList<>();

  private static OutgoingRecord send(int sender, long number) {
    return ProducerFixture.outgoing(new ProducerRecord<>("t", sender, null, null), number);
  }

  private static long numberOf(SendQueueItem item) {
    return ((ProducerFixture.NumberedCallback) ((OutgoingRecord) item).callback).number();
  }

  @Test
  void the_actor_is_notified_only_once_until_it_drains_the_queue() {
    assertTrue(queue.add(send(0, 1)));
    assertFalse(queue.add(send(0, 2)));

    assertFalse(queue.drain(taken::add));

    assertEquals(2, taken.size());
    assertTrue(queue.add(send(0, 3)));
  }

  @Test
  void the_actor_is_notified_again_when_entries_remain() {
    for (int i = 0; i < MANY; i++) {
      queue.add(send(0, i));
    }
    int turns = 1;
    while (queue.drain(taken::add)) {
      turns++;
    }

    assertThat(turns).isGreaterThan(1);
    assertEquals(MANY, taken.size());
  }

  @Test
  void remaining_entries_are_taken_before_newer_ones() {
    for (int i = 0; i < MANY; i++) {
      queue.add(send(0, i));
    }
    assertTrue(queue.drain(taken::add));
    assertTrue(queue.add(send(0, MANY)));
    assertFalse(queue.add(send(0, MANY + 1)));

    while (taken.size() < MANY + 2) {
      queue.drain(taken::add);
    }

    assertEquals(
        LongStream.range(0, MANY + 2).boxed().toList(),
        taken.stream().map(SendQueueTest::numberOf).toList());
  }

  @Test
  void entries_remaining_when_the_actor_stops_are_rejected_too() {
    for (int i = 0; i < MANY; i++) {
      queue.add(send(0, i));
    }
    queue.drain(taken::add);
    queue.add(send(0, MANY));
    List<SendQueueItem> rejected = new ArrayList<>();

    queue.close(rejected::add);

    taken.addAll(rejected);
    assertEquals(
        LongStream.rangeClosed(0, MANY).boxed().toList(),
        taken.stream().map(SendQueueTest::numberOf).toList());
  }

  @Test
  void a_flush_is_returned_if_the_actor_stops_before_taking_it() {
    Flush before = new Flush(new CompletableFuture<>());
    Flush after = new Flush(new CompletableFuture<>());
    queue.add(before);

    queue.close(taken::add);
    queue.add(after);

    assertEquals(List.of(before, after), taken);
  }

  @Test
  void a_flush_is_taken_after_all_earlier_sends() {
    SendQueueItem first = send(0, 1);
    Flush flush = new Flush(new CompletableFuture<>());
    SendQueueItem second = send(0, 2);
    List.of(first, flush, second).forEach(queue::add);

    queue.drain(taken::add);

    assertEquals(List.of(first, flush, second), taken);
  }

  @Test
  void sends_after_the_actor_stopped_are_rejected() {
    queue.add(send(0, 1));

    queue.close(taken::add);

    assertEquals(1, taken.size());
    assertFalse(queue.add(send(0, 2)));
    assertEquals(2, taken.size());
  }

  @Test
  void sends_from_many_threads_are_taken_once_and_in_order_per_thread() throws Exception {
    int senders = 4;
    Semaphore reported = new Semaphore(0);
    List<Thread> threads = new ArrayList<>();
    for (int sender = 0; sender < senders; sender++) {
      int id = sender;
      Thread thread =
          new Thread(
              () -> {
                for (int i = 0; i < 20 * MANY; i++) {
                  if (queue.add(send(id, i))) {
                    reported.release();
                  }
                }
              });
      threads.add(thread);
      thread.start();
    }

    assertTimeoutPreemptively(
        Duration.ofSeconds(60),
        () -> {
          while (taken.size() < senders * 20 * MANY) {
            reported.acquire();
            if (queue.drain(taken::add)) {
              reported.release();
            }
          }
        });

    Map<Integer, Long> next = new HashMap<>();
    for (SendQueueItem item : taken) {
      int sender = ((OutgoingRecord) item).partition;
      assertEquals(next.getOrDefault(sender, 0L), numberOf(item));
      next.merge(sender, 1L, Long::sum);
    }
    for (Thread thread : threads) {
      thread.join();
    }
  }
}
