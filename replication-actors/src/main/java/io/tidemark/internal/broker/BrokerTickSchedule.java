package io.tidemark.internal.broker;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.HeartbeatAnswered;
import java.util.List;

/**
 * Chooses the interval of the broker's periodic timer, so that an idle node uses little CPU time.
 * The timer normally fires every 50 ms. After three seconds with no activity except heartbeats and
 * renewals of the node's lease, it fires only for each heartbeat and once in between.
 */
final class BrokerTickSchedule {
  static final long BUSY_INTERVAL_NANOS = MILLISECONDS.toNanos(50);
  private static final long IDLE_INTERVAL_NANOS = BrokerLifecycle.HEARTBEAT_INTERVAL_NANOS / 2;
  private static final long IDLE_AFTER_NANOS = SECONDS.toNanos(3);

  private long busyUntilNanos;

  /**
   * Switches to the short interval if the input or its effects show any activity other than
   * heartbeats and successful renewals.
   */
  void recordActivity(BrokerInput input, List<BrokerEffect> effects, long nowNanos) {
    if (!isRoutine(input)) {
      markBusy(nowNanos);
    }
    for (BrokerEffect effect : effects) {
      if (!isRoutine(effect)) {
        markBusy(nowNanos);
      }
    }
  }

  void markBusy(long nowNanos) {
    busyUntilNanos = nowNanos + IDLE_AFTER_NANOS;
  }

  private static boolean isRoutine(BrokerInput input) {
    return input instanceof BrokerInput.TimePassed
        || input instanceof BrokerInput.ClockRead
        || input instanceof BrokerInput.StandbysLoaded
        || (input instanceof BrokerInput.DiskChecked disk && disk.busyNanos() == 0)
        || (input instanceof BrokerInput.ControllerResponded received
            && isRoutine(received.response()))
        || (input instanceof BrokerInput.ForwardRequested forward && isRoutine(forward.request()));
  }

  private static boolean isRoutine(BrokerEffect effect) {
    return (effect instanceof BrokerEffect.SendToController send && isRoutine(send.request()))
        || (effect instanceof BrokerEffect.Respond respond && isRoutine(respond.response()));
  }

  private static boolean isRoutine(ControllerRequest request) {
    return request instanceof Heartbeat || request instanceof ControllerRequest.ConfirmSession;
  }

  private static boolean isRoutine(ControllerResponse response) {
    return response instanceof HeartbeatAnswered
        || response instanceof ControllerResponse.SessionConfirmed;
  }

  long nanosUntilNextTick(long nextHeartbeatNanos, long nowNanos) {
    return nowNanos < busyUntilNanos || nextHeartbeatNanos <= nowNanos + BUSY_INTERVAL_NANOS
        ? BUSY_INTERVAL_NANOS
        : Math.min(IDLE_INTERVAL_NANOS, nextHeartbeatNanos - nowNanos);
  }
}
