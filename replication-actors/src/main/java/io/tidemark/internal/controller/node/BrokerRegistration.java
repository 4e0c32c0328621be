package io.tidemark.internal.controller.node;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.PartitionLeaderElection.Loss;
import io.tidemark.internal.controller.recovery.ForcedQuorumRecovery;
import io.tidemark.internal.controller.recovery.StartupRestoreChanges;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.BrokerRegistered;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Registers and unregisters brokers on the active controller (KIP-631). Each start of a broker's
 * process must register and gets a new broker epoch, which lets the controller reject requests from
 * the previous process.
 *
 * <p>A restarted broker may have lost records, so it never continues to lead in an old leader
 * epoch. If it may have lost acknowledged records, it also stops being an eligible leader replica,
 * that is, one that may be elected although it has left the ISR (KIP-966). The registration is
 * written only after all of these changes. If the controller fails before that, the broker is still
 * fenced, and its next attempt completes them.
 */
public final class BrokerRegistration {
  public static final int MAX_BROKERS = 1_000;

  /**
   * The format of a Kafka listener's address. It is validated here, because the address is passed
   * on to Kafka clients unchanged.
   */
  private static final Pattern KAFKA_ADDRESS = Pattern.compile("(\\S{1,255}:\\d{1,5})?");

  private static final Pattern VERSION = Pattern.compile("\\p{Graph}{0,100}");

  private final BrokerSessions sessions;

  public BrokerRegistration(BrokerSessions sessions) {
    this.sessions = sessions;
  }

  /**
   * Registers a broker's process and fences its previous one, or rejects the request, for example
   * because a running node has the same ID. A retry from the same process gets the same broker
   * epoch.
   */
  public ControllerResponse register(
      RegisterBroker request, MetadataBatchBuilder changes, long nowNanos) {
    int id = request.brokerId();
    ControllerResponse response = prepareRegistration(request, changes, nowNanos);
    if (response != null) {
      return response;
    }
    sessions.recordHeartbeat(id, nowNanos);
    changes.addStep(batch -> addRegistration(request, batch));
    if (!changes.isComplete()) {
      // The broker epoch is the offset of a record that is not written yet. A retry finds it.
      return reject(ErrorCode.BROKER_NOT_AVAILABLE, "broker %s is being registered; ask again", id);
    }
    return new BrokerRegistered(ErrorCode.NONE, changes.image().requireBroker(id).epoch());
  }

  /**
   * Handles a part of a broker's lost logs like a registration, but leaves the broker unregistered.
   */
  public ControllerResponse recordLostLogs(
      RegisterBroker request, MetadataBatchBuilder changes, long nowNanos) {
    ControllerResponse response = prepareRegistration(request, changes, nowNanos);
    return response != null ? response : new ControllerResponse.Done(ErrorCode.NONE);
  }

  /**
   * Checks a registration, and fences the broker's previous process. Returns the response to a
   * retry or an invalid request, and otherwise null.
   */
  private @Nullable ControllerResponse prepareRegistration(
      RegisterBroker request, MetadataBatchBuilder changes, long nowNanos) {
    if (isMalformed(request)) {
      return reject(ErrorCode.INVALID_REQUEST, "incomplete broker registration: %s", request);
    }
    int id = request.brokerId();
    UUID cluster = changes.image().clusterId();
    if (request.clusterId() != null && !request.clusterId().equals(cluster)) {
      return reject(
          ErrorCode.INCONSISTENT_CLUSTER_ID,
          "the directory of broker %s belongs to cluster %s, but this is cluster %s; either give the"
              + " broker an empty directory, or configure the voters of its own cluster",
          id,
          request.clusterId(),
          cluster == null ? "(no cluster ID yet)" : cluster);
    }
    Optional<String> incompatibility =
        request
            .buildVersion()
            .describeIncompatibility("the cluster", changes.image().features().level());
    if (incompatibility.isPresent()) {
      return reject(ErrorCode.UNSUPPORTED_VERSION, "%s", incompatibility.get());
    }
    RegisteredBroker existing = changes.image().brokers().get(id);
    if (existing == null && changes.image().brokers().size() >= MAX_BROKERS) {
      return reject(
          ErrorCode.INVALID_REQUEST,
          "the cluster already has the maximum of %s brokers",
          MAX_BROKERS);
    }
    if (existing != null && existing.incarnation().equals(request.incarnation())) {
      sessions.recordHeartbeat(id, nowNanos);
      return new BrokerRegistered(ErrorCode.NONE, existing.epoch());
    }
    if (existing != null
        && !existing.directoryId().equals(request.directoryId())
        && keepsItsId(existing, nowNanos)) {
      // Only a node with a new data directory is rejected permanently, because a node with data may
      // be the rightful owner of the broker ID.
      boolean isFinal =
          request.clusterId() == null
              && !request.address().equals(existing.address())
              && sessions.detectDuplicate(id, request.incarnation(), nowNanos);
      return reject(
          isFinal ? ErrorCode.FENCED_INSTANCE_ID : ErrorCode.DUPLICATE_BROKER_REGISTRATION,
          "broker %s is already running at %s with directory %s; stop that broker, or use another id for this one",
          id,
          existing.address(),
          existing.directoryId());
    }
    if (existing != null && request.metadataOffset() <= existing.epoch()) {
      // Keep a delayed request of a dead process from replacing its successor's registration. The
      // dead process cannot have read that registration.
      return reject(
          ErrorCode.INVALID_UPDATE_VERSION,
          "broker %s has not read its last registration at offset %s yet; try again",
          id,
          existing.epoch());
    }
    if (request.withoutStorage() && !changes.image().partitionsOn(id).isEmpty()) {
      return reject(
          ErrorCode.DUPLICATE_BROKER_REGISTRATION,
          "broker %s has replicas, so it cannot run without storage; drain it first, or remove this node's id from its settings",
          id);
    }
    if (existing != null) {
      if (OutageCheck.leavesOnlySilentReplicas(Set.of(id), changes.image(), sessions, nowNanos)) {
        sessions.recordRestart(id);
        return reject(
            ErrorCode.BROKER_NOT_AVAILABLE,
            "broker %s can register when the controller knows which other brokers have failed with it; try again",
            id);
      }
      fencePreviousProcess(existing, request, changes);
    }
    return null;
  }

