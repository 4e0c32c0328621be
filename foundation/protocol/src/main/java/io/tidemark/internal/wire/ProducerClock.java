package io.tidemark.internal.wire;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import io.tidemark.internal.extension.ExtensionIds;
import java.util.function.LongSupplier;

/**
 * The Akka extension that supplies producers with record timestamps. On a node, it follows the time
 * that the cluster has agreed on, because leaders would reject timestamps from a badly wrong local
 * clock. In a standalone client, it uses the system clock.
 */
public final class ProducerClock implements Extension {
  private static final ExtensionId<ProducerClock> ID =
      ExtensionIds.typed(system -> new ProducerClock());

  private volatile LongSupplier clock = System::currentTimeMillis;

  private ProducerClock() {}

  public static ProducerClock get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** Makes producers take their timestamps from this clock instead of the system clock. */
  public void setSource(LongSupplier clockMs) {
    clock = clockMs;
  }

  /** Returns the timestamp for a new record, in milliseconds since the epoch. */
  public long nowMs() {
    return clock.getAsLong();
  }
}
