package io.tidemark.internal.dispatch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.javadsl.Behaviors;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Actors on the dispatcher that {@code reference.conf} describes. */
class TidemarkDispatcherTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private static ActorTestKit kit;

  /**
   * @param threads on which it has been so far
   */
  private record Message(int sender, int number, List<Thread> threads) {
    Message here() {
      List<Thread> more = new ArrayList<>(threads);
      more.add(Thread.currentThread());
      return new Message(sender, number, more);
    }
  }

  @BeforeAll
  static void start() {
    kit = ActorTestKit.create();
  }

  @AfterAll
  static void stop() {
    kit.shutdownTestKit();
  }

  private static ActorRef<Message> passingTo(ActorRef<Message> next) {
    Behavior<Message> behavior =
        Behaviors.receiveMessage(
            message -> {
              next.tell(message.here());
              return Behaviors.same();
            });
    return kit.spawn(behavior, DispatcherSelector.fromConfig("tidemark.dispatcher"));
  }

  @Test
  void a_message_stays_on_its_thread_through_several_actors() {
    TestProbe<Message> end = kit.createTestProbe();
    ActorRef<Message> first = passingTo(passingTo(passingTo(end.getRef())));

    // Retry, because on a busy host the trampoline's time limit can move the message to the pool.
    end.awaitAssert(
        TIMEOUT,
        () -> {
          Trampoline.run(() -> first.tell(new Message(0, 0, List.of())));
          assertEquals(
              Collections.nCopies(3, Thread.currentThread()), end.receiveMessage().threads());
          return null;
        });
  }

  @Test
  void messages_stay_in_order_when_they_overflow_to_other_threads() {
    TestProbe<Message> end = kit.createTestProbe();
    int senders = 50;
    int messages = 200;
    List<ActorRef<Message>> ways =
        Stream.generate(() -> passingTo(passingTo(end.getRef()))).limit(senders).toList();
    Trampoline.run(
        () -> {
          for (int i = 0; i < senders * messages; i++) {
            int sender = i % senders;
            ways.get(sender).tell(new Message(sender, i / senders, List.of()));
          }
        });

    int[] next = new int[senders];
    for (Message message : end.receiveSeveralMessages(senders * messages, TIMEOUT)) {
      assertEquals(next[message.sender()]++, message.number());
    }
  }
}
