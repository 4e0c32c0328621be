package io.tidemark.internal.controller.node;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.clock.ClockMedianTracker;
import io.tidemark.internal.controller.decision.LoadedStandbys;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder.Step;
import io.tidemark.internal.controller.decision.PartitionLeaderElection.Loss;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.BrokerDied;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmSession;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerRequest.RevokeLease;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.Done;
import io.tidemark.internal.protocol.controller.ControllerResponse.HeartbeatAnswered;
import io.tidemark.internal.protocol.controller.ControllerResponse.SessionConfirmed;
import io.tidemark.internal.protocol.controller.MedianTime;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerShuttingDown;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerStarted;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerUnfenced;
import io.tidemark.internal.protocol.metadata.MetadataRecord.LeaseRevoked;
import io.tidemark.internal.protocol.metadata.MetadataRecord.NoOperation;
import io.tidemark.internal.protocol.metadata.MetadataRecord.SessionExpired;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides on the active controller which brokers count as alive (KIP-631, KIP-841). A broker whose
 * heartbeats stop, or whose process is reported to have exited, is fenced, which removes it from
 * all ISRs and moves its leaderships. It is unfenced when it returns with current metadata. A
 * broker that announces a controlled shutdown hands over its leaderships first.
 *
 * <p>This class also confirms and revokes the leases that nodes hold for fast failover. Such a
 * lease is a node's time-limited assurance that no other node has taken over its entities. A report
 * of a broker's death has no effect on its lease, because the refused connection behind the report
 * may come from a restarting proxy.
 */
public final class BrokerLiveness {
  private final BrokerSessions sessions;
  private final long firstOffset;

  private final LoadedStandbys standbys;
  private final ClockMedianTracker clocks;
  private final ClusterRecognition recognition;

  /**
   * Creates the liveness rules for one epoch of the active controller.
   *
   * @param firstOffset the metadata log offset at which this controller's records begin
   */
  public BrokerLiveness(
      BrokerSessions sessions,
      LoadedStandbys standbys,
      ClockMedianTracker clocks,
      ClusterRecognition recognition,
      long firstOffset) {
    this.recognition = recognition;
    this.clocks = clocks;
    this.standbys = standbys;
    this.sessions = sessions;
    this.firstOffset = firstOffset;
  }

  /**
   * Handles a broker's heartbeat, which renews its session unless the broker has stopped reading
   * the metadata log. It also begins a controlled shutdown on request, or unfences a broker that
   * has caught up.
   *
   * @param isChangeUnfinished whether a large change is under way. The broker's status then stays
   *     as it is until a later heartbeat
   */
  public ControllerResponse handleHeartbeat(
      Heartbeat request,
      MetadataBatchBuilder changes,
      boolean isChangeUnfinished,
      long highWatermark,
      long nowNanos) {
    int id = request.brokerId();
    RegisteredBroker broker = changes.image().brokers().get(id);
    if (broker == null) {
      return reject(
          ErrorCode.BROKER_ID_NOT_REGISTERED,
          "broker %s is not registered; it must register first",
          id);
    }
    if (broker.epoch() != request.brokerEpoch()) {
      return reject(
          ErrorCode.STALE_BROKER_EPOCH,
          "broker %s has epoch %s, but the request has epoch %s of another incarnation",
          id,
          broker.epoch(),
          request.brokerEpoch());
    }
    sessions.recordProgress(id, request.metadataOffset(), highWatermark, nowNanos);
    boolean isStale = sessions.isStale(id, nowNanos);
    if (!isStale) {
      sessions.recordHeartbeat(id, nowNanos);
    }
    standbys.recordReport(id, request.loaded());
    if (!isChangeUnfinished) {
      updateStatus(broker, request, isStale, changes);
    }
    RegisteredBroker updated = changes.image().requireBroker(id);
    MedianTime time =
        clocks.recordReading(id, request.clock(), changes.image().brokers().size(), nowNanos);
    boolean mayShutDown = updated.shuttingDown() && !isChangeUnfinished && changes.isComplete();
    return new HeartbeatAnswered(ErrorCode.NONE, updated.fenced(), mayShutDown, time);
  }

