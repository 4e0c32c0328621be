package io.tidemark.internal.supervision;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.LoggingTestKit;
import akka.actor.testkit.typed.javadsl.ManualTime;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class FatalFailureMonitorTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString("akka.coordinated-shutdown.run-by-actor-system-terminate = off")
              .withFallback(ManualTime.config()));
  private final FatalFailureMonitor supervisor = FatalFailureMonitor.get(kit.system());
  private final AtomicInteger starts = new AtomicInteger();

  private final Behavior<Runnable> worker =
      Behaviors.setup(
          context -> {
            starts.incrementAndGet();
            return Behaviors.receiveMessage(
                task -> {
                  task.run();
                  return Behaviors.same();
                });
          });

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void
      an_exception_in_an_actor_with_the_fail_node_policy_fails_the_node_and_is_named_as_the_reason() {
    spawn(ActorFailurePolicy.FAIL_NODE, worker).tell(FatalFailureMonitorTest::bug);

    assertEquals(
        "Tidemark's actor /system/part has failed: java.lang.AssertionError: bug", reason());
  }

  @Test
  void an_exception_during_actor_setup_fails_the_node() {
    spawn(ActorFailurePolicy.FAIL_NODE, Behaviors.setup(context -> bug()));

    assertThat(reason()).endsWith("bug");
  }

  @Test
  void the_exception_of_a_restarted_actor_is_logged_with_line_breaks_escaped() {
    ActorRef<Runnable> actor = spawn(ActorFailurePolicy.RESTART, worker);

    LoggingTestKit.error("a\\u000ab")
        .expect(
            kit.system(),
            () -> {
              actor.tell(
                  () -> {
                    throw new IllegalStateException("a\nb");
                  });
              return null;
            });
  }

  @Test
  void an_exception_in_a_monitored_thread_fails_the_node() {
    supervisor.startThread("writer", FatalFailureMonitorTest::bug);

    assertEquals("Tidemark's thread writer has failed: java.lang.AssertionError: bug", reason());
  }

  @Test
  void an_actor_that_exceeds_the_restart_limit_fails_the_node() {
    ActorRef<Runnable> actor = spawn(ActorFailurePolicy.RESTART, worker);
    failTimes(actor, ActorFailurePolicy.MAX_RESTARTS, 12);
    assertFalse(supervisor.hasFailed());

    actor.tell(FatalFailureMonitorTest::bug);

    assertThat(reason()).endsWith("bug");
  }

  @Test
  @Tag("long")
  void infrequent_actor_failures_do_not_reach_the_restart_limit() {
    failTimes(spawn(ActorFailurePolicy.RESTART, worker), ActorFailurePolicy.MAX_RESTARTS + 1, 30);

    assertFalse(supervisor.hasFailed());
  }

  @Test
  @Tag("long")
  void an_actor_with_the_keep_restarting_policy_is_reported_but_never_fails_the_node() {
    failTimes(
        spawn(ActorFailurePolicy.KEEP_RESTARTING, worker), ActorFailurePolicy.MAX_RESTARTS + 1, 12);

    assertFalse(supervisor.hasFailed());
    assertEquals(
        "The actor /system/part", BackgroundFailures.get(kit.system()).current().get(0).work());
  }

  @Test
  void an_actor_that_stops_itself_does_not_fail_the_node() {
    ActorRef<String> actor =
        spawn(ActorFailurePolicy.RESTART, Behaviors.receiveMessage(it -> Behaviors.stopped()));

    actor.tell("stop");

    TestProbe.create(kit.system()).expectTerminated(actor, TIMEOUT);
    assertFalse(supervisor.hasFailed());
  }

  @Test
  void terminating_the_actor_system_does_not_fail_the_node() {
    failTimes(spawn(ActorFailurePolicy.RESTART, worker), 1, 1);

    kit.shutdownTestKit();

    assertFalse(supervisor.hasFailed());
  }

  /** The actor runs on the test's thread, so that it keeps up with the manual time. */
  private <T> ActorRef<T> spawn(ActorFailurePolicy choice, Behavior<T> actor) {
    var here = DispatcherSelector.fromConfig("akka.test.calling-thread-dispatcher");
    return kit.system().systemActorOf(choice.supervise(actor), "part", here);
  }

  private void failTimes(ActorRef<Runnable> actor, int times, int secondsApart) {
    Awaitility.await().atMost(TIMEOUT).until(() -> runsHere(actor));
    for (int i = 0; i < times; i++) {
      actor.tell(FatalFailureMonitorTest::bug);
      ManualTime.get(kit.system()).timePasses(Duration.ofSeconds(secondsApart));
    }
    assertEquals(1 + times, starts.get());
  }

  private static boolean runsHere(ActorRef<Runnable> actor) {
    ThreadLocal<Boolean> ran = ThreadLocal.withInitial(() -> false);
    actor.tell(() -> ran.set(true));
    return ran.get();
  }

  private String reason() {
    return supervisor
        .failure()
        .toCompletableFuture()
        .orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        .join()
        .message();
  }

  private static <T> T bug() {
    throw new AssertionError("bug");
  }
}
