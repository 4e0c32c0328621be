package io.tidemark.internal.extension;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import java.util.function.LongSupplier;

/**
 * The Akka extension that supplies the time with which producers and the recovery of logs date
 * records. On a node, it follows the time that the cluster has agreed on. With a badly wrong local
 * clock, leaders would reject the timestamps, and retention would delete records early. In a
 * standalone client, it uses the system clock.
 */
public final class RecordClock implements Extension {
  private static final ExtensionId<RecordClock> ID =
      ExtensionIds.typed(system -> new RecordClock());

  private volatile LongSupplier clock = System::currentTimeMillis;

  private RecordClock() {}

  public static RecordClock get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** Replaces the system clock with the given clock. */
  public void setSource(LongSupplier clockMs) {
    clock = clockMs;
  }

  /** Returns the timestamp for a new record, in milliseconds since the epoch. */
  public long nowMs() {
    return clock.getAsLong();
  }
}