  /** Begins a broker's controlled shutdown, or unfences it. */
  private void updateStatus(
      RegisteredBroker broker, Heartbeat request, boolean isStale, MetadataBatchBuilder changes) {
    int id = broker.id();
    if (request.wantShutdown() && !broker.shuttingDown()) {
      changes.add(new BrokerShuttingDown(id, broker.epoch()));
      changes.reelectInSteps(
          Set.of(id), (election, state) -> election.handleControlledShutdown(state, id));
      sessions.recordStatusChange(id, changes.image().nextOffset());
    } else if (!isStale && mayUnfence(broker, request)) {
      unfence(broker, changes);
    }
  }

  /**
   * Unfences a broker. A fenced broker is in no ISR, so only partitions with a provisional leader
   * change. They go first, because the broker's replicas follow that leader once it is unfenced.
   */
  private void unfence(RegisteredBroker broker, MetadataBatchBuilder changes) {
    int id = broker.id();
    for (PartitionId partition : changes.image().partitionsOn(id)) {
      if (changes.image().requirePartition(partition).awaitsLogOf(id)) {
        changes.addStep(
            batch ->
                batch.reelect(
                    partition, (election, state) -> election.handleReplicaReturn(state, id)));
      }
    }
    changes.addStep(
        batch -> {
          batch.add(new BrokerUnfenced(id, broker.epoch()));
          sessions.recordStatusChange(id, batch.image().nextOffset());
        });
  }

  /**
   * Returns the steps that complete a fencing or a controlled shutdown which the previous
   * controller has begun. The metadata shows them, because such a broker is still in some ISRs.
   */
  public static List<Step> findInterruptedSteps(MetadataImage image) {
    List<Step> steps = new ArrayList<>();
    image
        .partitions()
        .forEach(
            (partition, state) -> {
              if (!state.isr().stream()
                  .map(image::requireBroker)
                  .allMatch(RegisteredBroker::isEligible)) {
                steps.add(batch -> removeUnavailableReplicas(partition, batch));
              }
            });
    return steps;
  }

  private static void removeUnavailableReplicas(PartitionId partition, MetadataBatchBuilder batch) {
    MetadataImage image = batch.image();
    List<Integer> isr = image.requirePartition(partition).isr();
    Set<Integer> fenced =
        isr.stream().filter(id -> image.requireBroker(id).fenced()).collect(Collectors.toSet());
    batch.reelect(
        partition, (election, state) -> election.removeFromIsr(state, fenced, Loss.NOTHING));
    for (int id : isr) {
      if (image.requireBroker(id).shuttingDown()) {
        batch.reelect(partition, (election, state) -> election.handleControlledShutdown(state, id));
      }
    }
  }

  /**
   * Renews a broker's lease. This controller may have been replaced without noticing, so {@code
   * ControllerReplicaCore} holds the reply back until the voters have confirmed its leadership.
   */
  public ControllerResponse confirmSession(
      ConfirmSession request, MetadataBatchBuilder changes, long nowNanos) {
    RegisteredBroker broker = changes.image().brokers().get(request.brokerId());
    if (broker == null || !broker.incarnation().equals(request.incarnation())) {
      return reject(
          ErrorCode.BROKER_ID_NOT_REGISTERED,
          "this incarnation of broker %s is not registered",
          request.brokerId());
    }
    // A broker that was only reported dead keeps its lease, because the report may be wrong.
    if (broker.revoked() || (broker.fenced() && !broker.isSuspected())) {
      return reject(
          ErrorCode.STALE_BROKER_EPOCH,
          "broker %s is fenced, or its lease is revoked; other nodes may do its work",
          broker.id());
    }
    // A broker that is shutting down no longer reports its metadata offset, but its entities still
    // need the lease.
    if (!broker.shuttingDown() && sessions.isStale(broker.id(), nowNanos)) {
      return reject(
          ErrorCode.STALE_BROKER_EPOCH,
          "broker %s reads no new metadata; check its link from the controller",
          broker.id());
    }
    Optional<ControllerResponse> rejection = recognition.grantLease(broker, changes, nowNanos);
    if (rejection.isPresent()) {
      return rejection.get();
    }
    if (request.completesStart() && !broker.started()) {
      changes.add(new BrokerStarted(broker.id(), broker.epoch()));
    }
    // The link towards the broker may be broken, which shows only when the broker falls behind in
    // the metadata log. In an idle cluster, the next record could be seconds away.
    if (request.missedResponse() && sessions.hasRead(broker.id(), changes.image().nextOffset())) {
      changes.add(new NoOperation());
    }
    sessions.recordHeartbeat(broker.id(), nowNanos);
    return new SessionConfirmed(ErrorCode.NONE, sessions.timeoutMs());
  }

