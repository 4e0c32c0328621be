package io.tidemark.management.internal.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.tidemark.internal.storage.LocalStorage;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;

/**
 * Registers Micrometer meters for the disk that holds this node's logs: its size and free space,
 * the bytes written, and the latency of flushes.
 */
public final class StorageMeters {
  private interface SpaceReader {
    long readBytes(FileStore store) throws IOException;
  }

  private final LocalStorage storage;
  private final LatencyTimer flushDurations;

  public StorageMeters(MeterRegistry registry, LocalStorage storage) {
    this.storage = storage;
    registerSpaceGauge(
        registry, "free", "Free space on the disk of the logs", FileStore::getUsableSpace);
    registerSpaceGauge(registry, "size", "Size of the disk of the logs", FileStore::getTotalSpace);
    FunctionCounter.builder("tidemark.storage.written", storage, it -> it.metrics().bytes())
        .baseUnit("bytes")
        .description("Written to logs and journals")
        .register(registry);
    Timer.Builder timer =
        Timer.builder("tidemark.flush.duration").description("Durations of disk flushes");
    this.flushDurations = new LatencyTimer(registry, timer, () -> storage.metrics().flush());
  }

  /** Copies the new flush durations into the timer. */
  public void update() {
    flushDurations.update();
  }

  private void registerSpaceGauge(
      MeterRegistry registry, String name, String description, SpaceReader reader) {
    Gauge.builder("tidemark.disk." + name, storage, it -> readSpace(it, reader))
        .baseUnit("bytes")
        .description(description)
        .register(registry);
  }

  /**
   * Returns the disk's free or total space in bytes. If the disk cannot be read, it returns NaN,
   * because 0 would look like a full disk.
   */
  private static double readSpace(LocalStorage storage, SpaceReader reader) {
    try {
      return reader.readBytes(Files.getFileStore(storage.directory().path()));
    } catch (IOException e) {
      return Double.NaN;
    }
  }
}
