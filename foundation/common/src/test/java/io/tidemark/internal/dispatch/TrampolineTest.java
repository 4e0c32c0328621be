package io.tidemark.internal.dispatch;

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
  void nested_tasks_run_in_order_after_the_current_task() {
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
  void a_thread_outside_a_trampoline_accepts_no_task() {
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
  void the_trampoline_accepts_no_tasks_beyond_its_capacity() {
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
  void after_a_long_task_all_queued_tasks_but_one_move_to_the_pool() {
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
  void tasks_rejected_by_a_terminated_pool_run_on_the_current_thread() {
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
  void a_task_failure_goes_to_the_uncaught_exception_handler_and_the_other_tasks_still_run()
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

  @Test
  void an_action_that_several_tasks_defer_runs_once_after_the_last_task() {
    Runnable flush = () -> done.add("flush");

    run(
        () -> {
          Trampoline.defer(flush);
          Trampoline.offer(() -> Trampoline.defer(flush), pool::add);
          offer("last task");
        });

    assertEquals(List.of("last task", "flush"), done);
  }

  @Test
  void a_deferred_action_runs_at_once_outside_a_trampoline() {
    Trampoline.defer(() -> done.add("flush"));

    assertEquals(List.of("flush"), done);
  }

  @Test
  void a_deferred_action_does_not_wait_for_further_tasks_once_the_time_is_used_up() {
    run(
        () -> {
          Trampoline.defer(() -> done.add("flush"));
          offer("next task");
          useUpTheTime();
        });

    assertEquals(List.of("flush", "next task"), done);
  }

  @Test
  void a_nested_trampoline_leaves_its_tasks_to_the_enclosing_one() {
    run(
        () -> {
          run(() -> offer("nested"));
          assertEquals(List.of(), done);
          assertTrue(offer("later"));
        });

    assertEquals(List.of("nested", "later"), done);
  }
}
