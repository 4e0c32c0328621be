package io.tidemark.internal.memory;

import akka.actor.AbstractExtensionId;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.Extension;
import com.typesafe.config.Config;
import io.tidemark.internal.extension.ExtensionIds;
import io.tidemark.internal.settings.SettingsReader;

/**
 * The Akka extension through which all components of an actor system share one {@link
 * MemoryBudget}, which limits how much heap Tidemark's indexes, caches and buffers may use
 * together.
 */
public final class MemoryBudgetExtension implements Extension {
  private static final String PATH = "tidemark.memory";
  private static final long MIN_BYTES = 16 << 20;

  private static final AbstractExtensionId<MemoryBudgetExtension> ID =
      ExtensionIds.classic(
          system ->
              new MemoryBudgetExtension(
                  new MemoryBudget(configuredBytes(system.settings().config()))));

  private final MemoryBudget budget;

  private MemoryBudgetExtension(MemoryBudget budget) {
    this.budget = budget;
  }

  public static MemoryBudget of(ClassicActorSystemProvider system) {
    return ID.get(system).budget;
  }

  /**
   * Reads {@code tidemark.memory} in bytes. The value {@code auto} means half of the maximum heap.
   *
   * @throws IllegalArgumentException if the setting is out of its range
   */
  public static long configuredBytes(Config config) {
    SettingsReader reader = new SettingsReader(config);
    long maxHeapBytes = Math.min(1L << 50, Runtime.getRuntime().maxMemory());
    return reader.getString(PATH).equals("auto")
        ? maxHeapBytes / 2
        : reader.getBytes(PATH, MIN_BYTES, maxHeapBytes);
  }
}
