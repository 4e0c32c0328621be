package io.tidemark.internal.broker;

import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerResponse.HeartbeatAnswered;
import java.util.List;

/**
 * When a broker ticks. Each tick wakes a thread, so an idle broker does so only for its heartbeats,
 * and once between them. Any news, any action and a disk at work bring the short ticks back.
 */
final class BrokerTickSchedule {
  static final long BUSY_NANOS = 50_000_000;
  private static final long IDLE_NANOS = BrokerLifecycle.HEARTBEAT_NANOS / 2;
  private static final long IDLE_AFTER_NANOS = 3_000_000_000L;

  private long busyUntil;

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
        || (input instanceof BrokerInput.ControllerAnswered it
            && it.response() instanceof HeartbeatAnswered);
  }

  long nanosToNext(long heartbeatAt, long now) {
    return now < busyUntil || heartbeatAt <= now + BUSY_NANOS
        ? BUSY_NANOS
        : Math.min(IDLE_NANOS, heartbeatAt - now);
  }
}
