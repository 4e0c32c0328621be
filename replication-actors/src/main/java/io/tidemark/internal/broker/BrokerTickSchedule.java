package io.tidemark.internal.broker;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerResponse.HeartbeatAnswered;
import java.util.List;

/**
 * Chooses the interval of the broker's periodic timer, so that an idle node uses little CPU time.
 * The timer normally fires every 50 ms. After three seconds with no activity except heartbeats, it
 * fires only for each heartbeat and once in between.
 */
final class BrokerTickSchedule {
  static final long BUSY_NANOS = MILLISECONDS.toNanos(50);
  private static final long IDLE_NANOS = BrokerLifecycle.HEARTBEAT_NANOS / 2;
  private static final long IDLE_AFTER_NANOS = SECONDS.toNanos(3);

  private long busyUntil;

  /** Switches to the short interval if the input or its effects show any activity other than heartbeats. */
  void ran(BrokerInput input, List<BrokerEffect> effects, long now) {
    if (!isRoutine(input)) {
      busy(now);
    }
    for (BrokerEffect effect : effects) {
      if (!(effect instanceof BrokerEffect.AskController ask
          && ask.request() instanceof Heartbeat)) {
        busy(now);
      }
    }
  }

  void busy(long now) {
    busyUntil = now + IDLE_AFTER_NANOS;
  }

  private static boolean isRoutine(BrokerInput input) {
    return input instanceof BrokerInput.TimePassed
        || input instanceof BrokerInput.ClockRead
        || input instanceof BrokerInput.StandbysLoaded
        || (input instanceof BrokerInput.DiskChecked disk && disk.busyNanos() == 0)
        || (input instanceof BrokerInput.ControllerAnswered answered
            && answered.response() instanceof HeartbeatAnswered);
  }

  long nanosToNext(long heartbeatAt, long now) {
    return now < busyUntil || heartbeatAt <= now + BUSY_NANOS
        ? BUSY_NANOS
        : Math.min(IDLE_NANOS, heartbeatAt - now);
  }
}
