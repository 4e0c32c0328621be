package io.tidemark.storage;

import akka.actor.ClassicActorSystemProvider;
import io.tidemark.common.StorageException;
import io.tidemark.internal.storage.LocalStorage;

/**
 * Gives access to the statistics of an actor system's local storage, which partition replicas and
 * the local journal share.
 *
 * <pre>{@code
 * long slowFlushNanos = TidemarkStorage.get(system).metrics().flushPercentileNanos(99);
 * }</pre>
 *
 * <p>The storage stays open until the actor system terminates.
 */
public final class TidemarkStorage {
  private final LocalStorage storage;

  private TidemarkStorage(LocalStorage storage) {
    this.storage = storage;
  }

  /**
   * Returns the system's storage, and opens its directory at the first call.
   *
   * @throws StorageException when the directory cannot be used; the message says what to do
   */
  public static TidemarkStorage get(ClassicActorSystemProvider system) {
    return new TidemarkStorage(LocalStorage.get(system));
  }

  /** Returns a snapshot of the statistics. This is cheap enough to call every second. */
  public StorageStatistics metrics() {
    return new StorageStatistics(storage.metrics());
  }
}
