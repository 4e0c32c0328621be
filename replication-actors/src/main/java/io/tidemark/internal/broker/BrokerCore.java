package io.tidemark.internal.broker;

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
 * <p>It turns each {@link BrokerInput} into a list of effects and has no clock, randomness or I/O
 * of its own, so the same code runs in {@code BrokerActor} and in the simulator.
 */
public final class BrokerCore {
  public static final long TICK_NANOS = BrokerTickSchedule.BUSY_NANOS;

  private static final long REPORT_AGAIN_NANOS = 1_000_000_000;
  private static final long ASK_AGAIN_NANOS = 100_000_000;

  /**
   * The minimum time between requests to create an internal topic, which lets the controller
   * respond first.
   */
  private static final long CREATE_AGAIN_NANOS = 2_000_000_000;

  /**
   * @param registration describes this broker
   * @param stored replicas with data on this broker's disk
   * @param quarantined replicas with a damaged log in the quarantine folder on this disk
   * @param voters number of voters in the controller quorum, which is the minimum number of brokers
   * @param flushTimeMaxMs a disk hangs when a write or flush has lasted this long
   * @param uuids creates new IDs for incarnations and topics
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

  private MetadataImage image = MetadataImage.EMPTY;
  private final RequestIdGenerator ids = new RequestIdGenerator(1);
  private final RetryState reporting = new RetryState(ids);
  private ControllerRequest lastReport;
  private long resignAt;
  private long createInternalAt;
  private boolean leaveRequested;
  private ControllerResponse lastRefusal;

  public BrokerCore(Setup setup) {
    int self = setup.registration().brokerId();
    this.voters = setup.voters();
    this.uuids = setup.uuids();
    this.lifecycle = new BrokerLifecycle(setup.registration(), ids);
    this.views = new PartitionViewTracker(self, setup.stored(), this::mayTake);
    this.logFailures = new LogFailureTracker(self);
    this.repairs = new DamagedLogRepairer(self, setup.quarantined());
    this.disk = new DiskHealthMonitor(self, setup.flushTimeMaxMs() * 1_000_000);
    this.forwarder = new ControllerRequestForwarder(ids);
    this.readiness = new ReadinessReporter(self, voters);
  }

  private int self() {
    return lifecycle.brokerId();
  }

  /**
   * @param now monotonic time in nanoseconds, not negative
   * @return the actions to execute, in this order
   */
  public List<BrokerEffect> on(BrokerInput input, long now) {
    List<BrokerEffect> out = new ArrayList<>();
    if (input instanceof BrokerInput.MetadataChanged changed) {
      metadataChanged(changed.change().since(image), now, out);
    } else if (input instanceof BrokerInput.ControllerMoved moved) {
      controllerMoved(moved, now, out);
    } else if (input instanceof BrokerInput.ControllerAnswered answer) {
      answered(answer.requestId(), answer.response(), now, out);
    } else if (input instanceof BrokerInput.Requested asked) {
      requested(asked, now, out);
    } else if (input instanceof BrokerInput.TopicRequested topicRequest) {
      autoCreateTopic(topicRequest.topic(), now, out);
    } else if (input instanceof BrokerInput.LogQuarantined done) {
      logQuarantined(done.partition(), now, out);
    } else if (input instanceof BrokerInput.DiskChecked checked) {
      diskChecked(checked, now, out);
    } else if (input instanceof BrokerInput.ClockRead read) {
      lifecycle
          .clock
          .read(read.wallClockMs(), now)
          .ifPresent(it -> out.add(new Report(lifecycle.clock.isWrong(), it)));
    } else if (input instanceof BrokerInput.RepairProgressed progress) {
      repairProgressed(progress, now, out);
    } else if (input instanceof BrokerInput.RangeFetched answer) {
      repairs.fetched(answer, image, now, out);
    } else if (input instanceof BrokerInput.RangeRequested request) {
      DamagedLogRepairer.supply(request, image, out);
    } else if (input instanceof BrokerInput.ReplicaErased erased) {
      erased(erased.partition(), out);
    } else if (input instanceof BrokerInput.PeerDied died) {
      reportDead(died.brokerId(), died.incarnation(), now, out);
    } else if (input instanceof BrokerInput.StandbysLoaded loaded) {
      lifecycle.setLoaded(loaded.partitions(), loaded.calling());
    } else if (input instanceof BrokerInput.LeaveRequested) {
      leaveRequested = true;
      lifecycle.leave(now);
      timePassed(now, out);
    } else if (input instanceof BrokerInput.TimePassed) {
      timePassed(now, out);
    } else {
      throw new IllegalArgumentException("unknown input " + input);
    }
    ticks.ran(input, out, now);
    return out;
  }