  /** Adds the registration, whose offset becomes the broker epoch. */
  private void addRegistration(RegisterBroker request, MetadataBatchBuilder changes) {
    int id = request.brokerId();
    changes.add(
        new MetadataRecord.BrokerRegistered(
            id,
            request.incarnation(),
            request.directoryId(),
            request.address(),
            request.livenessPort(),
            request.rack(),
            request.maxMessageBytes(),
            request.kafkaAddress(),
            request.clientPort(),
            request.version(),
            request.minLevel(),
            request.maxLevel()));
    changes.changeNode(
        id,
        node -> node.with(modeOf(request, node.mode())).withServices(!request.withoutServices()));
    StartupRestoreChanges.recordRestoreOrder(id, request.restore(), changes);
    sessions.recordStatusChange(id, changes.image().nextOffset());
  }

  /**
   * Returns whether a process with another data directory must not replace this broker. A report of
   * the broker's death does not free its ID, because a duplicate could otherwise displace a running
   * node whose proxy restarts.
   */
  private boolean keepsItsId(RegisteredBroker broker, long nowNanos) {
    boolean mayReturn = broker.isSuspected() && !broker.shuttingDown();
    return (!broker.fenced() || mayReturn) && sessions.isValid(broker.id(), nowNanos);
  }

  /** Fences a restarted broker's previous process, and records what its replicas may have lost. */
  private void fencePreviousProcess(
      RegisteredBroker previous, RegisterBroker request, MetadataBatchBuilder changes) {
    int id = previous.id();
    if (!previous.fenced()) {
      changes.add(new MetadataRecord.BrokerFenced(id, previous.epoch(), /* expired= */ false));
      sessions.recordStatusChange(id, changes.image().nextOffset());
    }
    boolean hasOtherDirectory = !previous.directoryId().equals(request.directoryId());
    if (hasOtherDirectory && !previous.revoked()) {
      // The previous process may only have paused. It must not renew its lease before the last
      // batch replaces it, because the new process gets one at once.
      changes.add(new MetadataRecord.LeaseRevoked(id, previous.epoch()));
    }
    Set<PartitionId> missingLogs = new HashSet<>(request.lost());
    Loss lossOfRestart = request.clean() ? Loss.NOTHING : Loss.UNFLUSHED_WRITES;
    for (PartitionId partition : changes.image().partitionsOn(id)) {
      boolean hasLostLog = hasOtherDirectory || missingLogs.contains(partition);
      Loss loss = hasLostLog ? Loss.WHOLE_LOG : lossOfRestart;
      changes.addStep(
          batch -> {
            batch.reelect(
                partition, (election, state) -> election.handleBrokerRestart(state, id, loss));
            if (hasLostLog) {
              ForcedQuorumRecovery.handleLostLog(id, partition, batch);
            }
          });
    }
  }

  /**
   * Unregisters a broker. The request is rejected until its session has expired, because other
   * nodes assume that an unregistered broker holds no lease. An unknown ID succeeds, because the
   * request may be a retry.
   */
  public ControllerResponse unregister(int id, MetadataBatchBuilder changes, long nowNanos) {
    RegisteredBroker existing = changes.image().brokers().get(id);
    if (existing == null) {
      return new ControllerResponse.Done(ErrorCode.NONE);
    }
    var replicas = changes.image().partitionsOn(id);
    if (!replicas.isEmpty()) {
      return reject(
          ErrorCode.INVALID_REQUEST,
          "broker %s still has %s replicas, such as %s; drain it first",
          id,
          replicas.size(),
          changes.image().nameOf(replicas.get(0)));
    }
    if (sessions.isValid(id, nowNanos) || !existing.fenced()) {
      return reject(
          ErrorCode.INVALID_REQUEST,
          "broker %s may still run; stop it, wait %s ms, and try again",
          id,
          sessions.timeoutMs());
    }
    changes.add(new MetadataRecord.BrokerUnregistered(id, existing.epoch()));
    StartupRestoreChanges.recordRestoreOrder(id, RestoreOrder.NONE, changes);
    sessions.forget(id);
    return new ControllerResponse.Done(ErrorCode.NONE);
  }

  /** Returns the node's mode after its registration. A draining node stays draining. */
  private static NodeState.Mode modeOf(RegisterBroker request, NodeState.Mode before) {
    if (request.withoutStorage()) {
      return NodeState.Mode.NO_STORAGE;
    }
    return before == NodeState.Mode.NO_STORAGE ? NodeState.Mode.ACTIVE : before;
  }

  private static boolean isMalformed(RegisterBroker request) {
    return request.brokerId() < 0
        || request.incarnation() == null
        || request.directoryId() == null
        || request.address() == null
        || request.livenessPort() < 0
        || request.livenessPort() > 65_535
        || request.clientPort() < 0
        || request.clientPort() > 65_535
        || request.maxMessageBytes() <= 0
        || request.version() == null
        || !VERSION.matcher(request.version()).matches()
        || request.minLevel() < 0
        || request.maxLevel() < request.minLevel()
        || request.lost() == null
        || request.restore() == null
        || request.kafkaAddress() == null
        || !KAFKA_ADDRESS.matcher(request.kafkaAddress()).matches();
  }
}
