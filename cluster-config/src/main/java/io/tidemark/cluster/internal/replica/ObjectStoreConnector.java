package io.tidemark.cluster.internal.replica;

import akka.actor.typed.ActorSystem;
import io.tidemark.cluster.internal.NodeMetadataCache;
import io.tidemark.cluster.internal.TidemarkSettings;
import io.tidemark.internal.archive.store.ObjectStore;
import io.tidemark.internal.archive.store.ObjectStores;
import io.tidemark.internal.archive.store.VerifiedSharedStore;
import io.tidemark.internal.catalog.BackupCatalog;
import io.tidemark.internal.catalog.BackupExpiryConstraints;
import io.tidemark.internal.catalog.FencedObjectStore;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.replica.actor.NodeObjectStore;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Opens the object store that a node uses for backups and tiered storage.
 *
 * <p>It wraps the store with two checks. One detects nodes that do not share the same store, as
 * when a network directory is not mounted. The other guards against writes from a second cluster
 * that was started from copies of the disks. This class also reports a failure in the cluster's
 * status if {@code tidemark.backup.url} is set on this node but not on the active controller, or
 * the other way round, because backups would then be incomplete or missing.
 */
final class ObjectStoreConnector implements FencedObjectStore.Host {
  private static final Duration INTERVAL = Duration.ofSeconds(2);
  private static final String WORK = "The backup";

  /**
   * How long to wait for permission to write to the store. This exceeds the time for which a
   * controller waits for another owner of the backup folder.
   */
  private static final long ADMISSION_MS = 40_000;

  private final ActorSystem<?> system;
  private final TidemarkSettings settings;
  private final NodeMetadataCache metadataCache;
  private final TieredRecordsCheck tiered;

  /** Null if no object store is configured, like the next two fields. */
  private final VerifiedSharedStore shared;

  private final FencedObjectStore fenced;
  private final NodeObjectStore archive;

  /**
   * The term of the store's fencing token when this node last wrote its backup retention to the
   * store.
   */
  private volatile long announcedIn;

  private volatile boolean differed;
  private volatile long leaseEndsAt = Long.MIN_VALUE;

  ObjectStoreConnector(
      ActorSystem<?> system, TidemarkSettings settings, NodeMetadataCache metadataCache) {
    this.system = system;
    this.settings = settings;
    this.metadataCache = metadataCache;
    ObjectStore store =
        settings.archive() == null
            ? null
            : ObjectStores.open(settings.archive().url(), system.settings().config());
    tiered = new TieredRecordsCheck(system, store);
    if (store == null) {
      shared = null;
      fenced = null;
      archive = null;
    } else {
      shared =
          new VerifiedSharedStore(
              store,
              settings.brokerId(),
              () -> image().clusterId(),
              () ->
                  image().brokers().keySet().stream()
                      .anyMatch(id -> id != settings.brokerId() && hasStorage(id)),
              () -> image().backups().status().lastCompleteMs() > 0);
      fenced = new FencedObjectStore(shared, this);
      archive =
          new NodeObjectStore(
              fenced,
              settings.archive(),
              () -> image().clusterId(),
              MemoryBudgetExtension.of(system));
      system.classicSystem().registerOnTermination((Runnable) archive::close);
    }
    system
        .scheduler()
        .scheduleWithFixedDelay(
            INTERVAL,
            INTERVAL,
            FatalFailureMonitor.get(system).vital(this::check),
            system.executionContext());
  }

  /** Null without an object store. */
  NodeObjectStore archive() {
    return archive;
  }

  TieredRecordsCheck tiered() {
    return tiered;
  }

  private boolean hasStorage(int node) {
    return image().nodes().of(node).mode() != NodeState.Mode.NO_STORAGE;
  }

  private void check() {
    if (archive != null) {
      archive.announce(this::announce);
    }
    boolean differs =
        metadataCache.isRegistered(image())
            && hasStorage(settings.brokerId())
            && image().backups().status().enabled() != (archive != null);
    // Report only a mismatch that two checks in a row have seen, because a new controller needs a
    // moment to publish its setting.
    if (differs && differed) {
      BackgroundFailures.get(system)
          .report(
              WORK,
              (archive == null
                      ? "this node has no tidemark.backup.url, so it uploads nothing"
                      : "the controller has no tidemark.backup.url, so it takes no backups")
                  + ". Give all nodes the same setting");
    } else {
      BackgroundFailures.get(system).clear(WORK);
    }
    differed = differs;
  }

  private void announce() {
    shared.announce();
    long term = image().backups().writer().mark().term();
    if (fenced.isAdmitted() && announcedIn != term) {
      new BackupExpiryConstraints(new BackupCatalog(fenced), image().clusterId())
          .setRetention(settings.brokerId(), settings.backup().retentionMs());
      announcedIn = term;
    }
  }

  @Override
  public MetadataImage image() {
    return metadataCache.image();
  }

  @Override
  public long process() {
    return metadataCache.process();
  }

  @Override
  public void renewLease(Runnable check) {
    long now = nowMs();
    if (now >= leaseEndsAt) {
      check.run();
      leaseEndsAt = now + settings.backup().leaseMs();
    }
  }

  private static long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  @Override
  public void await(BooleanSupplier condition) {
    long end = nowMs() + ADMISSION_MS;
    while (!condition.getAsBoolean() && nowMs() < end && !system.whenTerminated().isCompleted()) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
    }
  }
}
