package io.tidemark.internal.broker;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.clock.AgreedClock;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.ReportLostLogs;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.BrokerRegistered;
import io.tidemark.internal.protocol.controller.ControllerResponse.HeartbeatAnswered;
import io.tidemark.internal.retry.RequestIdGenerator;
import io.tidemark.internal.retry.RetryState;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Registers a broker with the controller, sends its heartbeats, and negotiates its controlled
 * shutdown (KIP-631). The broker registers with a random incarnation ID, by which the controller
 * tells a retry from a new registration, and receives a broker epoch, the number that identifies
 * this registration. If the controller no longer accepts that epoch, the broker registers again
 * with a new incarnation ID.
 *
 * <p>Invariant: at most one request is outstanding. A response to any retry of that request is
 * valid, because the controller gives each incarnation only one broker epoch, and a heartbeat
 * response grants no time-limited right that could have expired in transit.
 */
final class BrokerLifecycle {
  static final long HEARTBEAT_INTERVAL_NANOS = MILLISECONDS.toNanos(400);

  /**
   * The maximum number of partitions with loaded standbys that a heartbeat lists, so that it fits
   * into any frame.
   */
  private static final int MAX_LOADED_STANDBYS = 2_000;

  private static final long REQUEST_TIMEOUT_NANOS = SECONDS.toNanos(1);
  private static final long RETRY_BACKOFF_NANOS = MILLISECONDS.toNanos(100);

  enum Phase {
    REGISTERING,
    ALIVE,
    SHUTTING_DOWN,
    SHUT_DOWN
  }

  private final RetryState request;
  private RegisterBroker registration;

  /**
   * Supplies the clock reading for each heartbeat, and tracks the cluster's time from the
   * responses.
   */
  final AgreedClock clock = new AgreedClock();

  private Phase phase = Phase.REGISTERING;
  private long brokerEpoch = -1;
  private boolean isShutdownRequested;
  private List<PartitionId> loadedStandbys = List.of();

  BrokerLifecycle(RegisterBroker registration, RequestIdGenerator requestIds) {
    this.registration = registration;
    this.request = new RetryState(requestIds);
  }

  /** A request with the ID that its response must have. */
  record OutgoingRequest(long requestId, ControllerRequest request) {}

  /**
   * Returns the registration or heartbeat that is due now, if any, and starts its timeout.
   *
   * @param wantFence whether a heartbeat asks the controller not to unfence this broker yet
   */
  Optional<OutgoingRequest> pollRequest(long metadataOffset, boolean wantFence, long nowNanos) {
    if (phase == Phase.SHUT_DOWN || !request.isDue(nowNanos)) {
      return Optional.empty();
    }
    if (!request.isOpen()) {
      clock.recordHeartbeatSent(nowNanos);
    }
    long attemptId = request.beginAttempt(nowNanos + REQUEST_TIMEOUT_NANOS);
    if (phase == Phase.REGISTERING) {
      return Optional.of(new OutgoingRequest(attemptId, nextRegistrationRequest(metadataOffset)));
    }
    Heartbeat heartbeat =
        new Heartbeat(
            registration.brokerId(),
            brokerEpoch,
            metadataOffset,
            wantFence,
            phase == Phase.SHUTTING_DOWN,
            loadedStandbys,
            clock.readingForHeartbeat(nowNanos));
    return Optional.of(new OutgoingRequest(attemptId, heartbeat));
  }

  /** Returns the registration, or first a part of the lost logs if they do not fit into it. */
  private ControllerRequest nextRegistrationRequest(long metadataOffset) {
    RegisterBroker current = registration.withMetadataOffset(metadataOffset);
    return current.lost().size() <= RegisterBroker.MAX_LOST
        ? current
        : new ReportLostLogs(current.withLostLogs(0, RegisterBroker.MAX_LOST));
  }

  /** Sets the partitions whose standbys are ready to lead, which the next heartbeats list. */
  void setLoadedStandbys(Collection<PartitionId> standbys) {
    loadedStandbys = standbys.stream().limit(MAX_LOADED_STANDBYS).toList();
  }

