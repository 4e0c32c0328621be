package io.tidemark.internal.broker;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.clock.AgreedClock;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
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
  static final long HEARTBEAT_NANOS = MILLISECONDS.toNanos(400);

  /**
   * The maximum number of partitions with loaded standbys that a heartbeat lists, so that it fits into any
   * frame.
   */
  private static final int MAX_LOADED = 2_000;

  private static final int MAX_CALLING = 500;

  private static final long ANSWER_NANOS = SECONDS.toNanos(1);
  private static final long RETRY_NANOS = MILLISECONDS.toNanos(100);

  enum Phase {
    REGISTERING,
    ALIVE,
    LEAVING,
    GONE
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
  private boolean leaveRequested;
  private List<PartitionId> loaded = List.of();
  private List<PartitionId> calling = List.of();

  BrokerLifecycle(RegisterBroker registration, RequestIdGenerator ids) {
    this.registration = registration;
    this.request = new RetryState(ids);
  }

  /** A request with the ID that its response must have. */
  record Ask(long requestId, ControllerRequest request) {}

  /** Returns the registration or heartbeat that is due now, if any, and starts its timeout. */
  Optional<Ask> due(long metadataOffset, long now) {
    if (phase == Phase.GONE || !request.isDue(now)) {
      return Optional.empty();
    }
    if (!request.isOpen()) {
      clock.asked(now);
    }
    long attemptId = request.send(now + ANSWER_NANOS);
    if (phase == Phase.REGISTERING) {
      return Optional.of(new Ask(attemptId, registration.at(metadataOffset)));
    }
    Heartbeat heartbeat =
        new Heartbeat(registration.brokerId(), brokerEpoch, metadataOffset, phase == Phase.LEAVING, loaded, clock.reading(now), calling);
    return Optional.of(new Ask(attemptId, heartbeat));
  }

  /** Sets the partitions that the next heartbeats list: those whose standbys are ready to lead, and those that may be running external calls. */
  void setLoaded(Collection<PartitionId> standbys, Collection<PartitionId> withCalls) {
    calling = withCalls.stream().limit(MAX_CALLING).toList();
    loaded = standbys.stream().limit(MAX_LOADED).toList();
  }

  /**
   * Handles the response to a registration or heartbeat, and schedules the next request.
   *
   * @param freshIncarnation the ID with which to register again if the controller no longer accepts the current registration
   */
  void answered(long answeredId, ControllerResponse response, UUID freshIncarnation, long now) {
    if (!awaits(answeredId)) {
      return;
    }
    request.retryAt(now + RETRY_NANOS);
    if (response instanceof BrokerRegistered registered && registered.error() == ErrorCode.NONE) {
      brokerEpoch = registered.brokerEpoch();
      phase = leaveRequested ? Phase.LEAVING : Phase.ALIVE;
      request.end(now);
    } else if (response instanceof HeartbeatAnswered heartbeat
        && heartbeat.error() == ErrorCode.NONE) {
      clock.answered(heartbeat.time(), now);
      if (phase == Phase.LEAVING && heartbeat.mayShutdown()) {
        phase = Phase.GONE;
      }
      // Each step towards unfencing or shutting down needs a heartbeat, so send them faster then.
      boolean isInTransition = phase == Phase.LEAVING || heartbeat.fenced();
      request.end(now + (isInTransition ? RETRY_NANOS : HEARTBEAT_NANOS));
    } else if (response.error() == ErrorCode.STALE_BROKER_EPOCH
        || response.error() == ErrorCode.BROKER_ID_NOT_REGISTERED) {
      if (phase == Phase.REGISTERING) {
        register(freshIncarnation, registration.clean(), registration.lost(), now);
      } else {
        // Report no lost logs this time. The first registration reported them, and they may have
        // been restored since.
        register(freshIncarnation, /* clean= */ true, List.of(), now);
      }
    }
  }

  /** Returns whether this request is outstanding. */
  boolean awaits(long answeredId) {
    return request.awaits(answeredId);
  }

  /**
   * Registers again. Other brokers take over this broker's leaderships, or it leads again in a
   * newer epoch.
   */
  private void register(UUID freshIncarnation, boolean clean, List<PartitionId> lost, long now) {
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
            lost,
            registration.kafkaAddress(),
            registration.clientPort(),
            registration.withoutStorage(),
            0,
            registration.version(),
            registration.minLevel(),
            registration.maxLevel(),
            registration.restore());
    phase = Phase.REGISTERING;
    brokerEpoch = -1;
    request.end(now);
  }

  /** Starts a controlled shutdown. A broker that is not registered has nothing to hand over, and finishes at once. */
  void leave(long now) {
    leaveRequested = true;
    if (phase == Phase.ALIVE) {
      phase = Phase.LEAVING;
      request.end(now);
    } else if (phase == Phase.REGISTERING) {
      phase = Phase.GONE;
      request.end(now);
    }
  }

  /** Makes the outstanding request due again, because the controller has changed and the old controller may never respond. */
  void askAgain(long now) {
    if (request.isOpen()) {
      request.retryAt(now);
    }
  }

  long dueAt() {
    return request.dueAt();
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
