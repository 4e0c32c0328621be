package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.internal.backup.BackupCore;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupCatalogProvider;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.replica.BackupRequest.PauseCommits;
import io.tidemark.internal.protocol.replica.BackupRequest.ResumeCommits;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Runs the real {@link BackupCore}, which coordinates backups and restores, on the active
 * controller of a simulation. It takes the place of that core's actor, and connects it to the
 * simulated network, clocks and object store. It occasionally replaces a partition leader in the
 * middle of a backup, which the core must notice.
 */
final class SimulatedBackupRunner implements BackupPort {

  private final SimulatedQuorumMember quorum;
  private final SimulatedNode node;
  private final Simulation sim;
  private BackupSettings settings;
  private BackupCore core;
  private boolean stopped;

  SimulatedBackupRunner(SimulatedQuorumMember quorum) {
    this.quorum = quorum;
    this.node = quorum.node;
    this.sim = node.sim;
    tick();
  }

  private void tick() {
    if (sim.faults.isHealed()) {
      sim.backups.confirmMoveIfRequired();
    }
    if (!sim.backups.settings().equals(settings)) {
      settings = sim.backups.settings();
      core = new BackupCore(settings, this);
    }
    sim.backups.maybeShiftClocks();
    runLater(50 * MS, "backup tick", this::tick);
  }

  void stop() {
    stopped = true;
  }

  ControllerResponse handleRequest(ControllerRequest request) {
    return core.handleRequest(request);
  }

  private void runLater(long delay, Object what, Runnable action) {
    node.after(delay, Kind.LOCAL, what, () -> run(action));
  }

  private void run(Runnable action) {
    if (!stopped && quorum.isAlive()) {
      action.run();
      core.step();
    }
  }

  @Override
  public MetadataImage image() {
    return quorum.image();
  }

  @Override
  public int voterCount() {
    return quorum.core().voters().size();
  }

  @Override
  public long nowMs() {
    return node.clock() / MS;
  }

  @Override
  public long wallClockMs() {
    return sim.backups.wallClockMs();
  }

  @Override
  public long processId() {
    return new SimulatedObjectStoreHost(node, image()).processId();
  }

  @Override
  public void send(int broker, long requestId, ReplicaRequest<?> request) {
    if (request instanceof ResumeCommits) {
      sim.backups.recordMoment();
    } else if (request instanceof PauseCommits
        && broker != node.id
        && !sim.faults.isHealed()
        && sim.random.happens(0.02)) {
      replaceUnnoticed(broker);
      runLater(20 * MS, "a late hold", () -> sendToReplica(broker, requestId, request));
      return;
    }
    sendToReplica(broker, requestId, request);
  }

  /**
   * Makes the broker lose its leaderships while a backup pauses commits, and learn of it only
   * afterwards.
   */
  private void replaceUnnoticed(int broker) {
    sim.network.hold(
        it ->
            it instanceof FetchRequest fetch
                && fetch.fetcher() instanceof Fetcher.Follower follower
                && follower.replicaId() == broker
                && fetch.partition().equals(PartitionId.METADATA));
    sim.scheduler.add(
        sim.now + 50 * MS, Kind.FAULT, 0, "the metadata arrives", sim.network::release);
    node.broker().peerDied(broker, image().brokers().get(broker).incarnation());
  }

  private void sendToReplica(int broker, long requestId, ReplicaRequest<?> request) {
    sim.sendToReplica(
        node.id, broker, request, it -> run(() -> core.handleResponse(requestId, it)));
  }

  @Override
  public void submitChange(MetadataDecision decision, Consumer<ControllerResponse> onResponse) {
    runLater(
        1,
        "a decision for backups",
        () ->
            quorum.replica.submitDecision(
                decision, it -> runLater(1, it, () -> onResponse.accept(it))));
  }

  @Override
  public <T> void offload(
      Function<BackupCatalogProvider, T> work,
      Consumer<T> done,
      Consumer<RuntimeException> failed) {
    runLater(
        sim.backups.storeDelay(),
        "the store works for a backup",
        () -> {
          try {
            T result =
                work.apply(
                    url ->
                        new BackupCatalog(
                            new SimulatedObjectStoreHost(node, image())
                                .fence(sim.backups.catalog(/* faulty= */ true).store()),
                            sim.metadata::decode));
            runLater(sim.backups.storeDelay(), "the store has answered", () -> done.accept(result));
          } catch (ObjectStoreException e) {
            runLater(sim.backups.storeDelay(), e.getMessage(), () -> failed.accept(e));
          }
          sim.backups.checkNewBackups();
        });
  }

  @Override
  public void log(boolean warning, String message) {
    if (sim.trace.isLive()) {
      sim.trace.note(message);
    }
  }

  @Override
  public void setFailure(String work, String reason) {}
}