  /**
   * Handles the response to a registration or heartbeat, and schedules the next request.
   *
   * @param freshIncarnation the ID with which to register again if the controller no longer accepts
   *     the current registration
   */
  void handleResponse(
      long requestId, ControllerResponse response, UUID freshIncarnation, long nowNanos) {
    if (!awaits(requestId)) {
      return;
    }
    request.retryAt(nowNanos + RETRY_BACKOFF_NANOS);
    if (response instanceof BrokerRegistered registered && registered.error() == ErrorCode.NONE) {
      brokerEpoch = registered.brokerEpoch();
      phase = isShutdownRequested ? Phase.SHUTTING_DOWN : Phase.ALIVE;
      request.complete(nowNanos);
    } else if (response instanceof ControllerResponse.Done) {
      // The controller has recorded the first part of the lost logs.
      registration = registration.withLostLogs(RegisterBroker.MAX_LOST, registration.lost().size());
      request.complete(nowNanos);
    } else if (response instanceof HeartbeatAnswered heartbeat
        && heartbeat.error() == ErrorCode.NONE) {
      clock.handleMedian(heartbeat.time(), nowNanos);
      if (phase == Phase.SHUTTING_DOWN && heartbeat.mayShutdown()) {
        phase = Phase.SHUT_DOWN;
      }
      // Each step towards serving or shutting down needs a heartbeat, so send them faster then.
      boolean isInTransition =
          phase == Phase.SHUTTING_DOWN || heartbeat.fenced() || !clock.offsets().isKnown();
      request.complete(
          nowNanos + (isInTransition ? RETRY_BACKOFF_NANOS : HEARTBEAT_INTERVAL_NANOS));
    } else if (response.error() == ErrorCode.STALE_BROKER_EPOCH
        || response.error() == ErrorCode.BROKER_ID_NOT_REGISTERED) {
      if (phase == Phase.REGISTERING) {
        registerAgain(freshIncarnation, registration.clean(), registration.lost(), nowNanos);
      } else {
        // Report no lost logs this time. The first registration reported them, and they may have
        // been restored since.
        registerAgain(freshIncarnation, /* clean= */ true, List.of(), nowNanos);
      }
    }
  }

  /** Returns whether this request is outstanding. */
  boolean awaits(long requestId) {
    return request.awaitsResponse(requestId);
  }

  /**
   * Registers again. Other brokers take over this broker's leaderships, or it leads again in a
   * newer epoch.
   */
  private void registerAgain(
      UUID freshIncarnation, boolean clean, List<PartitionId> lostLogs, long nowNanos) {
    registration =
        new RegisterBroker(
            registration.brokerId(),
            freshIncarnation,
            registration.directoryId(),
            registration.clusterId(),
            registration.address(),
            registration.livenessPort(),
            registration.rack(),
            registration.maxMessageBytes(),
            clean,
            lostLogs,
            registration.kafkaAddress(),
            registration.clientPort(),
            registration.withoutStorage(),
            0,
            registration.version(),
            registration.minLevel(),
            registration.maxLevel(),
            registration.restore(),
            registration.withoutServices());
    phase = Phase.REGISTERING;
    brokerEpoch = -1;
    request.complete(nowNanos);
  }

  /**
   * Starts a controlled shutdown. A broker that is not registered has nothing to hand over, and
   * finishes at once.
   */
  void beginShutdown(long nowNanos) {
    isShutdownRequested = true;
    if (phase == Phase.ALIVE) {
      phase = Phase.SHUTTING_DOWN;
      request.complete(nowNanos);
    } else if (phase == Phase.REGISTERING) {
      phase = Phase.SHUT_DOWN;
      request.complete(nowNanos);
    }
  }

  /**
   * Makes the outstanding request due again, because the controller has changed and the old
   * controller may never respond.
   */
  void retryNow(long nowNanos) {
    if (request.isOpen()) {
      request.retryAt(nowNanos);
    }
  }

  long nextRequestNanos() {
    return request.nextSendAt();
  }

  Phase phase() {
    return phase;
  }

  int brokerId() {
    return registration.brokerId();
  }

  UUID incarnation() {
    return registration.incarnation();
  }

  /** Returns the epoch of this broker's registration, or −1 while it is not registered. */
  long brokerEpoch() {
    return brokerEpoch;
  }
}
