package io.tidemark.entities.internal.journal;

import akka.actor.ActorRefWithCell;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.dispatch.Futures;
import akka.persistence.SelectedSnapshot;
import akka.persistence.SnapshotMetadata;
import akka.persistence.SnapshotSelectionCriteria;
import akka.persistence.journal.AsyncWriteJournal;
import com.typesafe.config.Config;
import io.tidemark.cluster.internal.AutoStartPolicy;
import io.tidemark.internal.dispatch.PerEntitySequencer;
import io.tidemark.internal.entityjournal.EntityHeads;
import io.tidemark.internal.entityjournal.JournalRecord.SnapshotRange;
import io.tidemark.internal.entityjournal.store.SnapshotStore.Snapshot;
import io.tidemark.internal.storage.plugin.AtomicSnapshotStore;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;

/**
 * The Akka Persistence snapshot store plugin, which keeps an entity's snapshots in Tidemark's
 * replicated journal so that they are available on every node. It serializes the snapshots, and
 * runs each entity's saves, loads and deletions in the order of their arrival.
 */
public final class SnapshotPlugin extends AtomicSnapshotStore {
  public static final String ID = "tidemark.entities.snapshot-store";

  private final ActorSystem<?> system = Adapter.toTyped(context().system());
  private final PerEntitySequencer sequencer = new PerEntitySequencer();

  private final String pluginId;
  private final JournalPluginSettings settings;

  /** The journal's stores, or null for as long as the plugin appears to run in a unit test. */
  private @Nullable JournalStores connectedStores;

  private final PayloadSerialization payloads = new PayloadSerialization(system);

  public SnapshotPlugin(Config config, String pluginId) {
    this.settings = JournalPluginSettings.of(system.settings().config(), config, pluginId);
    this.pluginId = pluginId;
    connectUnlessUnitTest();
  }

  /**
   * Returns the journal's stores, and starts the Tidemark node if necessary. It returns null if a
   * unit test has replaced only the default journal, as {@code EventSourcedBehaviorTestKit} does.
   * The plugin then acts like Akka without a snapshot store, instead of starting a node.
   */
  private @Nullable JournalStores connectUnlessUnitTest() {
    if (connectedStores == null) {
      Config config = system.settings().config();
      if (AutoStartPolicy.hasTestJournal(config)
          && config.getString("akka.persistence.snapshot-store.plugin").equals(pluginId)
          && !isDurableJournalRunning()) {
        return null;
      }
      connectedStores = JournalStores.of(system, settings);
    }
    return connectedStores;
  }

  /**
   * Returns whether a journal plugin other than a test journal is running. An entity can choose
   * such a journal even if the default is in memory, and hiding its snapshot would then lose the
   * events that it has deleted. Akka starts an entity's journal, as a sibling of this actor, before
   * it requests the snapshot.
   */
  private boolean isDurableJournalRunning() {
    return ((ActorRefWithCell) context().parent())
        .children()
        .exists(
            sibling ->
                sibling instanceof ActorRefWithCell actor
                    && AsyncWriteJournal.class.isAssignableFrom(
                        actor.underlying().props().actorClass())
                    && !AutoStartPolicy.isTestPlugin(actor.path().name()));
  }

  private static Future<Void> rejectInUnitTest() {
    return Futures.failed(
        new IllegalStateException(
            "Tidemark stores no snapshots while the default journal is in memory. Set"
                + " akka.persistence.snapshot-store.plugin to a snapshot store for tests"));
  }