  /** How long the next tick may wait. Each input can shorten it. */
  public long nanosToTick(long now) {
    return ticks.nanosToNext(lifecycle.dueAt(), now);
  }

  /** Like {@link #on}, for a notice from a replica of this broker. */
  public List<BrokerEffect> noticed(ReplicaNotice notice, long now) {
    List<BrokerEffect> out = new ArrayList<>();
    ticks.busy(now);
    if (notice instanceof ReplicaNotice.ViewTaken taken) {
      views.confirmed(taken.partition(), taken.view());
      sendViews(now, out);
    } else if (notice instanceof ReplicaNotice.ReplicaFailed failure) {
      replicaFailed(failure, now, out);
    } else if (notice instanceof ReplicaNotice.ReplicaRecovered recovered) {
      replicaRecovered(recovered.partition(), now, out);
    } else if (notice instanceof ReplicaNotice.DamageFound found) {
      damageFound(found, now, out);
    } else if (notice instanceof ReplicaNotice.DiskIsSlow) {
      disk.onSlowWrite(now);
    } else if (notice instanceof ReplicaNotice.ReplicaRemoved removed) {
      replicaRemoved(removed, out);
    } else {
      throw new IllegalArgumentException("unknown notice " + notice);
    }
    return out;
  }

  /**
   * Forwards a request, unless it is too new for the cluster's feature level. A controller of an
   * older release would never answer it.
   */
  private void requested(BrokerInput.Requested asked, long now, List<BrokerEffect> out) {
    int needed = RequiredFeatureLevel.of(asked.request());
    FeaturesImage versions = image.versions();
    if (metadataCache.isCurrent() && !versions.allows(needed) && needed > versions.commonLevel()) {
      out.add(
          new BrokerEffect.Answer(
              asked.token(),
              FeatureLevelChanges.tooEarly(
                  asked.request().getClass().getSimpleName(), needed, versions)));
    } else {
      forwarder.ask(asked.token(), asked.request(), now, out);
    }
  }

  private void metadataChanged(MetadataChange change, long now, List<BrokerEffect> out) {
    image = change.after();
    metadataCache.imageChanged(image, self(), lifecycle.incarnation());
    deletedTopics.changed(change);
    views.changed(change);
    logFailures.changed(change);
    readiness.changed(change);
    notifyReplicas(now, out);
  }

  private void notifyReplicas(long now, List<BrokerEffect> out) {
    if (isGone()) {
      return;
    }
    for (PartitionId obsolete : views.obsolete(image, lifecycle.brokerEpoch(), now)) {
      out.add(
          views.isErasing(obsolete)
              ? new BrokerEffect.EraseLog(obsolete, logsToKeep.contains(obsolete))
              : new BrokerEffect.Remove(obsolete));
    }
    sendViews(now, out);
  }

  /**
   * Sends the replicas their new metadata. That also starts them, so it is skipped after shutdown.
   */
  private void sendViews(long now, List<BrokerEffect> out) {
    if (!isGone()) {
      views
          .due(image, lifecycle.brokerEpoch(), now)
          .forEach((partition, view) -> out.add(new BrokerEffect.TakeView(view)));
    }
  }

  

