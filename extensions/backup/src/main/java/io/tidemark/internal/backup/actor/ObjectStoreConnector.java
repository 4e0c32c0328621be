package io.tidemark.internal.backup.actor;

import akka.actor.typed.ActorSystem;
import io.tidemark.cluster.internal.NodeContext;
import io.tidemark.cluster.internal.NodeMetadataCache;
import io.tidemark.cluster.internal.TidemarkSettings;
import io.tidemark.internal.backup.archive.ArchiveSettings;
import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStores;
import io.tidemark.internal.backup.archive.store.VerifiedSharedStore;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupExpiryConstraints;
import io.tidemark.internal.backup.catalog.FencedObjectStore;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.EscapingLogger;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Opens the object store that a node uses for backups.
 *
 * <p>It wraps the store with two checks. One detects nodes that do not share the same store, as
 * when a network directory is not mounted. The other guards against writes from a second cluster
 * that was started from copies of the disks. This class also reports a failure in the cluster's
 * status if {@code tidemark.backup.url} is set on this node but not on the active controller, or
 * the other way round, because backups would then be incomplete or missing.
 */
final class ObjectStoreConnector implements FencedObjectStore.Host {
  private static final Logger LOG = EscapingLogger.of(ObjectStoreConnector.class);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);
  private static final String TASK_NAME = "The backup";

  /**
   * How long to wait for permission to write to the store. This exceeds the time for which a
   * controller waits for another owner of the backup folder.
   */
  private static final long ADMISSION_TIMEOUT_MS = 40_000;

  /** The wrappers around the object store, from the innermost to the outermost. */
  private record StoreLayers(
      VerifiedSharedStore shared, FencedObjectStore fenced, NodeObjectStore archive) {}

  private final ActorSystem<?> system;
  private final TidemarkSettings settings;
  private final BackupSettings backup;
  private final NodeMetadataCache metadataCache;

  /** The wrapped object store, or null if none is configured. */
  private final @Nullable StoreLayers layers;

  /**
   * The term of the store's fencing token when this node last wrote its backup retention to the
   * store.
   */
  private volatile long lastAnnouncedTerm;

  private volatile boolean hadMismatch;

  private volatile boolean hasLoggedMismatch;
  private final OwnershipLease lease;

  ObjectStoreConnector(NodeContext node, BackupModuleSettings moduleSettings) {
    this.system = node.system();
    this.settings = node.settings();
    this.backup = moduleSettings.backup();
    this.metadataCache = node.metadata();
    this.lease = new OwnershipLease(backup.leaseMs(), ObjectStoreConnector::nowMs);
    ArchiveSettings archiveSettings = moduleSettings.archive();
    if (archiveSettings == null) {
      layers = null;
    } else {
      ObjectStore store = ObjectStores.open(archiveSettings.url(), system.settings().config());
      var shared =
          new VerifiedSharedStore(
              store,
              settings.brokerId(),
              () -> image().clusterId(),
              () ->
                  image().brokers().keySet().stream()
                      .anyMatch(id -> id != settings.brokerId() && hasStorage(id)),
              () -> image().backups().status().lastCompleteMs() > 0);
      var fenced = new FencedObjectStore(shared, this);
      var archive =
          new NodeObjectStore(
              fenced, archiveSettings, () -> image().clusterId(), MemoryBudgetExtension.of(system));
      layers = new StoreLayers(shared, fenced, archive);
      system.classicSystem().registerOnTermination((Runnable) archive::close);
    }
  }

  /**
   * Begins to announce this node in the store, and to compare its setting with the controller's.
   */
  void start() {
    system
        .scheduler()
        .scheduleWithFixedDelay(
            CHECK_INTERVAL,
            CHECK_INTERVAL,
            FatalFailureMonitor.get(system).failNodeOnError(this::announceAndCheckSettings),
            system.executionContext());
  }

  /** Returns the node's object store, or null if none is configured. */
  @Nullable NodeObjectStore archive() {
    return layers == null ? null : layers.archive();
  }

  private boolean hasStorage(int brokerId) {
    return image().nodes().stateOf(brokerId).mode() != NodeState.Mode.NO_STORAGE;
  }

  /**
   * Announces this node in the object store, and reports a failure if only one of this node and the
   * active controller has a store configured. It runs periodically.
   */
  private void announceAndCheckSettings() {
    StoreLayers store = layers;
    if (store != null) {
      store.archive().announce(() -> announce(store.shared(), store.fenced()));
    }
    boolean hasMismatch =
        metadataCache.isRegistered(image())
            && hasStorage(settings.brokerId())
            && image().backups().status().enabled() != (store != null);
    // Report only a mismatch that two checks in a row have seen, because a new controller needs a
    // moment to publish its setting.
    if (hasMismatch && hadMismatch) {
      String problem =
          (store == null
                  ? "this node has no tidemark.backup.url, so it uploads nothing"
                  : "the controller has no tidemark.backup.url, so it takes no backups")
              + ". Give all nodes the same setting, and the dependency tidemark-backup";
      BackgroundFailures.get(system).report(TASK_NAME, problem);
      // Only the optional module for management shows the report.
      if (!hasLoggedMismatch) {
        LOG.warn("Node {} finds that backups do not work: {}", settings.brokerId(), problem);
      }
    } else {
      BackgroundFailures.get(system).clear(TASK_NAME);
    }
    hasLoggedMismatch = hasMismatch && hadMismatch;
    hadMismatch = hasMismatch;
  }

  /**
   * Marks this node's presence in the object store, so that other nodes can verify that they share
   * it. It also writes this node's backup retention there, once for each term of the store's
   * fencing token.
   */
  private void announce(VerifiedSharedStore shared, FencedObjectStore fenced) {
    shared.announce();
    long term = image().backups().storeOwnership().currentToken().term();
    if (fenced.isPermittedWriter() && lastAnnouncedTerm != term) {
      new BackupExpiryConstraints(new BackupCatalog(fenced), image().requireClusterId())
          .setRetention(settings.brokerId(), backup.retentionMs());
      lastAnnouncedTerm = term;
    }
  }

  @Override
  public MetadataImage image() {
    return metadataCache.image();
  }

  @Override
  public long processId() {
    return metadataCache.systemUid();
  }

  @Override
  public void renewLease(Runnable check) {
    lease.renew(check);
  }

  private static long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  @Override
  public void await(BooleanSupplier condition) {
    long deadlineMs = nowMs() + ADMISSION_TIMEOUT_MS;
    while (!condition.getAsBoolean()
        && nowMs() < deadlineMs
        && !system.whenTerminated().isCompleted()) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
    }
  }
}
