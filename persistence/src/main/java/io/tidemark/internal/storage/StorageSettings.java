package io.tidemark.internal.storage;

import akka.actor.ExtendedActorSystem;
import com.sun.management.UnixOperatingSystemMXBean;
import com.typesafe.config.Config;
import io.tidemark.common.StorageException;
import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.settings.SettingsReader;
import io.tidemark.internal.storage.commit.WriteQueueLimits;
import io.tidemark.internal.storage.segment.SegmentSizes;
import java.lang.management.ManagementFactory;
import java.lang.management.OperatingSystemMXBean;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalInt;

/**
 * The validated settings for a node's storage directory and local journal. Most are below {@code
 * tidemark.storage}, where {@code reference.conf} explains them.
 *
 * @param temporary whether the node stores its data in a new subfolder that is deleted when the
 *     actor system terminates
 * @param brokerId {@code tidemark.broker.id}, empty when it is not set
 * @param minFreeBytes free disk space that producers must not use
 * @param writeBufferBytes the memory outside the heap in which events are serialized before they
 *     are written
 * @param writeAheadBytes the size of each of the two write-ahead files of a journal writer thread
 * @param scrubInterval time in which the background check for damage reads every log and snapshot
 *     once
 */
record StorageSettings(
    Path directory,
    boolean temporary,
    OptionalInt brokerId,
    SegmentSizes segmentSizes,
    int maxOpenFiles,
    long minFreeBytes,
    long writeBufferBytes,
    long writeAheadBytes,
    Duration flushInterval,
    Duration scrubInterval,
    WriteQueueLimits queueLimits) {

  private static final String PATH = "tidemark.storage.";
  private static final String BROKER_ID = "tidemark.broker.id";
  private static final String HAS_STORAGE = "tidemark.broker.storage";

  /**
   * Reads the settings of an ActorSystem.
   *
   * @throws IllegalArgumentException when a setting is missing or out of range; the message names
   *     it
   */
  static StorageSettings from(Config config) {
    SettingsReader reader = new SettingsReader(config);
    String directory = reader.getString(PATH + "directory").trim();
    boolean temporary = config.hasPath(HAS_STORAGE) && !reader.isOn(HAS_STORAGE);
    if (directory.isEmpty() && temporary) {
      directory = System.getProperty("java.io.tmpdir");
    } else if (directory.isEmpty()) {
      throw new IllegalArgumentException(
          PATH + "directory is not set. Set it to a local directory that no other node uses.");
    }
    long initialSegmentBytes = reader.getBytes(PATH + "segment.initial-size", 4 << 10, 1 << 30);
    return new StorageSettings(
        Path.of(directory),
        temporary,
        readBrokerId(reader, config),
        new SegmentSizes(
            initialSegmentBytes,
            reader.getBytes(PATH + "segment.max-size", initialSegmentBytes, 1 << 30)),
        readMaxOpenFiles(reader),
        reader.getBytes(PATH + "min-free-space", 0, 1L << 50),
        reader.getBytes(PATH + "write-buffers", 0, 1L << 40),
        reader.getBytes(PATH + "write-ahead-size", 1 << 20, 1 << 30),
        readDuration(reader, "os-flush-interval"),
        Duration.ofMillis(
            reader.getMillis(
                PATH + "scrub-interval", Duration.ofSeconds(1), Duration.ofDays(3_650))),
        new WriteQueueLimits(
            reader.getInt(PATH + "queue.max-entries", 1, Integer.MAX_VALUE),
            reader.getBytes(PATH + "queue.max-size", 1, 1L << 40),
            readDuration(reader, "queue.max-wait")));
  }

  /**
   * Creates the application's listener for commits and recoveries.
   *
   * @throws StorageException when the configured class cannot be used
   */
  static StorageMetrics createMetricsListener(ExtendedActorSystem system, Config config) {
    String name = config.getString(PATH + "metrics");
    if (name.isEmpty()) {
      return StorageMetrics.NONE;
    }
    try {
      Class<?> listener = Class.forName(name, true, system.dynamicAccess().classLoader());
      return listener.asSubclass(StorageMetrics.class).getConstructor().newInstance();
    } catch (ReflectiveOperationException | ClassCastException e) {
      throw new StorageException(
          ("Cannot create tidemark.storage.metrics \"%s\": it must be a class that implements %s and has a public constructor"
                  + " without arguments: %s")
              .formatted(name, StorageMetrics.class.getName(), e),
          e);
    }
  }

  private static int readMaxOpenFiles(SettingsReader reader) {
    return reader.getString(PATH + "max-open-files").equals("auto")
        ? defaultMaxOpenFiles(ManagementFactory.getOperatingSystemMXBean())
        : reader.getInt(PATH + "max-open-files", 2, 1_000_000);
  }

  /**
   * Returns how many files the journal may keep open by default: half of the process's limit,
   * because the application needs open files too, but between 64 and 8,192.
   */
  private static int defaultMaxOpenFiles(OperatingSystemMXBean system) {
    long limit =
        system instanceof UnixOperatingSystemMXBean unix ? unix.getMaxFileDescriptorCount() : 1_024;
    return (int) Math.max(64, Math.min(8_192, limit / 2));
  }

  private static OptionalInt readBrokerId(SettingsReader reader, Config config) {
    return config.hasPath(BROKER_ID)
        ? OptionalInt.of(reader.getInt(BROKER_ID, 0, Integer.MAX_VALUE))
        : OptionalInt.empty();
  }

  private static Duration readDuration(SettingsReader reader, String name) {
    return Duration.ofMillis(
        reader.getMillis(PATH + name, Duration.ofMillis(1), Duration.ofHours(1)));
  }
}
