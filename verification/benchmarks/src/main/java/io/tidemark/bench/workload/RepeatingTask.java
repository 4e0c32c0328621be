package io.tidemark.bench.workload;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.LoggerFactory;

/**
 * Repeats an action of a workload, such as sending a record, on a dedicated thread until it is
 * stopped. It pauses after each repetition.
 */
public final class RepeatingTask {
  private static final long STOP_TIMEOUT_SECONDS = 150;

  /**
   * The action to repeat. If it throws, the task ends, and {@link #stop} reports the exception. The
   * exception is also logged at once, because the workload would otherwise look as if the cluster
   * had stalled it.
   */
  public interface Step {
    void run() throws Exception;
  }

  private final FutureTask<Void> task;
  private volatile boolean stopped;

  public RepeatingTask(String name, Duration pause, Step step) {
    task = new FutureTask<>(() -> repeat(name, pause, step));
    Thread thread = new Thread(task, "workload-" + name);
    thread.setDaemon(true);
    thread.start();
  }

  private Void repeat(String name, Duration pause, Step step) throws Exception {
    try {
      while (!stopped) {
        step.run();
        Thread.sleep(pause.toMillis());
      }
      return null;
    } catch (Exception e) {
      LoggerFactory.getLogger(RepeatingTask.class).error("The task '{}' has failed", name, e);
      throw e;
    }
  }

  /** Stops the task, and waits until its current repetition has finished. */
  public void stop() throws InterruptedException, ExecutionException, TimeoutException {
    stopped = true;
    task.get(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }
}
