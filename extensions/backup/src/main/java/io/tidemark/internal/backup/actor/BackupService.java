package io.tidemark.internal.backup.actor;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.ActorContext;
import com.typesafe.config.Config;
import io.tidemark.cluster.internal.NodeBackups;
import io.tidemark.cluster.internal.NodeContext;
import io.tidemark.internal.backup.upload.UploadScheduler;
import io.tidemark.internal.controller.actor.ControllerBackups;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.partition.actor.LogAccess;
import io.tidemark.internal.partition.actor.ReplicaBackups;
import io.tidemark.internal.partition.leader.Uploads;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Adds backups and restores to a node. It opens the node's object store, and gives each replica and
 * the controller the part that works with that store. A node without {@code tidemark.backup.url}
 * uploads nothing, but can still restore from a store that a request names. This class is
 * thread-safe.
 */
public final class BackupService implements NodeBackups {
  private static final Logger LOG = EscapingLogger.of(BackupService.class);

  private final NodeContext node;
  private final BackupModuleSettings settings;
  private final ObjectStoreConnector connector;
  private final BackupStores stores;

  /** The store to which this node uploads, or null if none is configured. */
  private final @Nullable NodeObjectStore archive;

  private final AtomicBoolean isRegistered = new AtomicBoolean();

  public BackupService(NodeContext node) {
    ActorSystem<?> system = node.system();
    Config config = system.settings().config();
    this.node = node;
    this.settings = BackupModuleSettings.from(config);
    this.connector = new ObjectStoreConnector(node, settings);
    this.archive = connector.archive();
    this.stores =
        new BackupStores(
            archive == null ? null : archive.store(),
            config,
            system.classicSystem().dispatchers().lookup("tidemark.read-ahead-dispatcher"));
    ForeignStages.detachInline(system.getWhenTerminated()).thenRun(stores::close);
  }

  @Override
  public void start() {
    connector.start();
  }

  /** Explains once, when the node has registered, why a configured restore does not happen. */
  @Override
  public void onMetadataChanged(MetadataImage image) {
    if (node.metadata().isRegistered(image)
        && !isRegistered.getAndSet(true)
        && settings.restore().exists()
        && !image.backups().isClosedForRestore()) {
      LOG.info(
          "Node {} ignores tidemark.restore.from, because its cluster has data", node.brokerId());
    }
  }

  @Override
  public RestoreOrder restoreOrder() {
    return settings.restore();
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
  public ControllerBackups forController(ControllerBackups.Host host) {
    return new BackupActorSupervisor(
        host,
        new BackupActor.Setup(
            settings.backup(), stores, node.peers(), node.metadata().systemUid()));
  }
}