  /** Returns whether the state of the replica's log allows it to apply this metadata. */
  private boolean mayTake(PartitionView view) {
    return logFailures.mayTake(view)
        && !repairs.holdsBack(view.partition())
        && !views.isErasing(view.partition());
  }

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

  private void answered(
      long requestId, ControllerResponse response, long now, List<BrokerEffect> out) {

    if (reporting.awaits(requestId)) {
      reporting.end(now + ASK_AGAIN_NANOS);
      return;
    }
    if (!lifecycle.awaits(requestId)) {
      forwarder.answered(requestId, response, now, out);
      return;
    }
    BrokerLifecycle.Phase before = lifecycle.phase();
    reportRejection(response, out);
    lifecycle.answered(requestId, response, anotherIncarnation(), now);
    if (before != lifecycle.phase()) {
      if (isGone()) {
        out.add(
            new Report(
                false, "Node %s has handed over its leaderships and stops".formatted(self())));
      }
      notifyReplicas(now, out);
    }
    timePassed(now, out);
  }

  /**
   * Returns a new incarnation ID for registering again. Its lower 64 bits identify the process, and
   * stay the same.
   */
  private UUID anotherIncarnation() {
    UUID fresh = uuids.get();
    return new UUID(
        fresh.getMostSignificantBits() ^ fresh.getLeastSignificantBits(),
        lifecycle.incarnation().getLeastSignificantBits());
  }

  /** Reports each reason for a rejection only once, because the request is repeated. */
  private void reportRejection(ControllerResponse response, List<BrokerEffect> out) {
    if (response instanceof ControllerResponse.Failed refusal
        && lifecycle.phase() == BrokerLifecycle.Phase.REGISTERING
        && !refusal.equals(lastRefusal)
        && (refusal.error() == ErrorCode.INCONSISTENT_CLUSTER_ID
            || refusal.error() == ErrorCode.UNSUPPORTED_VERSION
            || refusal.error() == ErrorCode.FENCED_INSTANCE_ID
            || isTemporary(refusal.error()))) {
      lastRefusal = refusal;
      out.add(new Report(true, "the controller rejects this broker: " + refusal.message()));
      if (!isTemporary(refusal.error())) {
        out.add(new BrokerEffect.RegistrationRejected(refusal.error(), refusal.message()));
      }
    }
  }

  /** These rejections end when another node stops or restarts, so this broker keeps retrying. */
  private static boolean isTemporary(ErrorCode rejection) {
    return rejection == ErrorCode.DUPLICATE_BROKER_REGISTRATION
        || rejection == ErrorCode.INCONSISTENT_VOTER_SET;
  }

  /** Creates an internal topic when a client first asks for it. */
  private void autoCreateTopic(String topic, long now, List<BrokerEffect> out) {
    if (topic != null
        && TopicName.INTERNAL.contains(topic)
        && metadataCache.lacks(topic)
        && now >= createInternalAt) {
      createInternalAt = now + CREATE_AGAIN_NANOS;
      forwarder.ask(
          ControllerRequestForwarder.NO_TOKEN,
          new CreateInternalTopic(topic, uuids.get(), CreateInternalTopic.PARTITIONS, voters),
          now,
          out);
    }
  }

  /**
   * This broker's metadata about a topic and the cluster.
   *
   * @param name null for only the brokers
   */
  public TopicDescribed describe(String name) {
    return metadataCache.describe(name);
  }

  /** The topics after a name, see {@link io.tidemark.internal.wire.BrokerMessage.ListTopics}. */
  public TopicsListed topics(String after) {
    return metadataCache.topics(after);
  }

  private void reportDead(int broker, UUID incarnation, long now, List<BrokerEffect> out) {
    forwarder.ask(
        ControllerRequestForwarder.NO_TOKEN, new BrokerDied(broker, incarnation), now, out);
  }

