package io.tidemark.internal.dispatch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PreciseTimerTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final long LATER = TimeUnit.MILLISECONDS.toNanos(300);

  private final ActorTestKit kit = ActorTestKit.create();

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void a_rescheduled_timer_sends_its_message_once() {
    for (boolean inTime = false; !inTime; ) {
      TestProbe<String> actor = kit.createTestProbe();
      PreciseTimer<String> timer = new PreciseTimer<>(actor.getRef(), "due");
      long start = System.nanoTime();
      timer.scheduleIn(LATER);
      timer.scheduleIn(0);
      // On a busy host, the timer may fire before it is rescheduled. The attempt is then repeated.
      inTime = System.nanoTime() - start < LATER;
      new PreciseTimer<>(actor.getRef(), "end").scheduleIn(LATER);

      assertEquals("due", actor.receiveMessage(TIMEOUT));
      String next = actor.receiveMessage(TIMEOUT);
      if (inTime) {
        assertEquals("end", next);
      }
    }
  }

  @Test
  void a_cancelled_timer_sends_nothing() {
    TestProbe<String> actor;
    long start;
    // On a busy host, the timer may fire before it is cancelled. The attempt is then repeated.
    do {
      actor = kit.createTestProbe();
      PreciseTimer<String> timer = new PreciseTimer<>(actor.getRef(), "cancelled");
      start = System.nanoTime();
      timer.scheduleIn(LATER);
      timer.cancel();
    } while (System.nanoTime() - start >= LATER);

    new PreciseTimer<>(actor.getRef(), "end").scheduleIn(LATER);

    assertEquals("end", actor.receiveMessage(TIMEOUT));
  }

  @Test
  void a_timer_can_be_rescheduled_after_it_was_cancelled_or_has_fired() {
    TestProbe<String> actor = kit.createTestProbe();
    PreciseTimer<String> timer = new PreciseTimer<>(actor.getRef(), "due");
    timer.scheduleIn(TimeUnit.HOURS.toNanos(1));
    timer.cancel();
    timer.scheduleIn(1);

    assertEquals("due", actor.receiveMessage(TIMEOUT));
    timer.scheduleIn(1);
    assertEquals("due", actor.receiveMessage(TIMEOUT));
  }
}
