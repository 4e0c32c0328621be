package io.tidemark.internal.broker;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.BrokerEffect.Report;
import io.tidemark.internal.broker.BrokerEffect.SendToController;
import io.tidemark.internal.clock.AgreedClock;
import io.tidemark.internal.clock.AgreedTimeOffsets;
import io.tidemark.internal.controller.config.FeatureLevelChanges;
import io.tidemark.internal.metadata.FeaturesImage;
import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.partition.model.ReplicaNotice;
import io.tidemark.internal.partition.model.WaitingReplica;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ChangeCall;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.BrokerDied;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateInternalTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.ResignController;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.retry.RequestIdGenerator;
import io.tidemark.internal.retry.RetryState;
import io.tidemark.internal.version.FeatureLevelTable;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.BrokerMessage.TopicsListed;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes the decisions of a node's broker, which manages the node's partition replicas. It registers
 * with the controller, sends heartbeats, starts and removes replicas as the cluster metadata
 * changes, reacts to log and disk failures, and forwards requests to the controller.
 *
 * <p>The controller does not send its decisions to the replicas. When it elects a partition leader
 * or changes an ISR, it writes a record to the metadata log. Each broker sees that record once it
 * is committed, and sends its own replica a {@link PartitionView}, which has the partition's
 * leader, ISR and settings. The replica then leads or follows accordingly.
 *
 * <p>This class turns each {@link BrokerInput} into a list of effects and has no clock, randomness
 * or I/O of its own, so the same code runs in {@code BrokerActor} and in the simulator. Start with
 * {@link #on}.
 */
public final class BrokerCore {
  /** The interval between {@link BrokerInput.TimePassed} inputs while the broker is busy. */
  public static final long TICK_NANOS = BrokerTickSchedule.BUSY_INTERVAL_NANOS;

  /** The interval at which a report of a storage problem is repeated if it gets no response. */
  private static final long REPORT_RETRY_NANOS = SECONDS.toNanos(1);

  /** The pause after the response to such a report, in which its result can reach the metadata. */
  private static final long REPORT_BACKOFF_NANOS = MILLISECONDS.toNanos(100);

  /**
   * The minimum time between requests to create an internal topic, which lets the controller
   * respond first.
   */
  private static final long TOPIC_CREATION_INTERVAL_NANOS = SECONDS.toNanos(2);

  /**
   * The identity, settings and disk contents with which a broker starts.
   *
   * @param registration the request with which this broker registers with the controller
   * @param stored the partitions that have a log on this broker's disk
   * @param quarantined the partitions whose damaged log has been moved to the quarantine folder
   * @param voterCount the number of voters in the controller quorum, which is the minimum number of
   *     brokers
   * @param flushTimeMaxMs how long a write or flush may last before the disk counts as hanging
   * @param uuids generates the random IDs of registrations, topics and changes
   */
  public record Setup(
      RegisterBroker registration,
      Collection<PartitionId> stored,
      Collection<PartitionId> quarantined,
      int voterCount,
      long flushTimeMaxMs,
      Supplier<UUID> uuids) {}

  private final FeatureLevelTable levelTable;
  private final int voterCount;
  private final Supplier<UUID> uuids;
  private final BrokerLifecycle lifecycle;
  private final PeerContactTracker peerContacts;
  private final PartitionViewTracker views;
  private final LeftoverLogs leftovers;
  private final LogFailureTracker logFailures;
  private final DamagedLogRepairer repairs;
  private final DiskHealthMonitor diskHealth;
  private final ControllerRequestForwarder forwarder;
  private final BrokerMetadataCache metadataCache = new BrokerMetadataCache();
  private final FencingReporter fencingReporter;
  private final StalledReplicaReporter stalls;
  private final BrokerTickSchedule ticks = new BrokerTickSchedule();
  private final DeletedTopicNames deletedTopics = new DeletedTopicNames();

  /** The replicas being removed whose logs may be the last copy of committed records. */
  private final Set<PartitionId> logsToKeep = new HashSet<>();

  /** The latest committed cluster metadata that this broker has received. */
  private MetadataImage image = MetadataImage.EMPTY;

  private final RequestIdGenerator requestIds = new RequestIdGenerator(1);

  // The last report of storage problems that was sent to the controller, and its retries.
  private final RetryState reportRetry = new RetryState(requestIds);
  private @Nullable ControllerRequest lastReport;

  private long nextResignRequestNanos;
  private long nextTopicCreationNanos;

  /** Whether a controlled shutdown has been requested, and its completion not yet announced. */
  private boolean isShutdownPending;

  private @Nullable ControllerResponse lastLoggedRejection;

  public BrokerCore(Setup setup) {
    this(setup, FeatureLevelTable.CURRENT);
  }

  /** Creates a broker that knows the given feature levels, to simulate a rolling upgrade. */
  public BrokerCore(Setup setup, FeatureLevelTable levelTable) {
    this.levelTable = levelTable;
    int self = setup.registration().brokerId();
    this.voterCount = setup.voterCount();
    this.uuids = setup.uuids();
    this.lifecycle = new BrokerLifecycle(setup.registration(), requestIds);
    this.peerContacts = new PeerContactTracker(self, lifecycle.incarnation());
    this.views = new PartitionViewTracker(self, setup.stored(), this::mayApplyView);
    this.leftovers = new LeftoverLogs(setup.stored());
    this.logFailures = new LogFailureTracker(self);
    this.repairs = new DamagedLogRepairer(self, setup.quarantined());
    this.diskHealth = new DiskHealthMonitor(self, MILLISECONDS.toNanos(setup.flushTimeMaxMs()));
    this.stalls = new StalledReplicaReporter(self);
    this.forwarder = new ControllerRequestForwarder(requestIds);
    this.fencingReporter = new FencingReporter(self, voterCount);
  }

  /**
   * Handles one input, and returns the effects that the caller must execute in order.
   *
   * @param nowNanos the time on a monotonic clock, which must not be negative
   */
  public List<BrokerEffect> on(BrokerInput input, long nowNanos) {
    List<BrokerEffect> effects = new ArrayList<>();
    switch (input) {
      case BrokerInput.MetadataChanged changed ->
          handleMetadataChange(changed.change().since(image), nowNanos, effects);
      case BrokerInput.TimePassed _ -> runDueWork(nowNanos, effects);
      case BrokerInput.ControllerMoved moved -> handleControllerChange(moved, nowNanos, effects);
      case BrokerInput.ControllerResponded received ->
          handleControllerResponse(received, nowNanos, effects);
      case BrokerInput.ClockRead reading ->
          handleClockReading(reading.wallClockMs(), nowNanos, effects);
      case BrokerInput.StandbysLoaded standbys ->
          lifecycle.setLoadedStandbys(standbys.partitions());
      case BrokerInput.ShutdownRequested _ -> beginControlledShutdown(nowNanos, effects);
      case BrokerInput.ForwardRequested received ->
          forwardToController(received, nowNanos, effects);
      case BrokerInput.TopicRequested lookup ->
          maybeCreateInternalTopic(lookup.topic(), nowNanos, effects);
      case BrokerInput.PeerDied died ->
          reportDeadBroker(died.brokerId(), died.incarnation(), nowNanos, effects);
      case BrokerInput.PeerReached peer -> peerContacts.recordContact(peer.address());
      default -> handleStorageInput(input, nowNanos, effects);
    }
    ticks.recordActivity(input, effects, nowNanos);
    return effects;
  }

  /** Handles the inputs about the disk's health, and about deleting and repairing logs. */
  private void handleStorageInput(BrokerInput input, long nowNanos, List<BrokerEffect> effects) {
    switch (input) {
      case BrokerInput.ReplicaErased erased -> handleLogErased(erased.partition(), effects);
      case BrokerInput.DiskChecked check -> handleDiskCheck(check, nowNanos, effects);
      case BrokerInput.RepairProgressed progress ->
          handleRepairProgress(progress, nowNanos, effects);
      case BrokerInput.RangeRequested request ->
          DamagedLogRepairer.handleRangeRequest(request, image, effects);
      case BrokerInput.RangeFetched response ->
          repairs.handleRangeResponse(response, image, nowNanos, effects);
      case BrokerInput.LogQuarantined log ->
          handleLogQuarantined(log.partition(), nowNanos, effects);
      default -> throw new IllegalArgumentException("unknown input " + input);
    }
  }

  /**
   * Handles a notice from one of this broker's replicas, and returns the effects like {@link #on}.
   */
  public List<BrokerEffect> handleReplicaNotice(ReplicaNotice notice, long nowNanos) {
    List<BrokerEffect> effects = new ArrayList<>();
    ticks.markBusy(nowNanos);
    switch (notice) {
      case ReplicaNotice.ViewReceived applied -> {
        views.recordConfirmation(applied.partition(), applied.view());
        // The number of unconfirmed views is limited, so another view may have been waiting.
        sendViews(nowNanos, effects);
      }
      case ReplicaNotice.ReplicaRemoved removed -> handleReplicaRemoved(removed, effects);
      case ReplicaNotice.ReplicaFailed failure -> handleReplicaFailed(failure, nowNanos, effects);
      case ReplicaNotice.ReplicaRecovered recovered ->
          handleReplicaRecovered(recovered.partition(), nowNanos, effects);
      case ReplicaNotice.DiskIsSlow _ -> diskHealth.handleSlowWrite(nowNanos);
      case ReplicaNotice.DamageFound damage -> handleDamageFound(damage, nowNanos, effects);
    }
    return effects;
  }

  /**
   * Does all periodic work and all retries that are due. This runs on each tick, and after the
   * inputs that make such work due at once.
   */
  private void runDueWork(long nowNanos, List<BrokerEffect> effects) {
    maybeRegisterOrHeartbeat(nowNanos, effects);
    maybeReportStorageStatus(nowNanos, effects);
    forwarder.handleTimePassed(nowNanos, effects);
    advanceRepairs(nowNanos, effects);
    restartFailedReplicas(nowNanos);
    reconcileReplicas(nowNanos, effects);
    if (!isShutdownPending && !isShutDown()) {
      fencingReporter.nextReport(image, brokerEpoch()).ifPresent(effects::add);
    }
    maybeCompleteShutdown(effects);
  }

  // Applying the metadata to the replicas

  private void handleMetadataChange(
      MetadataChange change, long nowNanos, List<BrokerEffect> effects) {
    image = change.after();
    metadataCache.handleMetadataChange(image, brokerId(), lifecycle.incarnation());
    peerContacts.handleMetadataChange(image);
    deletedTopics.handleMetadataChange(change);
    views.handleMetadataChange(change);
    logFailures.handleMetadataChange(change);
    reconcileReplicas(nowNanos, effects);
  }

  /**
   * Brings the local replicas in line with the metadata: removes those that are no longer assigned
   * to this broker, and starts or updates the others.
   */
  private void reconcileReplicas(long nowNanos, List<BrokerEffect> effects) {
    if (isShutDown()) {
      return;
    }
    // A removal first stops the replica and then erases its log. Each of the two steps is repeated
    // until it is confirmed.
    for (PartitionId partition : views.pollRemovals(image, brokerEpoch(), nowNanos)) {
      if (views.isErasing(partition)) {
        effects.add(new BrokerEffect.EraseLog(partition, logsToKeep.contains(partition)));
      } else if (!leftovers.mustWait(partition, image, brokerEpoch())) {
        effects.add(new BrokerEffect.RemoveReplica(partition));
      }
    }
    sendViews(nowNanos, effects);
  }

  /** Sends a replica its leader, ISR and settings if they have changed or are still unconfirmed. */
  private void sendViews(long nowNanos, List<BrokerEffect> effects) {
    if (isShutDown()) {
      // A view would start its replica again after the shutdown has stopped it.
      return;
    }
    if (!clockOffsets().isKnown()) {
      // A replica dates its records for retention. If it used a wall clock that is behind, it would
      // delete them early once it leads.
      return;
    }
    for (PartitionView view : views.pollViews(image, brokerEpoch(), nowNanos).values()) {
      leftovers.forget(view.partition());
      effects.add(new BrokerEffect.ApplyView(view));
    }
  }

  /**
   * Returns whether a replica may be sent this view, which starts the replica if it is not running.
   * A recent failure, a repair or the deletion of its log can require it to stay stopped.
   */
  private boolean mayApplyView(PartitionView view) {
    return logFailures.mayApplyView(view)
        && !repairs.blocksReplicaStart(view.partition())
        && !views.isErasing(view.partition());
  }

  /** Erases the log of a removed replica, now that the replica has stopped. */
  private void handleReplicaRemoved(
      ReplicaNotice.ReplicaRemoved removed, List<BrokerEffect> effects) {
    PartitionId partition = removed.partition();
    if (!views.tryBeginErasing(partition)) {
      // The notice is a duplicate, or the partition has been assigned to this broker again.
      return;
    }
    if (leftovers.mayBeLastCopy(partition, image)
        || (removed.wasAheadOfLeader() && !image.isDeleted(partition))) {
      logsToKeep.add(partition);
      String message =
          "The replica of %s was removed from broker %s, but may have committed records that the remaining replicas lack. The broker moves its log to the folder 'kept' in its storage directory, and never deletes it";
      effects.add(Report.error(message.formatted(nameOf(partition), brokerId())));
    }
    repairs.handleReplicaRemoved(partition, effects);
    effects.add(new BrokerEffect.EraseLog(partition, logsToKeep.contains(partition)));
  }

  /** Forgets a removed replica once its log is erased, so that a new one can start in its place. */
  private void handleLogErased(PartitionId partition, List<BrokerEffect> effects) {
    logsToKeep.remove(partition);
    leftovers.forget(partition);
    views.completeRemoval(partition);
    logFailures.remove(partition);
    repairs.handleReplicaRemoved(partition, effects);
  }

  /**
   * Returns a warning about replicas that make no progress, if one is due. Call this on each tick.
   * Replicas whose logs have failed are left out, because their failures have been logged.
   *
   * @param findWaiting returns what a replica is waiting for, or null if it is serving
   */
  public Optional<String> checkForStalledReplicas(
      Function<PartitionId, @Nullable WaitingReplica> findWaiting, long nowNanos) {
    if (!stalls.isCheckDue(nowNanos) || isShutDown()) {
      return Optional.empty();
    }
    Optional<WaitingReplica> commonWait = waitOfAllReplicas();
    Map<PartitionId, WaitingReplica> waiting = new LinkedHashMap<>();
    for (PartitionId partition : image.partitionsOn(brokerId())) {
      WaitingReplica replica = findWaiting.apply(partition);
      if (replica != null && offlineReasonOf(partition) == null) {
        waiting.put(partition, commonWait.orElse(replica));
      }
    }
    return stalls.check(waiting, image, nowNanos);
  }

  /** Returns why the broker starts no replica and sends none its metadata, if that is the case. */
  private Optional<WaitingReplica> waitOfAllReplicas() {
    if (!views.isCurrent(image, brokerEpoch())) {
      return Optional.of(WaitingReplica.UNREGISTERED);
    }
    return clockOffsets().isKnown() ? Optional.empty() : Optional.of(WaitingReplica.NO_AGREED_TIME);
  }

  // Registration, heartbeats and controlled shutdown

  private void maybeRegisterOrHeartbeat(long nowNanos, List<BrokerEffect> effects) {
    // While no controller is reachable, the request is treated as lost and is repeated later.
    lifecycle
        .pollRequest(image.nextOffset(), peerContacts.wantsFence(image), nowNanos)
        .filter(attempt -> forwarder.isControllerReachable())
        .ifPresent(
            attempt -> effects.add(new SendToController(attempt.requestId(), attempt.request())));
  }

  /**
   * Resends all outstanding requests to a new controller, because the old one may never respond.
   */
  private void handleControllerChange(
      BrokerInput.ControllerMoved moved, long nowNanos, List<BrokerEffect> effects) {
    metadataCache.setControllerId(moved.leader());
    forwarder.handleControllerChange(moved.reachable(), nowNanos, effects);
    if (moved.reachable()) {
      lifecycle.retryNow(nowNanos);
      reportRetry.retryAt(nowNanos);
      runDueWork(nowNanos, effects);
    }
  }

  /** Passes the controller's response to the part of the broker that sent the request. */
  private void handleControllerResponse(
      BrokerInput.ControllerResponded received, long nowNanos, List<BrokerEffect> effects) {
    long requestId = received.requestId();
    ControllerResponse response = received.response();
    if (reportRetry.awaitsResponse(requestId)) {
      // Errors need no handling, because the report is repeated until the metadata reflects it.
      reportRetry.complete(nowNanos + REPORT_BACKOFF_NANOS);
    } else if (lifecycle.awaits(requestId)) {
      handleLifecycleResponse(requestId, response, nowNanos, effects);
    } else {
      forwarder.handleResponse(received, nowNanos, effects);
    }
  }

  /** Handles the controller's response to a registration or a heartbeat. */
  private void handleLifecycleResponse(
      long requestId, ControllerResponse response, long nowNanos, List<BrokerEffect> effects) {
    BrokerLifecycle.Phase previousPhase = lifecycle.phase();
    if (previousPhase == BrokerLifecycle.Phase.REGISTERING
        && response instanceof ControllerResponse.Failed rejection) {
      handleRejectedRegistration(rejection, effects);
    }
    lifecycle.handleResponse(requestId, response, newIncarnationId(), nowNanos);
    if (lifecycle.phase() != previousPhase) {
      if (isShutDown()) {
        effects.add(
            Report.info("Node %s has handed over its leaderships and stops".formatted(brokerId())));
      }
      // Replicas start only once the broker knows its broker epoch, and the metadata with the
      // registration may have arrived before this response.
      reconcileReplicas(nowNanos, effects);
    }
    runDueWork(nowNanos, effects);
  }

  /**
   * Logs why the controller rejects the registration, and tells the node if retries cannot help.
   */
  private void handleRejectedRegistration(
      ControllerResponse.Failed rejection, List<BrokerEffect> effects) {
    ErrorCode error = rejection.error();
    boolean needsAttention = isPermanentRejection(error) || isTemporaryRejection(error);
    // The registration is retried several times a second, so log each reason only once.
    if (!needsAttention || rejection.equals(lastLoggedRejection)) {
      return;
    }
    lastLoggedRejection = rejection;
    effects.add(Report.error("the controller rejects this broker: " + rejection.message()));
    if (isPermanentRejection(error)) {
      effects.add(new BrokerEffect.RegistrationRejected(error, rejection.message()));
    }
  }

  private static boolean isPermanentRejection(ErrorCode error) {
    return error == ErrorCode.INCONSISTENT_CLUSTER_ID
        || error == ErrorCode.UNSUPPORTED_VERSION
        || error == ErrorCode.FENCED_INSTANCE_ID;
  }

  /** Returns whether a registration is rejected only until another node stops or restarts. */
  private static boolean isTemporaryRejection(ErrorCode error) {
    return error == ErrorCode.DUPLICATE_BROKER_REGISTRATION
        || error == ErrorCode.INCONSISTENT_VOTER_SET;
  }

  /**
   * Generates the incarnation ID to use if this broker has to register again. Its lower 64 bits
   * identify the process, and stay the same.
   */
  private UUID newIncarnationId() {
    UUID random = uuids.get();
    return new UUID(
        random.getMostSignificantBits() ^ random.getLeastSignificantBits(),
        lifecycle.incarnation().getLeastSignificantBits());
  }

  /** Records the wall clock for the next heartbeat, and logs if it drifts from the other nodes'. */
  private void handleClockReading(long wallClockMs, long nowNanos, List<BrokerEffect> effects) {
    AgreedClock clock = lifecycle.clock;
    clock
        .recordWallClock(wallClockMs, nowNanos)
        .ifPresent(message -> effects.add(new Report(clock.isSkewed(), message)));
  }

  /** Asks the controller, through the heartbeats, to move this broker's leaderships elsewhere. */
  private void beginControlledShutdown(long nowNanos, List<BrokerEffect> effects) {
    isShutdownPending = true;
    lifecycle.beginShutdown(nowNanos);
    runDueWork(nowNanos, effects);
  }

  /** Stops the replicas once the controller has allowed the requested shutdown. */
  private void maybeCompleteShutdown(List<BrokerEffect> effects) {
    if (isShutDown() && isShutdownPending) {
      isShutdownPending = false;
      views
          .startedReplicas()
          .forEach(partition -> effects.add(new BrokerEffect.StopReplica(partition)));
      effects.add(new BrokerEffect.ShutdownCompleted());
    }
  }

  // Forwarding requests to the controller

  /**
   * Forwards a request, such as a client's topic creation or a leader's ISR change, to the
   * controller. A request that is too new for the cluster's feature level is rejected here, because
   * a controller of an older release would never respond to it.
   */
  private void forwardToController(
      BrokerInput.ForwardRequested received, long nowNanos, List<BrokerEffect> effects) {
    long token = received.token();
    // A ticket shows that the controller can read the request around the change.
    ControllerRequest request = received.request().content();
    int requiredLevel = levelTable.requiredLevelOf(request);
    FeaturesImage features = image.features();
    boolean isTooNew =
        metadataCache.isCurrent()
            && !features.allows(requiredLevel)
            && requiredLevel > features.commonLevel();
    if (isTooNew) {
      String requestName = request.getClass().getSimpleName();
      effects.add(
          new BrokerEffect.Respond(
              token, FeatureLevelChanges.rejectForLowLevel(requestName, requiredLevel, features)));
    } else if (received.request() instanceof ControllerRequest.Change change
        && change.needsTicket()) {
      ChangeCall call = new ChangeCall(uuids.get(), change);
      forwarder.forwardChange(token, call, received.isSenderWaiting(), nowNanos, effects);
    } else {
      forwarder.forward(token, received.request(), nowNanos, effects);
    }
  }

  /** Creates an internal topic, such as that of consumer groups, when a client first needs it. */
  private void maybeCreateInternalTopic(
      @Nullable String topic, long nowNanos, List<BrokerEffect> effects) {
    if (topic == null || !TopicName.INTERNAL.contains(topic) || image.lacksServices()) {
      return;
    }
    if (metadataCache.mayLackTopic(topic) && nowNanos >= nextTopicCreationNanos) {
      nextTopicCreationNanos = nowNanos + TOPIC_CREATION_INTERVAL_NANOS;
      var request =
          new CreateInternalTopic(topic, uuids.get(), CreateInternalTopic.PARTITIONS, voterCount);
      forwarder.forward(ControllerRequestForwarder.NO_TOKEN, request, nowNanos, effects);
    }
  }

  /**
   * Tells the controller that another broker's process has exited, so that the failover need not
   * wait for missed heartbeats.
   */
  private void reportDeadBroker(
      int brokerId, UUID incarnation, long nowNanos, List<BrokerEffect> effects) {
    forwarder.forward(
        ControllerRequestForwarder.NO_TOKEN,
        new BrokerDied(brokerId, incarnation),
        nowNanos,
        effects);
  }

  // Failed logs and degraded disks

  /** Takes a replica offline because its log has failed, and schedules its restart. */
  private void handleReplicaFailed(
      ReplicaNotice.ReplicaFailed failure, long nowNanos, List<BrokerEffect> effects) {
    PartitionId partition = failure.partition();
    if (failure.damaged()) {
      repairs.recordStoppedByDamage(partition);
    }
    boolean isNewFailure =
        logFailures.recordFailure(partition, failure.ledEpoch(), failure.reason(), nowNanos);
    if (isNewFailure) {
      String message =
          "Replica of %s on broker %s is offline because its log failed: %s. All other replicas"
              + " keep working. The broker retries this one after 1 s, then less often, up to once"
              + " a minute";
      effects.add(Report.error(message.formatted(nameOf(partition), brokerId(), failure.reason())));
    }
    maybeReportStorageStatus(nowNanos, effects);
  }

  /** Restarts the failed replicas whose backoff has expired, by having their views sent again. */
  private void restartFailedReplicas(long nowNanos) {
    for (PartitionId partition : logFailures.pollRestarts(nowNanos)) {
      if (!repairs.isBeingQuarantined(partition)) {
        views.scheduleResend(partition);
      }
    }
  }

  /** Records that a replica has recovered its log, at its first start or after a failure. */
  private void handleReplicaRecovered(
      PartitionId partition, long nowNanos, List<BrokerEffect> effects) {
    repairs.recordRecovery(partition);
    if (repairs.isBeingQuarantined(partition)) {
      // The log is about to be replaced by an empty one, so the replica must stay offline.
      return;
    }
    boolean wasOffline = logFailures.recordRecovery(partition, nowNanos);
    if (wasOffline) {
      String message = "Replica of %s on broker %s is online again: its log was recovered";
      effects.add(Report.info(message.formatted(nameOf(partition), brokerId())));
    }
  }

  /** Reacts to the periodic check of whether the disk is full or its writes hang. */
  private void handleDiskCheck(
      BrokerInput.DiskChecked check, long nowNanos, List<BrokerEffect> effects) {
    boolean hasHealthChanged = diskHealth.update(check, nowNanos, effects);
    if (hasHealthChanged) {
      logFailures.scheduleRecheck();
    }
    if (check.full()) {
      repairs.trimQuarantinedLogs(nowNanos, effects);
    }
    if (diskHealth.detectFreedSpace(check)) {
      logFailures.retryAll(nowNanos);
    }
    // The metadata log is on the same disk. If this node stayed the controller, it could not commit
    // the records that move its partition leaderships to healthy brokers.
    boolean isController =
        forwarder.isControllerReachable() && metadataCache.controllerId() == brokerId();
    if (isController && diskHealth.isUnfitForController() && nowNanos >= nextResignRequestNanos) {
      nextResignRequestNanos = nowNanos + REPORT_RETRY_NANOS;
      effects.add(new SendToController(requestIds.next(), new ResignController(brokerId())));
    }
  }

  /**
   * Tells the controller of failed and recovered replicas, or asks it to move leaderships away from
   * a degraded disk. The report is derived from what the metadata does not show yet, so a report
   * that is lost in a controller failover is sent again.
   */
  private void maybeReportStorageStatus(long nowNanos, List<BrokerEffect> effects) {
    boolean isRegistered = brokerEpoch() >= 0;
    if (!reportRetry.isDue(nowNanos) || !forwarder.isControllerReachable() || !isRegistered) {
      return;
    }
    logFailures
        .nextReport(image, brokerEpoch(), repairs, diskHealth)
        .map(ControllerRequest.class::cast)
        .or(() -> diskHealth.handoverRequest(image, brokerEpoch()))
        .ifPresent(report -> sendStorageReport(report, nowNanos, effects));
  }

  private void sendStorageReport(
      ControllerRequest report, long nowNanos, List<BrokerEffect> effects) {
    if (!report.equals(lastReport)) {
      // Use a new request ID, so that the previous report's response does not count for this one.
      reportRetry.complete(nowNanos);
    }
    lastReport = report;
    long requestId = reportRetry.beginAttempt(nowNanos + REPORT_RETRY_NANOS);
    effects.add(new SendToController(requestId, report));
  }

  // Repairing damaged logs

  /** Schedules the repair of a log in which corrupt records have been found. */
  private void handleDamageFound(
      ReplicaNotice.DamageFound damage, long nowNanos, List<BrokerEffect> effects) {
    PartitionId partition = damage.partition();
    boolean isNewDamage = repairs.recordDamage(partition);
    if (isNewDamage) {
      logFailures.scheduleRecheck();
      String message =
          "Log of %s on broker %s is damaged: %s. The broker repairs it from the other replicas";
      effects.add(Report.error(message.formatted(nameOf(partition), brokerId(), damage.reason())));
      maybeReportStorageStatus(nowNanos, effects);
    }
  }

  /**
   * Continues the repair of damaged logs, and marks those as failed that must be replaced whole.
   */
  private void advanceRepairs(long nowNanos, List<BrokerEffect> effects) {
    if (!views.isCurrent(image, brokerEpoch())) {
      // Outdated metadata could cause a log to be replaced that is by now the last complete copy.
      return;
    }
    for (PartitionId partition : repairs.advance(image, nowNanos, effects)) {
      logFailures.recordFailure(
          partition, /* ledEpoch= */ -1, "its log is damaged and is being restored", nowNanos);
    }
  }

  /**
   * Handles the result of one repair step. The replica goes offline if the repair needs exclusive
   * access to its log, and restarts once the log is repaired.
   */
  private void handleRepairProgress(
      BrokerInput.RepairProgressed progress, long nowNanos, List<BrokerEffect> effects) {
    boolean hasAttemptEnded = repairs.handleProgress(progress, image, nowNanos, effects);
    if (!hasAttemptEnded) {
      return;
    }
    logFailures.scheduleRecheck();
    PartitionId partition = progress.partition();
    if (repairs.needsReplicaStopped(partition)) {
      logFailures.recordFailure(
          partition, /* ledEpoch= */ -1, "its log is damaged and is being repaired", nowNanos);
    } else if (!repairs.isDamaged(partition) && logFailures.failureOf(partition) != null) {
      restartWithoutBackoff(partition);
    }
  }

  /**
   * Restarts a replica with an empty log after its damaged log has been moved aside. The replica
   * then copies its leader's log like any new follower.
   */
  private void handleLogQuarantined(
      PartitionId partition, long nowNanos, List<BrokerEffect> effects) {
    repairs.recordQuarantined(partition);
    PartitionState state = image.partition(partition);
    if (state == null || !state.replicas().contains(brokerId())) {
      // The replica is being removed.
      return;
    }
    restartWithoutBackoff(partition);
    String message =
        "Log of %s on broker %s was damaged and is being restored from broker %s. The old log"
            + " is kept until the new one is in sync";
    effects.add(Report.info(message.formatted(nameOf(partition), brokerId(), state.leader())));
    reconcileReplicas(nowNanos, effects);
  }

  private void restartWithoutBackoff(PartitionId partition) {
    logFailures.skipBackoff(partition);
    views.scheduleResend(partition);
  }

  // Queries

  /**
   * Returns how long the caller may wait before it sends {@link BrokerInput.TimePassed}. Call this
   * after each input, because any input can shorten the wait.
   */
  public long nanosUntilNextTick(long nowNanos) {
    return ticks.nanosUntilNextTick(lifecycle.nextRequestNanos(), nowNanos);
  }

  /**
   * Describes a topic's partitions and the cluster's brokers from this broker's metadata.
   *
   * @param name the topic's name, or null to describe only the brokers
   */
  public TopicDescribed describeTopic(@Nullable String name) {
    return metadataCache.describeTopic(name);
  }

  /** Returns one page of the topics whose names sort after the given name. */
  public TopicsListed listTopics(String after) {
    return metadataCache.listTopics(after);
  }

  /** Returns a partition's name for log lines, even if its topic has recently been deleted. */
  public String nameOf(PartitionId partition) {
    return deletedTopics.nameOf(partition, image);
  }

  /** Returns why this broker's replica of the partition is offline, or null if it is not. */
  public @Nullable String offlineReasonOf(PartitionId partition) {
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
  public boolean isForwarderIdle() {
    return forwarder.isIdle();
  }

  /** Returns whether the controlled shutdown has finished, so that no replica starts any more. */
  public boolean isShutDown() {
    return lifecycle.phase() == BrokerLifecycle.Phase.SHUT_DOWN;
  }

  /** Returns how far the median of the nodes' wall clocks is from this node's monotonic clock. */
  public AgreedTimeOffsets clockOffsets() {
    return lifecycle.clock.offsets();
  }

  /**
   * Returns the random ID by which the controller recognizes this broker's current registration.
   */
  public UUID incarnation() {
    return lifecycle.incarnation();
  }

  /** Returns the epoch of this broker's registration, or −1 while it is not registered. */
  public long brokerEpoch() {
    return lifecycle.brokerEpoch();
  }

  private int brokerId() {
    return lifecycle.brokerId();
  }
}