  private void replicaFailed(
      ReplicaNotice.ReplicaFailed failure, long now, List<BrokerEffect> out) {
    PartitionId partition = failure.partition();
    if (failure.damaged()) {
      repairs.failed(partition);
    }
    if (logFailures.failed(partition, failure.ledEpoch(), failure.reason(), now)) {
      String message =
          "Replica of %s on broker %s is offline because its log failed: %s. All other replicas"
              + " keep working. The broker retries this one after 1 s, then less often, up to once"
              + " a minute";
      out.add(new Report(true, message.formatted(nameOf(partition), self(), failure.reason())));
    }
    reportReplicas(now, out);
  }

  private void diskChecked(BrokerInput.DiskChecked checked, long now, List<BrokerEffect> out) {
    if (disk.checked(checked, now, out)) {
      logFailures.changed();
    }
    if (checked.full()) {
      repairs.makeRoom(now, out);
    }
    if (disk.hasNewSpace(checked)) {
      logFailures.retryAll(now);
    }
    boolean isController = forwarder.isReachable() && metadataCache.controller() == self();
    if (isController && disk.isUnfitForController() && now >= resignAt) {
      resignAt = now + REPORT_AGAIN_NANOS;
      out.add(new AskController(ids.next(), new ResignController(self())));
    }
  }

  private void damageFound(ReplicaNotice.DamageFound found, long now, List<BrokerEffect> out) {
    PartitionId partition = found.partition();
    if (repairs.found(partition)) {
      logFailures.changed();
      String message =
          "Log of %s on broker %s is damaged: %s. The broker repairs it from the other replicas";
      out.add(new Report(true, message.formatted(nameOf(partition), self(), found.reason())));
      reportReplicas(now, out);
    }
  }

  /**
   * Continues the repair of damaged logs. This needs current metadata, because outdated metadata
   * could cause a log to be replaced that is by now the last complete copy.
   */
  private void repair(long now, List<BrokerEffect> out) {
    if (!views.isCurrent(image, lifecycle.brokerEpoch())) {
      return;
    }
    for (PartitionId partition : repairs.step(image, now, out)) {
      logFailures.failed(partition, -1, "its log is damaged and is being restored", now);
    }
  }

  private void logQuarantined(PartitionId partition, long now, List<BrokerEffect> out) {
    repairs.onQuarantined(partition);
    PartitionState state = image.partition(partition);
    if (state == null || !state.replicas().contains(self())) {
      // The replica is being removed.
      return;
    }
    logFailures.startNow(partition);
    views.forget(partition);
    String message =
        "Log of %s on broker %s was damaged and is being restored from broker %s. The old log"
            + " is kept until the new one is in sync";
    out.add(new Report(false, message.formatted(nameOf(partition), self(), state.leader())));
    notifyReplicas(now, out);
  }

  private void repairProgressed(
      BrokerInput.RepairProgressed step, long now, List<BrokerEffect> out) {
    PartitionId partition = step.partition();
    if (repairs.onProgress(step, image, now, out)) {
      logFailures.changed();
      if (repairs.stopsReplica(partition)) {
        logFailures.failed(partition, -1, "its log is damaged and is being repaired", now);
      } else if (!repairs.isDamaged(partition) && logFailures.failureOf(partition) != null) {
        logFailures.startNow(partition);
        views.forget(partition);
      }
    }
  }

  private void replicaRemoved(ReplicaNotice.ReplicaRemoved removed, List<BrokerEffect> out) {
    PartitionId partition = removed.partition();
    if (!views.stopped(partition)) {
      return;
    }
    if (removed.wasAheadOfLeader() && !image.isDeleted(partition)) {
      logsToKeep.add(partition);
      String message =
          "The replica of %s was removed from broker %s, but has committed records that its leader lacks. The broker moves its log to the folder 'kept' in its storage directory, and never deletes it";
      out.add(new Report(true, message.formatted(nameOf(partition), self())));
    }
    repairs.removed(partition, out);
    out.add(new BrokerEffect.EraseLog(partition, logsToKeep.contains(partition)));
  }

