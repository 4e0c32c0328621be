package io.tidemark.internal.partition.actor;

import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.text.LogThrottle;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.MDC;

/**
 * Writes an actor's log lines on a separate thread. If the application's log file is on a hanging
 * disk, logging directly would block the actors that send and respond to heartbeats, and running
 * nodes would be taken for dead. Lines are dropped while 10,000 others are waiting. Repetitions of
 * a warning or an error are summarized, because these actors retry.
 */
public final class BackgroundLogger {
  private static final Executor THREAD =
      new ThreadPoolExecutor(
          /* corePoolSize= */ 0,
          /* maximumPoolSize= */ 1,
          /* keepAliveTime= */ 10,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(10_000),
          BackgroundLogger::newDaemonThread,
          new ThreadPoolExecutor.DiscardPolicy());

  private final ActorContext<?> context;
  private final LogThrottle throttle = new LogThrottle();

  /** Creates a logger that may be used only within the actor of this context. */
  public BackgroundLogger(ActorContext<?> context) {
    this.context = context;
  }

  private static Thread newDaemonThread(Runnable work) {
    Thread thread = new Thread(work, "tidemark-logging");
    thread.setDaemon(true);
    return thread;
  }

  public void info(String format, @Nullable Object... arguments) {
    write(log -> log.info(format, arguments));
  }

  public void warn(String format, @Nullable Object... arguments) {
    write(log -> log.warn(format, arguments));
  }

  public void error(String format, @Nullable Object... arguments) {
    write(log -> log.error(format, arguments));
  }

  /** Queues a log line for the logging thread, together with the actor's current MDC. */
  private void write(Consumer<Logger> line) {
    Logger log = EscapingLogger.of(context.getLog(), throttle);
    Map<String, String> mdc = MDC.getCopyOfContextMap();
    THREAD.execute(
        () -> {
          MDC.setContextMap(mdc == null ? Map.of() : mdc);
          line.accept(log);
        });
  }
}
