package io.tidemark.internal.wire;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import java.util.function.LongSupplier;

/**
 * The time that an actor system's producers give to records. A node uses the cluster's time,
 * because leaders refuse the timestamps of a wrong clock. A client has only its own clock.
 */
public final class ProducerClock implements Extension {
  private static final ExtensionId<ProducerClock> ID =
      new ExtensionId<>() {
        @Override
        public ProducerClock createExtension(ActorSystem<?> system) {
          return new ProducerClock();
        }
      };

  private volatile LongSupplier clock = System::currentTimeMillis;

  private ProducerClock() {}

  public static ProducerClock get(ActorSystem<?> system) {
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
