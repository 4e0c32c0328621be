package io.tidemark.management;

import akka.Done;
import akka.actor.Cancellable;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.annotation.ApiMayChange;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.tidemark.client.internal.metrics.ClientMetrics;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.management.internal.metrics.ClientMeters;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Reports the metrics of an actor system's producers and consumers to Micrometer, in an application
 * that is not a node. On a node, {@link TidemarkMetrics} already includes them. This class is
 * thread-safe.
 *
 * <pre>{@code
 * new TidemarkClientMetrics(system).bindTo(registry);
 * }</pre>
 */
@ApiMayChange
public final class TidemarkClientMetrics implements MeterBinder {
  private static final Logger LOG = EscapingLogger.of(TidemarkClientMetrics.class.getName());
  private static final Duration UPDATE_INTERVAL = Duration.ofSeconds(5);

  private final ActorSystem<?> system;
  private final Map<MeterRegistry, ClientMeters> meters = new HashMap<>();
  private @Nullable Cancellable updates;

  /** Creates the metrics. Nothing is reported until you call {@link #bindTo}. */
  public TidemarkClientMetrics(ClassicActorSystemProvider system) {
    this.system = Adapter.toTyped(system.classicSystem());
  }

  /** Registers the meters and keeps them up to date. Each actor system needs its own registry. */
  @Override
  public synchronized void bindTo(MeterRegistry registry) {
    meters.computeIfAbsent(registry, _ -> new ClientMeters(registry, ClientMetrics.get(system)));
    if (updates == null) {
      updates =
          system
              .scheduler()
              .scheduleWithFixedDelay(
                  UPDATE_INTERVAL, UPDATE_INTERVAL, this::update, system.executionContext());
    }
  }

  private synchronized void update() {
    for (ClientMeters bound : meters.values()) {
      try {
        bound.update();
      } catch (RuntimeException e) {
        // The scheduler would never run this task again.
        LOG.warn("The metrics of Tidemark's clients were not updated, and will be tried again", e);
      }
    }
  }

  /**
   * Stops the updates, and removes the meters of producers and consumers from the bound registries.
   * Calling it again has no further effect.
   *
   * @return a stage that completes when the meters have been removed
   */
  public synchronized CompletionStage<Done> stop() {
    if (updates != null) {
      updates.cancel();
      updates = null;
    }
    for (MeterRegistry registry : meters.keySet()) {
      registry.getMeters().stream()
          .filter(meter -> meter.getId().getName().matches("tidemark\\.(producer|consumer)\\..*"))
          .forEach(registry::remove);
    }
    meters.clear();
    return CompletableFuture.completedFuture(Done.done());
  }
}
