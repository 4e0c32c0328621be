package io.tidemark.management.internal.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.tidemark.internal.journal.LocalStorage;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;

/**
 * Registers Micrometer meters for the disk that holds this node's logs: its size and free space,
 * the bytes written, and the latency of flushes.
 */
public final class StorageMeters {
  private interface Space {
    long of(FileStore store) throws IOException;
  }

  private final LocalStorage storage;
  private final LatencyTimer flushes;

  public StorageMeters(MeterRegistry registry, LocalStorage storage) {
    this.storage = storage;
    space(registry, "free", "Free space on the disk of the logs", FileStore::getUsableSpace);
    space(registry, "size", "Size of the disk of the logs", FileStore::getTotalSpace);
    FunctionCounter.builder("tidemark.storage.written", storage, it -> it.metrics().bytes())
        .baseUnit("bytes")
        .description("Written to logs and journals")
        .register(registry);
    Timer.Builder timer =
        Timer.builder("tidemark.flush.duration").description("Durations of disk flushes");
    this.flushes = new LatencyTimer(registry, timer, () -> storage.metrics().flush());
  }

  /** Copies the new flush durations into the timer. */
  public void update() {
    flushes.update();
  }

  private void space(MeterRegistry registry, String name, String description, Space space) {
    Gauge.builder("tidemark.disk." + name, storage, it -> read(it, space))
        .baseUnit("bytes")
        .description(description)
        .register(registry);
  }

  /** Returns the disk's free or total space in bytes. If the disk cannot be read, it returns NaN, because 0 would look like a full disk. */
  private static double read(LocalStorage storage, Space space) {
    try {
      return space.of(Files.getFileStore(storage.directory().path()));
    } catch (IOException e) {
      return Double.NaN;
    }
  }
}