  private void erased(PartitionId partition, List<BrokerEffect> out) {
    logsToKeep.remove(partition);
    views.removed(partition);
    logFailures.removed(partition);
    repairs.removed(partition, out);
  }

  private void replicaRecovered(PartitionId partition, long now, List<BrokerEffect> out) {
    repairs.recovered(partition);
    if (!repairs.hasBegun(partition) && logFailures.recovered(partition, now)) {
      String message = "Replica of %s on broker %s is online again: its log was recovered";
      out.add(new Report(false, message.formatted(nameOf(partition), self())));
    }
  }

  /** A readable name: the topic's name and the partition's number. */
  public String nameOf(PartitionId partition) {
    return deletedTopics.nameOf(partition, image);
  }

  /**
   * Reports replica and disk failures and recoveries that the metadata does not show yet, which
   * also repeats lost reports.
   */
  private void reportReplicas(long now, List<BrokerEffect> out) {
    if (reporting.isDue(now) && forwarder.isReachable() && lifecycle.brokerEpoch() >= 0) {
      logFailures
          .unreported(image, lifecycle.brokerEpoch(), repairs, disk)
          .map(ControllerRequest.class::cast)
          .or(() -> disk.handOver(image, lifecycle.brokerEpoch()))
          .ifPresent(
              report -> {
                if (!report.equals(lastReport)) {
                  reporting.end(now);
                }
                lastReport = report;
                out.add(new AskController(reporting.send(now + REPORT_AGAIN_NANOS), report));
              });
    }
  }

  private void timePassed(long now, List<BrokerEffect> out) {
    lifecycle
        .due(image.nextOffset(), now)
        .filter(ask -> forwarder.isReachable())
        .ifPresent(ask -> out.add(new AskController(ask.requestId(), ask.request())));
    reportReplicas(now, out);
    forwarder.timePassed(now, out);
    repair(now, out);
    for (PartitionId partition : logFailures.dueForRestart(now)) {
      if (!repairs.hasBegun(partition)) {
        views.forget(partition);
      }
    }
    notifyReplicas(now, out);
    if (!leaveRequested && !isGone()) {
      readiness.report(image, lifecycle.brokerEpoch(), now).ifPresent(out::add);
    }
    if (isGone() && leaveRequested) {
      leaveRequested = false;
      views.started().forEach(id -> out.add(new BrokerEffect.Stop(id)));
      out.add(new BrokerEffect.Left());
    }
  }

  /** Why this broker's replica of the partition is offline; null when it is online. */
  public String failureOf(PartitionId partition) {
    if (image.isDeleted(partition)) {
      return "its topic was deleted";
    }
    return views.isErasing(partition)
        ? "its log is being deleted"
        : logFailures.failureOf(partition);
  }

  /** Returns whether this broker's log of the partition is damaged, and not repaired yet. */
  public boolean isDamaged(PartitionId partition) {
    return repairs.isDamaged(partition);
  }

  /** Returns whether the controller has answered all forwarded requests. */
  public boolean hasAskedAll() {
    return forwarder.isIdle();
  }

  /** Returns whether the broker has shut down and takes no further actions. */
  public boolean isGone() {
    return lifecycle.phase() == BrokerLifecycle.Phase.GONE;
  }

  /** Gives the time that most nodes agree on. */
  public AgreedTimeOffsets clock() {
    return lifecycle.clock.offsets();
  }

  public UUID incarnation() {
    return lifecycle.incarnation();
  }

  /** The epoch of this broker's registration; −1 while it is not registered. */
  public long brokerEpoch() {
    return lifecycle.brokerEpoch();
  }
}
