package io.tidemark.internal.backup.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.ActorContext;
import com.typesafe.config.Config;
import io.tidemark.cluster.internal.NodeContext;
import io.tidemark.cluster.internal.NodeService;
import io.tidemark.cluster.internal.replica.NodeBackups;
import io.tidemark.internal.archive.ArchiveSettings;
import io.tidemark.internal.archive.store.ObjectStores;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.backup.upload.UploadScheduler;
import io.tidemark.internal.controller.actor.BackupMessage;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.replica.actor.LogAccess;
import io.tidemark.internal.replica.actor.ReplicaBackups;
import io.tidemark.internal.replica.leader.Uploads;
import io.tidemark.internal.settings.SettingsReader;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.text.HostAddresses;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

public final class BackupService implements NodeService, NodeBackups {
  private static final Logger LOG = EscapingLogger.of(BackupService.class);

  private boolean isRegistered;
  private final NodeContext node;
  private final BackupSettings settings;
  private final @Nullable NodeObjectStore archive;
  private final BackupStores stores;

  public BackupService(NodeContext node) {
    this.node = node;
    ActorSystem<?> system = node.system();
    Config config = system.settings().config();
    SettingsReader reader = new SettingsReader(config);
    long memoryBytes = MemoryBudgetExtension.configuredBytes(config);
    if (node.settings().restore().exists()) {
      checkObjectStoreUrl("tidemark.restore.from", config);
    }
    settings = readBackupSettings(reader, memoryBytes);
    archive =
        new ObjectStoreConnector(
                system,
                node.settings(),
                readArchiveSettings(reader, memoryBytes),
                settings,
                node.metadata())
            .archive();
    stores =
        new BackupStores(
            archive == null ? null : archive.store(),
            config,
            system.classicSystem().dispatchers().lookup("tidemark.read-ahead-dispatcher"));
    ForeignStages.detachInline(system.getWhenTerminated()).thenRun(stores::close);
  }

  @Override
  public void onMetadataChanged(MetadataImage image) {
    if (!isRegistered && node.metadata().isRegistered(image)) {
      isRegistered = true;
      if (node.settings().restore().exists() && !image.backups().isClosedForRestore()) {
        LOG.info(
            "Node {} ignores tidemark.restore.from, because its cluster has data", node.brokerId());
      }
    }
  }

  @Override
  public Uploads.@Nullable Factory uploads() {
    return archive == null ? null : UploadScheduler.factory(archive.settings());
  }

  @Override
  public ReplicaBackups open(
      ActorContext<ReplicaMessage> context,
      PartitionId partition,
      LogAccess log,
      Consumer<Throwable> failureListener) {
    return new StoreReplicaBackups(context, partition, log, archive, stores, failureListener);
  }

  @Override
  public Behavior<BackupMessage> controllerActor(ActorRef<ReplicaMessage> controller) {
    return BackupActor.create(
        new BackupActor.Setup(settings, stores, node.peers(), node.metadata().systemUid()),
        controller);
  }

  private static long readBackupRetentionMs(SettingsReader reader) {
    return reader.getMillis(
        "tidemark.backup.retention", Duration.ofSeconds(1), Duration.ofDays(36_500));
  }

  private static BackupSettings readBackupSettings(SettingsReader reader, long memoryBytes) {
    ArchiveSettings archive = readArchiveSettings(reader, memoryBytes);
    long intervalMs =
        reader.getMillis("tidemark.backup.interval", Duration.ofMillis(100), Duration.ofDays(1));
    long uploadIntervalMs = archive == null ? 0 : archive.uploadIntervalMs();
    return new BackupSettings(
        archive != null,
        intervalMs,
        readBackupRetentionMs(reader),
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

  private static @Nullable ArchiveSettings readArchiveSettings(
      SettingsReader reader, long memoryBytes) {
    ArchiveSettings archive =
        new ArchiveSettings(
            reader.getString("tidemark.backup.url"),
            reader.getMillis(
                "tidemark.backup.upload-interval", Duration.ofMillis(100), Duration.ofDays(1)),
            Math.min(Duration.ofDays(1).toMillis(), readBackupRetentionMs(reader)),
            (int)
                Math.min(
                    memoryBytes / 64,
                    reader.getBytes("tidemark.backup.object-size", 1 << 10, 256 << 20)));
    return archive.url().isEmpty() ? null : archive;
  }

  private static void checkObjectStoreUrl(String path, Config config) {
    try {
      ObjectStores.open(config.getString(path), config).close();
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(path + ": " + e.getMessage(), e);
    }
  }
}
