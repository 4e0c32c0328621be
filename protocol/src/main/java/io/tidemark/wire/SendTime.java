package io.tidemark.wire;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import java.util.function.LongSupplier;

/**
 * The time that an actor system's producers give to records. A node uses the cluster's time,
 * because leaders refuse the timestamps of a wrong clock. A client has only its own clock.
 */
public final class SendTime implements Extension {
  private static final ExtensionId<SendTime> ID =
      new ExtensionId<>() {
        @Override
        public SendTime createExtension(ActorSystem<?> system) {
          return new SendTime();
        }
      };

  private volatile LongSupplier clock = System::currentTimeMillis;

  private SendTime() {}

  public static SendTime get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  public void follow(LongSupplier clockMs) {
    clock = clockMs;
  }

  /** In ms since the epoch. */
  public long nowMs() {
    return clock.getAsLong();
  }
}