  /**
   * Revokes a broker's lease so that another node can take over its entities. The request is
   * rejected if either node's status has changed since the sender's metadata. A broker that has
   * returned thus keeps its lease, and two brokers cannot both revoke each other's.
   */
  public ControllerResponse revokeLease(RevokeLease request, MetadataBatchBuilder changes) {
    RegisteredBroker broker = changes.image().brokers().get(request.brokerId());
    RegisteredBroker successor = changes.image().brokers().get(request.heirId());
    long lastStatusOffset =
        Math.max(
            sessions.statusOffset(request.brokerId()), sessions.statusOffset(request.heirId()));
    if (broker == null
        || successor == null
        || successor.id() == broker.id()
        || !successor.mayHoldLease()
        || request.metadataOffset() < Math.max(firstOffset, lastStatusOffset)) {
      return reject(
          ErrorCode.INVALID_UPDATE_VERSION,
          "broker %s keeps its lease: broker %s cannot take over, or the metadata has changed",
          request.brokerId(),
          request.heirId());
    }
    if (!broker.revoked()) {
      changes.add(new LeaseRevoked(broker.id(), broker.epoch()));
    }
    return new Done(ErrorCode.NONE);
  }

  /**
   * Fences a broker whose process is reported to have exited, without waiting for its session to
   * time out. A report about an earlier process is ignored.
   */
  public ControllerResponse handleBrokerDied(BrokerDied request, MetadataBatchBuilder changes) {
    RegisteredBroker broker = changes.image().brokers().get(request.brokerId());
    if (broker != null && !broker.fenced() && broker.incarnation().equals(request.incarnation())) {
      changes.fence(Set.of(broker.id()), id -> false);
      recordStatusChanges(Set.of(broker.id()), changes);
    }
    return new Done(ErrorCode.NONE);
  }

  /**
   * Fences the brokers whose sessions have expired or whose processes have restarted. If further
   * brokers seem to have failed in the same outage, this waits until those have been heard from or
   * can be fenced too, but at most half a session timeout beyond an expiry.
   */
  public void fenceFailedBrokers(MetadataBatchBuilder changes, long nowNanos) {
    MetadataImage image = changes.image();
    Set<Integer> failed = sessions.failedBrokers(image, nowNanos);
    if (failed.isEmpty()) {
      return;
    }
    boolean mayWait = failed.stream().noneMatch(id -> sessions.isLongExpired(id, nowNanos));
    if (mayWait && OutageCheck.leavesOnlySilentReplicas(failed, image, sessions, nowNanos)) {
      return;
    }
    changes.fence(failed, id -> !sessions.isValid(id, nowNanos));
    recordStatusChanges(failed, changes);
  }

  /**
   * Records that the sessions of brokers that were reported dead have timed out. Only this allows
   * other nodes to take over their entities.
   */
  public void expireSuspectedBrokers(MetadataBatchBuilder changes, long nowNanos) {
    for (RegisteredBroker broker : changes.image().brokers().values()) {
      if (broker.isSuspected() && !sessions.isValid(broker.id(), nowNanos)) {
        changes.add(new SessionExpired(broker.id(), broker.epoch()));
        sessions.recordStatusChange(broker.id(), changes.image().nextOffset());
      }
    }
  }

  private void recordStatusChanges(Set<Integer> brokers, MetadataBatchBuilder changes) {
    brokers.forEach(id -> sessions.recordStatusChange(id, changes.image().nextOffset()));
  }

  /**
   * Returns whether a fenced broker may return to service, for which it must have read the last
   * metadata record about its own status. After a registration, it must lead with current metadata.
   * After fencing, a heartbeat that was sent before the broker died must not unfence it.
   */
  private boolean mayUnfence(RegisteredBroker broker, Heartbeat request) {
    return broker.fenced()
        && !request.wantFence()
        && !broker.shuttingDown()
        && request.metadataOffset() >= sessions.statusOffset(broker.id())
        && request.metadataOffset() > broker.epoch();
  }
}
