package io.tidemark.storage;

import akka.actor.ClassicActorSystemProvider;
import io.tidemark.common.StorageException;
import io.tidemark.internal.journal.LocalStorage;

/** The local storage of an actor system, which its replicas and its persistent actors share. */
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

  /** Statistics since the storage was opened. Reading them every second is cheap. */
  public StorageStatistics metrics() {
    return new StorageStatistics(storage.metrics());
  }
}
