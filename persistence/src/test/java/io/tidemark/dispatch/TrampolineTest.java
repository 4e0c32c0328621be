package io.tidemark.dispatch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class TrampolineTest {
  private final List<String> done = new ArrayList<>();
  private final List<Runnable> pool = new ArrayList<>();
  private long now;

  private boolean offer(String name) {
    return Trampoline.offer(() -> done.add(name), pool::add);
  }

  private void run(Runnable first) {
    Trampoline.run(first, () -> now);
  }

  private void useUpTheTime() {
    now += Trampoline.MAX_NANOS + 1;
  }

  @Test
  void what_a_task_sets_off_comes_after_it_in_order() {
    run(
        () -> {
          Trampoline.offer(
              () -> {
                offer("third");
                done.add("first");
              },
              pool::add);
          offer("second");
          assertEquals(List.of(), done);
        });

    assertEquals(List.of("first", "second", "third"), done);
    assertEquals(List.of(), pool);
  }

  @Test
  void a_thread_without_a_task_takes_nothing() {
    assertFalse(offer("before"));
    run(() -> {});
    assertFalse(offer("after"));
    assertThrows(
        IllegalStateException.class,
        () ->
            run(
                () -> {
                  throw new IllegalStateException();
                }));
    assertFalse(offer("after a failure"));
    assertEquals(List.of(), done);
  }

  @Test
  void no_more_tasks_are_taken_than_there_is_room_for() {
    run(
        () -> {
          for (int i = 0; i < Trampoline.MAX_TASKS; i++) {
            assertTrue(offer("task"));
          }
          assertFalse(offer("one too many"));
        });

    assertEquals(Trampoline.MAX_TASKS, done.size());
  }

  @Test
  void after_a_long_task_others_take_over_all_but_one() {
    run(
        () -> {
          offer("first");
          offer("second");
          offer("third");
          useUpTheTime();
          assertFalse(offer("fourth"));
        });

    assertEquals(List.of("first"), done);
    pool.forEach(Runnable::run);
    assertEquals(List.of("first", "second", "third"), done);
  }

  @Test
  void what_a_pool_that_has_ended_refuses_is_done_here() {
    Executor ended =
        task -> {
          throw new RejectedExecutionException();
        };
    run(
        () -> {
          for (String name : List.of("first", "second", "third")) {
            Trampoline.offer(() -> done.add(name), ended);
          }
          useUpTheTime();
        });

    assertEquals(List.of("first", "second", "third"), done);
  }

  @Test
  void a_task_that_fails_is_told_to_the_thread_s_handler_and_the_others_are_done()
      throws InterruptedException {
    Error error = new Error("fatal");
    List<Throwable> reported = new ArrayList<>();
    Thread thread =
        new Thread(
            () ->
                run(
                    () -> {
                      Trampoline.offer(
                          () -> {
                            throw error;
                          },
                          pool::add);
                      offer("next");
                    }));
    thread.setUncaughtExceptionHandler((where, failure) -> reported.add(failure));
    thread.start();
    thread.join();

    assertEquals(List.of(error), reported);
    assertEquals(List.of("next"), done);
  }
}
