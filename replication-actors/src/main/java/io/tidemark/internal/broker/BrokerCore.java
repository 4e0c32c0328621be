package io.tidemark.internal.broker;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import io.tidemark.internal.clock.AgreedClock;
import java.util.Optional;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.BrokerEffect.AskController;
import io.tidemark.internal.broker.BrokerEffect.Report;
import io.tidemark.internal.clock.AgreedTimeOffsets;
import io.tidemark.internal.controller.config.FeatureLevelChanges;
import io.tidemark.internal.metadata.FeaturesImage;
import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.BrokerDied;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateInternalTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.ResignController;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.replica.model.PartitionView;
import io.tidemark.internal.replica.model.ReplicaNotice;
import io.tidemark.internal.retry.RequestIdGenerator;
import io.tidemark.internal.retry.RetryState;
import io.tidemark.internal.version.RequiredFeatureLevel;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.BrokerMessage.TopicsListed;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Makes the decisions of a node's broker, which manages the node's partition replicas. It registers
 * with the controller, sends heartbeats, starts and removes replicas as the cluster metadata
 * changes, reacts to log and disk failures, and forwards requests to the controller.
 *
 * <p>The controller does not send its decisions to the replicas. When it elects a partition leader or changes an ISR,
 * it writes a record to the metadata log. Each broker sees that record once it is committed, and
 * sends its own replica a {@link PartitionView}, which has the partition's leader, ISR and settings.
 * The replica then leads or follows accordingly.
 *
 * <p>This class turns each {@link BrokerInput} into a list of effects and has no clock, randomness
 * or I/O of its own, so the same code runs in {@code BrokerActor} and in the simulator. Start with
 * {@link #on}.
 */
public final class BrokerCore {
  /** The interval between {@link BrokerInput.TimePassed} inputs while the broker is busy. */
  public static final long TICK_NANOS = BrokerTickSchedule.BUSY_NANOS;

  /** The interval at which a report of a storage problem is repeated if it gets no response. */
  private static final long REPORT_AGAIN_NANOS = SECONDS.toNanos(1);

  /** The pause after the response to such a report, in which its result can reach the metadata. */
  private static final long ASK_AGAIN_NANOS = MILLISECONDS.toNanos(100);

  /**
   * The minimum time between requests to create an internal topic, which lets the controller
   * respond first.
   */
  private static final long CREATE_AGAIN_NANOS = SECONDS.toNanos(2);

  /**
   * The identity, settings and disk contents with which a broker starts.
   *
   * @param registration the request with which this broker registers with the controller
   * @param stored the partitions that have a log on this broker's disk
   * @param quarantined the partitions whose damaged log has been moved to the quarantine folder
   * @param voters the number of voters in the controller quorum, which is the minimum number of brokers
   * @param flushTimeMaxMs how long a write or flush may last before the disk counts as hanging
   * @param uuids generates the random IDs of registrations and topics
   */
  public record Setup(
      RegisterBroker registration,
      Collection<PartitionId> stored,
      Collection<PartitionId> quarantined,
      int voters,
      long flushTimeMaxMs,
      Supplier<UUID> uuids) {}

  private final int voters;
  private final Supplier<UUID> uuids;
  private final BrokerLifecycle lifecycle;
  private final PartitionViewTracker views;
  private final LogFailureTracker logFailures;
  private final DamagedLogRepairer repairs;
  private final DiskHealthMonitor disk;
  private final ControllerRequestForwarder forwarder;
  private final BrokerMetadataCache metadataCache = new BrokerMetadataCache();
  private final ReadinessReporter readiness;
  private final BrokerTickSchedule ticks = new BrokerTickSchedule();
  private final DeletedTopicNames deletedTopics = new DeletedTopicNames();

  /** The replicas being removed whose logs may be the last copy of committed records. */
  private final Set<PartitionId> logsToKeep = new HashSet<>();

  /** The latest committed cluster metadata that this broker has received. */
  private MetadataImage image = MetadataImage.EMPTY;

  private final RequestIdGenerator ids = new RequestIdGenerator(1);

  // The last report of storage problems that was sent to the controller, and its retries.
  private final RetryState reporting = new RetryState(ids);
  private @Nullable ControllerRequest lastReport;

  private long resignAt;
  private long createInternalAt;

  /** Whether a controlled shutdown has been requested, and its completion not yet announced. */
  private boolean leaveRequested;

  private @Nullable ControllerResponse lastRefusal;

  public BrokerCore(Setup setup) {
    int self = setup.registration().brokerId();
    this.voters = setup.voters();
    this.uuids = setup.uuids();
    this.lifecycle = new BrokerLifecycle(setup.registration(), ids);
    this.views = new PartitionViewTracker(self, setup.stored(), this::mayTake);
    this.logFailures = new LogFailureTracker(self);
    this.repairs = new DamagedLogRepairer(self, setup.quarantined());
    this.disk = new DiskHealthMonitor(self, MILLISECONDS.toNanos(setup.flushTimeMaxMs()));
    this.forwarder = new ControllerRequestForwarder(ids);
    this.readiness = new ReadinessReporter(self, voters);
  }

  /**
   * Handles one input, and returns the effects that the caller must execute in order.
   *
   * @param now the time on a monotonic clock, which must not be negative
   */
  public List<BrokerEffect> on(BrokerInput input, long now) {
    List<BrokerEffect> out = new ArrayList<>();
    if (input instanceof BrokerInput.MetadataChanged changed) {
      metadataChanged(changed.change().since(image), now, out);
    } else if (input instanceof BrokerInput.TimePassed) {
      timePassed(now, out);
    } else if (input instanceof BrokerInput.ControllerMoved moved) {
      controllerMoved(moved, now, out);
    } else if (input instanceof BrokerInput.ControllerAnswered received) {
      answered(received.requestId(), received.response(), now, out);
    } else if (input instanceof BrokerInput.ClockRead reading) {
      handleClockReading(reading.wallClockMs(), now, out);
    } else if (input instanceof BrokerInput.StandbysLoaded standbys) {
      lifecycle.setLoaded(standbys.partitions(), standbys.calling());
    } else if (input instanceof BrokerInput.LeaveRequested) {
      beginControlledShutdown(now, out);
    } else if (input instanceof BrokerInput.Requested received) {
      requested(received.token(), received.request(), now, out);
    } else if (input instanceof BrokerInput.TopicRequested lookup) {
      autoCreateTopic(lookup.topic(), now, out);
    } else if (input instanceof BrokerInput.PeerDied died) {
      reportDead(died.brokerId(), died.incarnation(), now, out);
    } else {
      handleStorageInput(input, now, out);
    }
    ticks.ran(input, out, now);
    return out;
  }

  /** Handles the inputs about the disk's health, and about deleting and repairing logs. */
  private void handleStorageInput(BrokerInput input, long now, List<BrokerEffect> out) {
    if (input instanceof BrokerInput.ReplicaErased erased) {
      erased(erased.partition(), out);
    } else if (input instanceof BrokerInput.DiskChecked check) {
      diskChecked(check, now, out);
    } else if (input instanceof BrokerInput.RepairProgressed progress) {
      repairProgressed(progress, now, out);
    } else if (input instanceof BrokerInput.RangeRequested request) {
      DamagedLogRepairer.supply(request, image, out);
    } else if (input instanceof BrokerInput.RangeFetched response) {
      repairs.fetched(response, image, now, out);
    } else if (input instanceof BrokerInput.LogQuarantined log) {
      logQuarantined(log.partition(), now, out);
    } else {
      throw new IllegalArgumentException("unknown input " + input);
    }
  }

  /** Handles a notice from one of this broker's replicas, and returns the effects like {@link #on}. */
  public List<BrokerEffect> noticed(ReplicaNotice notice, long now) {
    List<BrokerEffect> out = new ArrayList<>();
    ticks.busy(now);
    if (notice instanceof ReplicaNotice.ViewTaken applied) {
      views.confirmed(applied.partition(), applied.view());
      // The number of unconfirmed views is limited, so another view may have been waiting.
      sendViews(now, out);
    } else if (notice instanceof ReplicaNotice.ReplicaRemoved removed) {
      replicaRemoved(removed, out);
    } else if (notice instanceof ReplicaNotice.ReplicaFailed failure) {
      replicaFailed(failure, now, out);
    } else if (notice instanceof ReplicaNotice.ReplicaRecovered recovered) {
      replicaRecovered(recovered.partition(), now, out);
    } else if (notice instanceof ReplicaNotice.DiskIsSlow) {
      disk.onSlowWrite(now);
    } else if (notice instanceof ReplicaNotice.DamageFound damage) {
      damageFound(damage, now, out);
    } else {
      throw new IllegalArgumentException("unknown notice " + notice);
    }
    return out;
  }

  /**
   * Does all periodic work and all retries that are due. This runs on each tick, and after the inputs
   * that make such work due at once.
   */
  private void timePassed(long now, List<BrokerEffect> out) {
    maybeRegisterOrHeartbeat(now, out);
    reportReplicas(now, out);
    forwarder.timePassed(now, out);
    repair(now, out);
    restartFailedReplicas(now);
    notifyReplicas(now, out);
    if (!leaveRequested && !isGone()) {
      readiness.report(image, brokerEpoch(), now).ifPresent(out::add);
    }
    maybeCompleteShutdown(out);
  }

  // Applying the metadata to the replicas

  private void metadataChanged(MetadataChange change, long now, List<BrokerEffect> out) {
    image = change.after();
    metadataCache.imageChanged(image, self(), lifecycle.incarnation());
    deletedTopics.changed(change);
    views.changed(change);
    logFailures.changed(change);
    readiness.changed(change);
    notifyReplicas(now, out);
  }

  /**
   * Brings the local replicas in line with the metadata: removes those that are no longer assigned
   * to this broker, and starts or updates the others.
   */
  private void notifyReplicas(long now, List<BrokerEffect> out) {
    if (isGone()) {
      return;
    }
    // A removal first stops the replica and then erases its log. Each of the two steps is repeated
    // until it is confirmed.
    for (PartitionId partition : views.obsolete(image, brokerEpoch(), now)) {
      if (views.isErasing(partition)) {
        out.add(new BrokerEffect.EraseLog(partition, logsToKeep.contains(partition)));
      } else {
        out.add(new BrokerEffect.Remove(partition));
      }
    }
    sendViews(now, out);
  }

  /** Sends a replica its leader, ISR and settings if they have changed or are still unconfirmed. */
  private void sendViews(long now, List<BrokerEffect> out) {
    if (isGone()) {
      // A view would start its replica again after the shutdown has stopped it.
      return;
    }
    for (PartitionView view : views.due(image, brokerEpoch(), now).values()) {
      out.add(new BrokerEffect.TakeView(view));
    }
  }

  /**
   * Returns whether a replica may be sent this view, which starts the replica if it is not running.
   * A recent failure, a repair or the deletion of its log can require it to stay stopped.
   */
  private boolean mayTake(PartitionView view) {
    return logFailures.mayTake(view)
        && !repairs.holdsBack(view.partition())
        && !views.isErasing(view.partition());
  }

  /** Erases the log of a removed replica, now that the replica has stopped. */
  private void replicaRemoved(ReplicaNotice.ReplicaRemoved removed, List<BrokerEffect> out) {
    PartitionId partition = removed.partition();
    if (!views.stopped(partition)) {
      // The notice is a duplicate, or the partition has been assigned to this broker again.
      return;
    }
    if (removed.wasAheadOfLeader() && !image.isDeleted(partition)) {
      logsToKeep.add(partition);
      String message =
          "The replica of %s was removed from broker %s, but has committed records that its leader lacks. The broker moves its log to the folder 'kept' in its storage directory, and never deletes it";
      out.add(Report.error(message.formatted(nameOf(partition), self())));
    }
    repairs.removed(partition, out);
    out.add(new BrokerEffect.EraseLog(partition, logsToKeep.contains(partition)));
  }

  /** Forgets a removed replica once its log is erased, so that a new one can start in its place. */
  private void erased(PartitionId partition, List<BrokerEffect> out) {
    logsToKeep.remove(partition);
    views.removed(partition);
    logFailures.removed(partition);
    repairs.removed(partition, out);
  }

  // Registration, heartbeats and controlled shutdown

  private void maybeRegisterOrHeartbeat(long now, List<BrokerEffect> out) {
    // While no controller is reachable, the request is treated as lost and is repeated later.
    lifecycle
        .due(image.nextOffset(), now)
        .filter(attempt -> forwarder.isReachable())
        .ifPresent(attempt -> out.add(new AskController(attempt.requestId(), attempt.request())));
  }

  /** Resends all outstanding requests to a new controller, because the old one may never respond. */
  private void controllerMoved(
      BrokerInput.ControllerMoved moved, long now, List<BrokerEffect> out) {
    metadataCache.controllerMoved(moved.leader());
    forwarder.controllerMoved(moved.reachable(), now, out);
    if (moved.reachable()) {
      lifecycle.askAgain(now);
      reporting.retryAt(now);
      timePassed(now, out);
    }
  }

  /** Passes the controller's response to the part of the broker that sent the request. */
  private void answered(
      long requestId, ControllerResponse response, long now, List<BrokerEffect> out) {
    if (reporting.awaits(requestId)) {
      // Errors need no handling, because the report is repeated until the metadata reflects it.
      reporting.end(now + ASK_AGAIN_NANOS);
    } else if (lifecycle.awaits(requestId)) {
      handleLifecycleResponse(requestId, response, now, out);
    } else {
      forwarder.answered(requestId, response, now, out);
    }
  }

  /** Handles the controller's response to a registration or a heartbeat. */
  private void handleLifecycleResponse(
      long requestId, ControllerResponse response, long now, List<BrokerEffect> out) {
    BrokerLifecycle.Phase previousPhase = lifecycle.phase();
    if (previousPhase == BrokerLifecycle.Phase.REGISTERING
        && response instanceof ControllerResponse.Failed rejection) {
      reportRejection(rejection, out);
    }
    lifecycle.answered(requestId, response, anotherIncarnation(), now);
    if (lifecycle.phase() != previousPhase) {
      if (isGone()) {
        out.add(Report.info("Node %s has handed over its leaderships and stops".formatted(self())));
      }
      // Replicas start only once the broker knows its broker epoch, and the metadata with the
      // registration may have arrived before this response.
      notifyReplicas(now, out);
    }
    timePassed(now, out);
  }

  /** Logs why the controller rejects the registration, and tells the node if retries cannot help. */
  private void reportRejection(ControllerResponse.Failed rejection, List<BrokerEffect> out) {
    ErrorCode error = rejection.error();
    boolean needsAttention = isPermanentRejection(error) || isTemporary(error);
    // The registration is retried several times a second, so log each reason only once.
    if (!needsAttention || rejection.equals(lastRefusal)) {
      return;
    }
    lastRefusal = rejection;
    out.add(Report.error("the controller rejects this broker: " + rejection.message()));
    if (isPermanentRejection(error)) {
      out.add(new BrokerEffect.RegistrationRejected(error, rejection.message()));
    }
  }

  private static boolean isPermanentRejection(ErrorCode error) {
    return error == ErrorCode.INCONSISTENT_CLUSTER_ID
        || error == ErrorCode.UNSUPPORTED_VERSION
        || error == ErrorCode.FENCED_INSTANCE_ID;
  }

  /** Returns whether a registration is rejected only until another node stops or restarts. */
  private static boolean isTemporary(ErrorCode error) {
    return error == ErrorCode.DUPLICATE_BROKER_REGISTRATION
        || error == ErrorCode.INCONSISTENT_VOTER_SET;
  }

  /**
   * Generates the incarnation ID to use if this broker has to register again. Its lower 64 bits
   * identify the process, and stay the same.
   */
  private UUID anotherIncarnation() {
    UUID random = uuids.get();
    return new UUID(
        random.getMostSignificantBits() ^ random.getLeastSignificantBits(),
        lifecycle.incarnation().getLeastSignificantBits());
  }

  /** Records the wall clock for the next heartbeat, and logs if it drifts from the other nodes'. */
  private void handleClockReading(long wallClockMs, long now, List<BrokerEffect> out) {
    AgreedClock clock = lifecycle.clock;
    clock.read(wallClockMs, now).ifPresent(message -> out.add(new Report(clock.isWrong(), message)));
  }

  /** Asks the controller, through the heartbeats, to move this broker's leaderships elsewhere. */
  private void beginControlledShutdown(long now, List<BrokerEffect> out) {
    leaveRequested = true;
    lifecycle.leave(now);
    timePassed(now, out);
  }

  /** Stops the replicas once the controller has allowed the requested shutdown. */
  private void maybeCompleteShutdown(List<BrokerEffect> out) {
    if (isGone() && leaveRequested) {
      leaveRequested = false;
      views.started().forEach(partition -> out.add(new BrokerEffect.Stop(partition)));
      out.add(new BrokerEffect.Left());
    }
  }

  // Forwarding requests to the controller

  /**
   * Forwards a request, such as a client's topic creation or a leader's ISR change, to the
   * controller. A request that is too new for the cluster's feature level is rejected here, because
   * a controller of an older release would never respond to it.
   */
  private void requested(long token, ControllerRequest request, long now, List<BrokerEffect> out) {
    int requiredLevel = RequiredFeatureLevel.of(request);
    FeaturesImage features = image.versions();
    boolean isTooNew =
        metadataCache.isCurrent() && !features.allows(requiredLevel) && requiredLevel > features.commonLevel();
    if (isTooNew) {
      String requestName = request.getClass().getSimpleName();
      out.add(new BrokerEffect.Answer(token, FeatureLevelChanges.tooEarly(requestName, requiredLevel, features)));
    } else {
      forwarder.ask(token, request, now, out);
    }
  }

  /** Creates an internal topic, such as that of consumer groups, when a client first needs it. */
  private void autoCreateTopic(@Nullable String topic, long now, List<BrokerEffect> out) {
    if (topic == null || !TopicName.INTERNAL.contains(topic)) {
      return;
    }
    if (metadataCache.lacks(topic) && now >= createInternalAt) {
      createInternalAt = now + CREATE_AGAIN_NANOS;
      var request = new CreateInternalTopic(topic, uuids.get(), CreateInternalTopic.PARTITIONS, voters);
      forwarder.ask(ControllerRequestForwarder.NO_TOKEN, request, now, out);
    }
  }

  /**
   * Tells the controller that another broker's process has exited, so that the failover need not
   * wait for missed heartbeats.
   */
  private void reportDead(int brokerId, UUID incarnation, long now, List<BrokerEffect> out) {
    forwarder.ask(ControllerRequestForwarder.NO_TOKEN, new BrokerDied(brokerId, incarnation), now, out);
  }

  // Failed logs and degraded disks

  /** Takes a replica offline because its log has failed, and schedules its restart. */
  private void replicaFailed(
      ReplicaNotice.ReplicaFailed failure, long now, List<BrokerEffect> out) {
    PartitionId partition = failure.partition();
    if (failure.damaged()) {
      repairs.failed(partition);
    }
    boolean isNewFailure = logFailures.failed(partition, failure.ledEpoch(), failure.reason(), now);
    if (isNewFailure) {
      String message =
          "Replica of %s on broker %s is offline because its log failed: %s. All other replicas"
              + " keep working. The broker retries this one after 1 s, then less often, up to once"
              + " a minute";
      out.add(Report.error(message.formatted(nameOf(partition), self(), failure.reason())));
    }
    reportReplicas(now, out);
  }

  /** Restarts the failed replicas whose backoff has expired, by having their views sent again. */
  private void restartFailedReplicas(long now) {
    for (PartitionId partition : logFailures.dueForRestart(now)) {
      if (!repairs.hasBegun(partition)) {
        views.forget(partition);
      }
    }
  }

  /** Records that a replica has recovered its log, at its first start or after a failure. */
  private void replicaRecovered(PartitionId partition, long now, List<BrokerEffect> out) {
    repairs.recovered(partition);
    if (repairs.hasBegun(partition)) {
      // The log is about to be replaced by an empty one, so the replica must stay offline.
      return;
    }
    boolean wasOffline = logFailures.recovered(partition, now);
    if (wasOffline) {
      String message = "Replica of %s on broker %s is online again: its log was recovered";
      out.add(Report.info(message.formatted(nameOf(partition), self())));
    }
  }

  /** Reacts to the periodic check of whether the disk is full or its writes hang. */
  private void diskChecked(BrokerInput.DiskChecked check, long now, List<BrokerEffect> out) {
    boolean hasHealthChanged = disk.checked(check, now, out);
    if (hasHealthChanged) {
      logFailures.changed();
    }
    if (check.full()) {
      repairs.makeRoom(now, out);
    }
    if (disk.hasNewSpace(check)) {
      logFailures.retryAll(now);
    }
    // The metadata log is on the same disk. If this node stayed the controller, it could not commit
    // the records that move its partition leaderships to healthy brokers.
    boolean isController = forwarder.isReachable() && metadataCache.controller() == self();
    if (isController && disk.isUnfitForController() && now >= resignAt) {
      resignAt = now + REPORT_AGAIN_NANOS;
      out.add(new AskController(ids.next(), new ResignController(self())));
    }
  }

  /**
   * Tells the controller of failed and recovered replicas, or asks it to move leaderships away from a
   * degraded disk. The report is derived from what the metadata does not show yet, so a report that
   * is lost in a controller failover is sent again.
   */
  private void reportReplicas(long now, List<BrokerEffect> out) {
    boolean isRegistered = brokerEpoch() >= 0;
    if (!reporting.isDue(now) || !forwarder.isReachable() || !isRegistered) {
      return;
    }
    logFailures
        .unreported(image, brokerEpoch(), repairs, disk)
        .map(ControllerRequest.class::cast)
        .or(() -> disk.handOver(image, brokerEpoch()))
        .ifPresent(report -> sendStorageReport(report, now, out));
  }

  private void sendStorageReport(ControllerRequest report, long now, List<BrokerEffect> out) {
    if (!report.equals(lastReport)) {
      // Use a new request ID, so that the previous report's response does not count for this one.
      reporting.end(now);
    }
    lastReport = report;
    long requestId = reporting.send(now + REPORT_AGAIN_NANOS);
    out.add(new AskController(requestId, report));
  }

  // Repairing damaged logs

  /** Schedules the repair of a log in which corrupt records have been found. */
  private void damageFound(ReplicaNotice.DamageFound damage, long now, List<BrokerEffect> out) {
    PartitionId partition = damage.partition();
    boolean isNewDamage = repairs.found(partition);
    if (isNewDamage) {
      logFailures.changed();
      String message =
          "Log of %s on broker %s is damaged: %s. The broker repairs it from the other replicas";
      out.add(Report.error(message.formatted(nameOf(partition), self(), damage.reason())));
      reportReplicas(now, out);
    }
  }

  /** Continues the repair of damaged logs, and marks those as failed that must be replaced whole. */
  private void repair(long now, List<BrokerEffect> out) {
    if (!views.isCurrent(image, brokerEpoch())) {
      // Outdated metadata could cause a log to be replaced that is by now the last complete copy.
      return;
    }
    for (PartitionId partition : repairs.step(image, now, out)) {
      logFailures.failed(partition, /* ledEpoch= */ -1, "its log is damaged and is being restored", now);
    }
  }

  /**
   * Handles the result of one repair step. The replica goes offline if the repair needs exclusive
   * access to its log, and restarts once the log is repaired.
   */
  private void repairProgressed(
      BrokerInput.RepairProgressed progress, long now, List<BrokerEffect> out) {
    boolean hasAttemptEnded = repairs.onProgress(progress, image, now, out);
    if (!hasAttemptEnded) {
      return;
    }
    logFailures.changed();
    PartitionId partition = progress.partition();
    if (repairs.stopsReplica(partition)) {
      logFailures.failed(partition, /* ledEpoch= */ -1, "its log is damaged and is being repaired", now);
    } else if (!repairs.isDamaged(partition) && logFailures.failureOf(partition) != null) {
      restartWithoutBackoff(partition);
    }
  }

  /**
   * Restarts a replica with an empty log after its damaged log has been moved aside. The replica
   * then copies its leader's log like any new follower.
   */
  private void logQuarantined(PartitionId partition, long now, List<BrokerEffect> out) {
    repairs.onQuarantined(partition);
    PartitionState state = image.partition(partition);
    if (state == null || !state.replicas().contains(self())) {
      // The replica is being removed.
      return;
    }
    restartWithoutBackoff(partition);
    String message =
        "Log of %s on broker %s was damaged and is being restored from broker %s. The old log"
            + " is kept until the new one is in sync";
    out.add(Report.info(message.formatted(nameOf(partition), self(), state.leader())));
    notifyReplicas(now, out);
  }

  private void restartWithoutBackoff(PartitionId partition) {
    logFailures.startNow(partition);
    views.forget(partition);
  }

  // Queries

  /**
   * Returns how long the caller may wait before it sends {@link BrokerInput.TimePassed}. Call this
   * after each input, because any input can shorten the wait.
   */
  public long nanosToTick(long now) {
    return ticks.nanosToNext(lifecycle.dueAt(), now);
  }

  /**
   * Describes a topic's partitions and the cluster's brokers from this broker's metadata.
   *
   * @param name the topic's name, or null to describe only the brokers
   */
  public TopicDescribed describe(@Nullable String name) {
    return metadataCache.describe(name);
  }

  /** Returns one page of the topics whose names sort after the given name. */
  public TopicsListed topics(String after) {
    return metadataCache.topics(after);
  }

  /** Returns a partition's name for log lines, even if its topic has recently been deleted. */
  public String nameOf(PartitionId partition) {
    return deletedTopics.nameOf(partition, image);
  }

  /** Returns why this broker's replica of the partition is offline, or null if it is not. */
  public @Nullable String failureOf(PartitionId partition) {
    if (image.isDeleted(partition)) {
      return "its topic was deleted";
    }
    if (views.isErasing(partition)) {
      return "its log is being deleted";
    }
    return logFailures.failureOf(partition);
  }

  /** Returns whether this broker's log of the partition is damaged, and not repaired yet. */
  public boolean isDamaged(PartitionId partition) {
    return repairs.isDamaged(partition);
  }

  /** Returns whether no forwarded request is waiting for the controller's response. */
  public boolean hasAskedAll() {
    return forwarder.isIdle();
  }

  /** Returns whether the controlled shutdown has finished, so that no replica starts any more. */
  public boolean isGone() {
    return lifecycle.phase() == BrokerLifecycle.Phase.GONE;
  }

  /** Returns how far the median of the nodes' wall clocks is from this node's monotonic clock. */
  public AgreedTimeOffsets clock() {
    return lifecycle.clock.offsets();
  }

  /** Returns the random ID by which the controller recognizes this broker's current registration. */
  public UUID incarnation() {
    return lifecycle.incarnation();
  }

  /** Returns the epoch of this broker's registration, or −1 while it is not registered. */
  public long brokerEpoch() {
    return lifecycle.brokerEpoch();
  }

  private int self() {
    return lifecycle.brokerId();
  }
}
