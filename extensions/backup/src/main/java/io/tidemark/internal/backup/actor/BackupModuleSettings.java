package io.tidemark.internal.backup.actor;

import com.typesafe.config.Config;
import io.tidemark.internal.backup.archive.ArchiveSettings;
import io.tidemark.internal.backup.archive.store.ObjectStores;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.settings.SettingsCheck;
import io.tidemark.internal.settings.SettingsReader;
import io.tidemark.internal.text.HostAddresses;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The settings below {@code tidemark.backup} and {@code tidemark.restore}. They are validated at
 * startup, so that a mistake is reported with its path and the allowed values.
 *
 * @param archive the settings for uploads to the object store, or null if no store is configured
 * @param backup the settings with which this node takes backups while it is the active controller
 */
record BackupModuleSettings(
    @Nullable ArchiveSettings archive, BackupSettings backup, RestoreOrder restore) {

  private static final int MAX_URL_LENGTH = 1_000;

  /** Reports a wrong setting or an unsupported store before the node has started anything. */
  static final class Check implements SettingsCheck {
    @Override
    public void validate(Config config, ClassLoader classLoader) {
      BackupModuleSettings settings = from(config);
      if (settings.archive() != null) {
        checkObjectStoreUrl("tidemark.backup.url", config);
      }
      if (settings.restore().exists()) {
        checkObjectStoreUrl("tidemark.restore.from", config);
      }
    }
  }

  /**
   * Reads and validates the settings, without opening a store.
   *
   * @throws IllegalArgumentException with a wrong setting's path, its value and the allowed values
   */
  static BackupModuleSettings from(Config config) {
    SettingsReader reader = new SettingsReader(config);
    long retentionMs =
        reader.getMillis(
            "tidemark.backup.retention", Duration.ofSeconds(1), Duration.ofDays(36_500));
    ArchiveSettings archive =
        readArchiveSettings(reader, retentionMs, MemoryBudgetExtension.configuredBytes(config));
    return new BackupModuleSettings(
        archive, readBackupSettings(reader, retentionMs, archive), readRestoreOrder(reader));
  }

  /**
   * Reads the settings for uploads to the object store. Returns null if no object store is
   * configured.
   */
  private static @Nullable ArchiveSettings readArchiveSettings(
      SettingsReader reader, long retentionMs, long memoryBytes) {
    ArchiveSettings archive =
        new ArchiveSettings(
            reader.getString("tidemark.backup.url"),
            reader.getMillis(
                "tidemark.backup.upload-interval", Duration.ofMillis(100), Duration.ofDays(1)),
            Math.min(Duration.ofDays(1).toMillis(), retentionMs),
            (int)
                Math.min(
                    memoryBytes / 64,
                    reader.getBytes("tidemark.backup.object-size", 1 << 10, 256 << 20)));
    return archive.url().isEmpty() ? null : archive;
  }

  private static BackupSettings readBackupSettings(
      SettingsReader reader, long retentionMs, @Nullable ArchiveSettings archive) {
    long intervalMs =
        reader.getMillis("tidemark.backup.interval", Duration.ofMillis(100), Duration.ofDays(1));
    long uploadIntervalMs = archive == null ? 0 : archive.uploadIntervalMs();
    return new BackupSettings(
        archive != null,
        intervalMs,
        retentionMs,
        // Allow for two cycles of taking and uploading a backup, plus a failover.
        2 * (intervalMs + uploadIntervalMs) + Duration.ofMinutes(3).toMillis(),
        BackupSettings.COMMIT_PAUSE_MS,
        uploadIntervalMs,
        readNewClusterAddress(reader));
  }

  private static String readNewClusterAddress(SettingsReader reader) {
    String path = "tidemark.backup.new-cluster-address";
    String address = reader.getString(path);
    if (!address.isEmpty() && !HostAddresses.isHostAndPort(address)) {
      reader.fail(path, address, "empty, or host:port");
    }
    return address;
  }

  private static RestoreOrder readRestoreOrder(SettingsReader reader) {
    String url = reader.getString("tidemark.restore.from");
    String clusterId = reader.getString("tidemark.restore.cluster");
    long timeMs = readRestoreTimeMs(reader);
    boolean drill = reader.isOn("tidemark.restore.drill");
    if (!clusterId.matches("(\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12})?")) {
      reader.fail("tidemark.restore.cluster", clusterId, "an ID from 'tidemark backup list'");
    }
    if (url.length() > MAX_URL_LENGTH) {
      reader.fail("tidemark.restore.from", url, "at most " + MAX_URL_LENGTH + " characters");
    }
    if (url.isEmpty() && (drill || !clusterId.isEmpty() || timeMs != Long.MAX_VALUE)) {
      reader.fail(
          "tidemark.restore.from", "empty", "a URL, because tidemark.restore has other settings");
    }
    return new RestoreOrder(
        url,
        clusterId.isEmpty() ? RestoreOrder.NO_CLUSTER : UUID.fromString(clusterId),
        timeMs,
        drill);
  }

  /**
   * Reads the point in time to restore, in milliseconds since the epoch. Returns {@code
   * Long.MAX_VALUE}, which selects the latest backup, if none is set.
   */
  private static long readRestoreTimeMs(SettingsReader reader) {
    String path = "tidemark.restore.time";
    String time = reader.getString(path);
    try {
      return time.isEmpty()
          ? Long.MAX_VALUE
          : OffsetDateTime.parse(time).toInstant().toEpochMilli();
    } catch (DateTimeException | ArithmeticException e) {
      return reader.fail(path, time, "a time with its zone, such as 2030-01-31T09:30:00Z");
    }
  }

  /** Checks that the setting at this path is the URL of a supported object store. */
  private static void checkObjectStoreUrl(String path, Config config) {
    try {
      ObjectStores.open(config.getString(path), config).close();
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(path + ": " + e.getMessage(), e);
    }
  }
}
