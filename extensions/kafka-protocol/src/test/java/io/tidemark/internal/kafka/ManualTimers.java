package io.tidemark.internal.kafka;

import io.tidemark.internal.broker.access.BrokerApi;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A broker that can only schedule tasks, which run when the test says so. */
public final class ManualTimers {
  private final Map<Runnable, Duration> timers = new LinkedHashMap<>();

  public BrokerApi broker() {
    return (BrokerApi)
        Proxy.newProxyInstance(
            BrokerApi.class.getClassLoader(),
            new Class<?>[] {BrokerApi.class},
            (_, _, arguments) -> schedule((Duration) arguments[0], (Runnable) arguments[1]));
  }

  private Runnable schedule(Duration delay, Runnable task) {
    timers.put(task, delay);
    return () -> timers.remove(task);
  }

  /** Returns the delays of the timers that have not been cancelled. */
  public List<Duration> delays() {
    return List.copyOf(timers.values());
  }

  public void runAll() {
    List.copyOf(timers.keySet()).forEach(Runnable::run);
  }
}