  @Override
  public Future<Optional<SelectedSnapshot>> doLoadAsync(
      String persistenceId, SnapshotSelectionCriteria criteria) {
    JournalStores stores = connectUnlessUnitTest();
    if (stores == null) {
      return Futures.successful(Optional.empty());
    }
    RecoveryAttempt recovery = RecoveryPermitsMailbox.recoveryOf(system, sender());
    recovery.setSnapshotLookup(
        () ->
            stores
                .call(started -> started.snapshots().load(persistenceId, rangeOf(criteria)))
                .thenApply(snapshot -> snapshot.map(Snapshot::sequenceNr).orElse(0L)));
    LocalWriteTracker.Stamp stamp = stores.writeTracker().stamp(persistenceId);
    Consumer<EntityHeads> rememberHeads = heads -> recovery.rememberHeads(heads, stamp);
    return FutureConverters.asScala(
        stores.callInOrder(
            sequencer,
            persistenceId,
            started ->
                started
                    .snapshots()
                    .loadForRecovery(
                        persistenceId, rangeOf(criteria), rememberHeads, recovery::lendPermitDuring)
                    .thenCompose(
                        snapshot -> deserializeIfPresent(stores, persistenceId, snapshot))));
  }

  private CompletionStage<Optional<SelectedSnapshot>> deserializeIfPresent(
      JournalStores stores, String persistenceId, Optional<Snapshot> snapshot) {
    if (snapshot.isEmpty()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    return stores.callAsync(it -> deserialize(persistenceId, snapshot.get()));
  }

  private CompletionStage<Optional<SelectedSnapshot>> deserialize(
      String persistenceId, Snapshot snapshot) {
    var metadata =
        new SnapshotMetadata(
            persistenceId,
            snapshot.sequenceNr(),
            snapshot.timestamp(),
            payloads.deserializeMetadata(persistenceId, snapshot.metadata()));
    return payloads
        .deserializeAsync(persistenceId, snapshot.state())
        .thenApply(state -> Optional.of(new SelectedSnapshot(metadata, state)));
  }

  @Override
  public Future<Void> doSaveAsync(SnapshotMetadata metadata, Object state) {
    JournalStores stores = connectUnlessUnitTest();
    if (stores == null) {
      return rejectInUnitTest();
    }
    String persistenceId = metadata.persistenceId();
    long stateOffset = stores.stateOffsetOf(sender(), persistenceId);
    return FutureConverters.asScala(
        stores.callAsyncInOrder(
            sequencer,
            persistenceId,
            started ->
                serialize(metadata, state)
                    .thenCompose(
                        snapshot ->
                            started.snapshots().save(persistenceId, snapshot, stateOffset))));
  }

  private CompletionStage<Snapshot> serialize(SnapshotMetadata descriptor, Object state) {
    var metadata = payloads.serializeMetadata(descriptor.persistenceId(), descriptor.metadata());
    return payloads
        .serializeAsync(descriptor.persistenceId(), state)
        .thenApply(
            bytes ->
                new Snapshot(descriptor.sequenceNr(), descriptor.timestamp(), bytes, metadata));
  }

  /** Deletes a snapshot. If the timestamp is 0, only the sequence number has to match. */
  @Override
  public Future<Void> doDeleteAsync(SnapshotMetadata metadata) {
    long sequenceNr = metadata.sequenceNr();
    long timestamp = metadata.timestamp();
    return delete(
        metadata.persistenceId(),
        new SnapshotRange(
            sequenceNr, sequenceNr, timestamp, timestamp == 0 ? Long.MAX_VALUE : timestamp));
  }

  @Override
  public Future<Void> doDeleteAsync(String persistenceId, SnapshotSelectionCriteria criteria) {
    return delete(persistenceId, rangeOf(criteria));
  }

  private Future<Void> delete(String persistenceId, SnapshotRange range) {
    JournalStores stores = connectUnlessUnitTest();
    if (stores == null) {
      return rejectInUnitTest();
    }
    long stateOffset = stores.stateOffsetOf(sender(), persistenceId);
    return FutureConverters.asScala(
        stores.callAsyncInOrder(
            sequencer,
            persistenceId,
            started -> started.snapshots().delete(persistenceId, range, stateOffset)));
  }

  private static SnapshotRange rangeOf(SnapshotSelectionCriteria criteria) {
    return new SnapshotRange(
        criteria.minSequenceNr(),
        criteria.maxSequenceNr(),
        criteria.minTimestamp(),
        criteria.maxTimestamp());
  }
}
