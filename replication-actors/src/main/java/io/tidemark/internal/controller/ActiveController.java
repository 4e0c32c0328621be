package io.tidemark.internal.controller;

import static io.tidemark.internal.controller.ControllerExceptionGuard.answer;
import static io.tidemark.internal.controller.ControllerExceptionGuard.attempt;
import static io.tidemark.internal.controller.decision.ControllerRejections.refuse;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.clock.ClockMedianTracker;
import io.tidemark.internal.controller.config.AclChanges;
import io.tidemark.internal.controller.config.FeatureLevelChanges;
import io.tidemark.internal.controller.config.SettingsChanges;
import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.ControllerEffect.Append;
import io.tidemark.internal.controller.decision.ControllerEffect.Reply;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.controller.decision.ControllerInput.Activated;
import io.tidemark.internal.controller.decision.ControllerInput.LogEndReported;
import io.tidemark.internal.controller.decision.ControllerInput.Requested;
import io.tidemark.internal.controller.decision.LoadedStandbys;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.PartitionLeaderElection;
import io.tidemark.internal.controller.healing.SelfHealing;
import io.tidemark.internal.controller.node.BrokerLiveness;
import io.tidemark.internal.controller.node.BrokerRegistration;
import io.tidemark.internal.controller.node.BrokerSessions;
import io.tidemark.internal.controller.node.ClusterRecognition;
import io.tidemark.internal.controller.node.NodeChanges;
import io.tidemark.internal.controller.partition.ForeignEpochCheck;
import io.tidemark.internal.controller.partition.IsrAlteration;
import io.tidemark.internal.controller.partition.LeaderRebalancer;
import io.tidemark.internal.controller.partition.LogComparisonElections;
import io.tidemark.internal.controller.partition.OfflineReplicas;
import io.tidemark.internal.controller.partition.PartitionReassignment;
import io.tidemark.internal.controller.partition.RequestedElection;
import io.tidemark.internal.controller.placement.ReassignmentPlan;
import io.tidemark.internal.controller.recovery.BackupChanges;
import io.tidemark.internal.controller.recovery.StartupRestoreChanges;
import io.tidemark.internal.controller.topic.StateTopicChanges;
import io.tidemark.internal.controller.topic.StateTopicGuard;
import io.tidemark.internal.controller.topic.TopicChanges;
import io.tidemark.internal.controller.topic.TopicCreation;
import io.tidemark.internal.controller.topic.UnlimitedRetentionWarning;
import io.tidemark.internal.metadata.FeaturesImage;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartitionReassignment;
import io.tidemark.internal.protocol.controller.ControllerRequest.BrokerDied;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmSession;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateInternalTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.ReportReplicas;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord.LeaderStarted;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.internal.version.RequiredFeatureLevel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Makes the cluster's metadata decisions for as long as this node leads one epoch of the controller
 * quorum. It passes each request to the class with the relevant rules, appends the resulting
 * records to the metadata log, and runs periodic work such as fencing brokers whose heartbeats have
 * stopped.
 *
 * <p>Because it is the log's only writer, it can base decisions on records that are not committed
 * yet.
 *
 * <p>Invariant: a reply is sent only when the records that it depends on are committed, because
 * uncommitted records may be lost in a failover.
 */
final class ActiveController {
  private final int epoch;
  private final BrokerSessions sessions;
  private final BrokerRegistration registration;
  private final LoadedStandbys standbys = new LoadedStandbys();
  private final ClockMedianTracker clocks;
  private final BrokerLiveness liveness;
  private final ClusterRecognition recognition;
  private final ProducerIdAllocator producerIds;
  private final PendingReplies pending;
  private final LogComparisonElections elections;
  private final LeaderRebalancer leaderRebalancer;
  private final SelfHealing healing;
  private final FeatureLevelChanges featureLevels;
  private final UnlimitedRetentionWarning unlimitedRetention = new UnlimitedRetentionWarning();
  private final Map<String, String> topicDefaults;
  private MetadataImage latest;
  private long highWatermark;

  /** The metadata log's end offset after the most recent records that self-healing appended. */
  private long healedAt;

  ActiveController(
      Activated activated,
      ControllerSettings settings,
      Function<MetadataImage, ReassignmentPlan> planner,
      BuildVersion build,
      long nowNanos) {
    if (activated.committed().nextOffset() != activated.nextOffset()) {
      throw new IllegalArgumentException(
          "the metadata image ends at offset %s, but the log at %s"
              .formatted(activated.committed().nextOffset(), activated.nextOffset()));
    }
    epoch = activated.epoch();
    latest = activated.committed();
    highWatermark = activated.nextOffset();
    sessions = new BrokerSessions(settings.sessionTimeout().toNanos(), nowNanos);
    latest.brokers().keySet().forEach(id -> sessions.takeOver(id, nowNanos));
    registration = new BrokerRegistration(sessions);
    clocks = new ClockMedianTracker(nowNanos);
    recognition = new ClusterRecognition(sessions, nowNanos);
    liveness = new BrokerLiveness(sessions, standbys, clocks, recognition, activated.nextOffset());
    producerIds = new ProducerIdAllocator(latest.nextProducerId());
    pending = new PendingReplies(settings.maxPendingReplies());
    elections = new LogComparisonElections(latest, settings.sessionTimeout().toNanos());
    leaderRebalancer = new LeaderRebalancer(settings.leaderBalanceInterval().toNanos(), nowNanos);
    healing = new SelfHealing(settings.healing(), registration, planner);
    featureLevels =
        new FeatureLevelChanges(build, settings.raiseFeatureLevelAfter().toNanos(), nowNanos);
    topicDefaults = settings.topicDefaults();
  }

  /** Handles a request from a broker or client, and appends the resulting records. The reply is held back until the records that it depends on are committed. */
  void requested(Requested requested, long nowNanos, List<ControllerEffect> effects) {
    if (pending.isFull()) {
      // The quorum is the reason for the delay, not the broker, so the broker must not lose its
      // session.
      if (requested.request() instanceof Heartbeat heartbeat) {
        heartbeatWhileFull(requested, heartbeat, nowNanos, effects);
      }
      effects.add(new Reply(requested.token(), overloaded()));
      return;
    }
    MetadataBatchBuilder changes = new MetadataBatchBuilder(latest, standbys);
    FeaturesImage versions = latest.versions();
    ControllerResponse response = null;
if (versions.allowsAllOf(requested.request())) { response = answer(changes, effects, batch -> decide(requested, batch, nowNanos, effects)); }
if (response == null || !versions.allowsAllOf(changes.records())) {
// Nodes with an older release could not read the request or its records, so discard the batch.
      int needed = RequiredFeatureLevel.of(List.of(requested.request(), changes.records()));
      response =
          FeatureLevelChanges.tooEarly(
              requested.request().getClass().getSimpleName(), needed, versions);
      changes = new MetadataBatchBuilder(latest, standbys);
    } else if (requested.request().validateOnly()) {
      changes = new MetadataBatchBuilder(latest, standbys);
    }
    if (requested.request() instanceof CreateTopic topic && !changes.isEmpty()) {
      unlimitedRetention.created(topic, changes.image(), effects);
    }
    append(changes, effects);
    Reply reply = new Reply(requested.token(), response);
    // Cap the offset at the log end. A decision that threw may have recorded an offset for records
    // that were then discarded, and the reply must not wait for those.
    if (Math.min(dependsOn(requested.request()), latest.nextOffset()) <= highWatermark) {
      effects.add(reply);
    } else {
      pending.add(latest.nextOffset(), reply);
    }
  }

  /** Runs a metadata change that other code on this node has submitted, and replies once its records are committed. */
  void decided(ControllerInput.Decide input, List<ControllerEffect> effects) {
    if (pending.isFull()) {
      effects.add(new Reply(input.token(), overloaded()));
      return;
    }
    MetadataBatchBuilder changes = new MetadataBatchBuilder(latest, standbys);
    Reply reply = new Reply(input.token(), answer(changes, effects, input.decision()));
    if (!latest.versions().allowsAllOf(changes.records())) {
      int needed = RequiredFeatureLevel.of(changes.records());
      effects.add(
          new Reply(
              input.token(), FeatureLevelChanges.tooEarly("restore", needed, latest.versions())));
      return;
    }
    append(changes, effects);
    pending.add(latest.nextOffset(), reply);
    pending.release(highWatermark, effects);
  }

  /** Returns the metadata including all appended records, whether they are committed or not. */
  MetadataImage latest() {
    return latest;
  }

  /** Detects whether the controller was paused since its previous input, so that the pause does not count against the brokers' sessions. */
  void runs(long nowNanos) {
    sessions.controllerRuns(nowNanos);
  }

  /** Advances the metadata log's high watermark, and sends the replies that were waiting for it. */
  void committed(long offset, List<ControllerEffect> effects) {
    highWatermark = Math.max(highWatermark, offset);
    pending.release(highWatermark, effects);
  }

  /** Returns whether some broker will be due for fencing by the given time if no further heartbeat arrives. */
  boolean fencesBy(long nanos) {
    return !sessions.failed(latest, nanos).isEmpty();
  }

  /** Fences failed brokers, elects leaders for partitions that need one, and advances reassignments and the balancing of leaderships. If one of these steps throws, the others still take effect. */
  void tick(long nowNanos, List<ControllerEffect> effects) {
    MetadataBatchBuilder changes = new MetadataBatchBuilder(latest, standbys);
    attempt(changes, effects, () -> liveness.fenceFailedBrokers(changes, nowNanos));
    attempt(changes, effects, () -> liveness.expireSuspectedBrokers(changes, nowNanos));
    attempt(
        changes,
        effects,
        () ->
            standbys
                .toMove(changes.image(), nowNanos)
                .forEach(
                    partition -> changes.reelect(partition, PartitionLeaderElection::preferFirst)));
    attempt(
        changes,
        effects,
        () ->
            standbys
                .reviewReassignments(changes.image(), nowNanos)
                .forEach(partition -> changes.reelect(partition, PartitionLeaderElection::elect)));
    attempt(changes, effects, () -> elections.advance(changes, nowNanos, effects));
    attempt(changes, effects, () -> leaderRebalancer.step(changes, nowNanos));
    append(changes, effects);
  }

  /**
   * Runs self-healing, unless the records of its previous run are still uncommitted. A slow quorum
   * thus gets no extra work.
   */
  void heal(ControllerInput.Heal input, long nowNanos, List<ControllerEffect> effects) {
    clocks.setVoters(input.voters().size());
    if (highWatermark >= healedAt) {
      MetadataBatchBuilder changes = new MetadataBatchBuilder(latest, standbys);
      List<ControllerEffect> afterwards = new ArrayList<>();
      attempt(changes, effects, () -> afterwards.addAll(healing.step(input, changes, nowNanos)));
      append(changes, effects);
      if (!changes.isEmpty()) { healedAt = latest.nextOffset(); }
      effects.addAll(afterwards);
    }
  }

  /** Sets or raises the cluster's feature level, if that is due. */
  void checkLevel(ControllerInput.CheckLevel input, long nowNanos, List<ControllerEffect> effects) {
    MetadataBatchBuilder changes = new MetadataBatchBuilder(latest, standbys);
    attempt(changes, effects, () -> featureLevels.step(input.voters(), changes, nowNanos, effects));
    append(changes, effects);
  }

  void handleLogEnd(LogEndReported report, long nowNanos) {
    elections.handleLogEnd(report.logEnd(), latest, nowNanos);
  }

  /**
   * Advances the latest image past a record that the quorum appended itself. Such a record changes
   * no metadata, but occupies an offset.
   */
  void controlRecordAppended(long offset) {
    latest = latest.apply(offset, new LeaderStarted(-1, epoch));
  }

  /** Fails all requests that are waiting for a commit, because this node no longer leads the quorum. */
  void deactivated(List<ControllerEffect> effects) {
    pending.failAll(
        refuse(
            ErrorCode.NOT_CONTROLLER,
            "the controller of epoch %s was replaced, and it is unknown whether this request was done; ask"
                + " the new controller",
            epoch),
        effects);
  }

  /** Passes the request to the class with the relevant rules, which adds its records to the batch, and returns the response. */
  private ControllerResponse decide(
      Requested requested,
      MetadataBatchBuilder changes,
      long nowNanos,
      List<ControllerEffect> effects) {
    ControllerRequest request = requested.request();
    ControllerResponse refusal = StateTopicGuard.refusal(request, changes.image());
    if (refusal == null) { refusal = StartupRestoreChanges.refusal(request, changes.image()); }
    if (refusal != null) {
      return refusal;
    }
    if (request instanceof RegisterBroker r) {
      return registration.register(r, changes, nowNanos);
    }
    if (request instanceof ControllerRequest.UnregisterBroker r) {
      return registration.unregister(r.brokerId(), changes, nowNanos);
    }
    if (request instanceof Heartbeat r) {
      return liveness.heartbeat(r, changes, highWatermark, nowNanos);
    }
    if (request instanceof BrokerDied r) {
      return liveness.died(r, changes);
    }
    if (request instanceof ConfirmSession r) {
      return liveness.confirm(r, changes, nowNanos);
    }
    if (request instanceof ControllerRequest.RevokeLease r) {
      return liveness.revoke(r, changes);
    }
    if (request instanceof ControllerRequest.ClaimRecognition r) {
      return recognition.claim(r, changes, nowNanos);
    }
    if (request instanceof ControllerRequest.AddClusterMember r) {
      return recognition.add(r, changes);
    }
    if (request instanceof ControllerRequest.RemoveClusterMembers r) {
      return recognition.remove(r, changes);
    }
    if (request instanceof ReportReplicas r) {
      return OfflineReplicas.report(r, changes);
    }
    if (request instanceof ControllerRequest.StepAside r) {
      return OfflineReplicas.stepAside(r, changes);
    }
    if (request instanceof ControllerRequest.FinishRestore) {
      return BackupChanges.finish(changes);
    }
    if (request instanceof ControllerRequest.DescribeBackups) {
      return new ControllerResponse.BackupsDescribed(
          ErrorCode.NONE, changes.image().backups().status());
    }
    if (request instanceof CreateTopic r) {
      return TopicCreation.createRequested(r, topicDefaults, healing.expectedVoters(), changes);
    }
    if (request instanceof ControllerRequest.HostState r) {
      return StateTopicChanges.host(r, changes);
    }
    if (request instanceof ControllerRequest.CheckMachineTypeRemoval r) {
      return StateTopicChanges.checkRemoval(r.type(), r.topicId(), changes.image());
    }
    if (request instanceof ControllerRequest.RemoveMachineType r) {
      return StateTopicChanges.remove(r, changes);
    }
    if (request instanceof CreateInternalTopic r) {
      return TopicCreation.createInternal(r, healing.expectedVoters(), changes);
    }
    if (request instanceof ControllerRequest.DeleteTopic r) {
      return TopicChanges.delete(r, changes);
    }
    if (request instanceof ControllerRequest.CreatePartitions r) {
      return TopicChanges.extend(r, changes);
    }
    if (request instanceof ControllerRequest.AlterTopicConfigs r) {
      return TopicChanges.configure(r, changes);
    }
    if (request instanceof ControllerRequest.DescribeTopicConfigs r) {
      return TopicChanges.configs(r.topic(), changes.image());
    }
    if (request instanceof ControllerRequest.ConfirmForeignEpoch r) {
      return ForeignEpochCheck.confirm(r, changes);
    }
    if (request instanceof ControllerRequest.ElectLeader r) {
      return RequestedElection.elect(r, elections, changes);
    }
    if (request instanceof ControllerRequest.DrainBroker r) {
      return NodeChanges.drain(r.brokerId(), changes);
    }
    if (request instanceof ControllerRequest.ActivateBroker r) {
      return NodeChanges.setMode(r.brokerId(), NodeState.Mode.ACTIVE, changes);
    }
    if (request instanceof ControllerRequest.ReportDisk r) {
      return NodeChanges.change(r.brokerId(), node -> node.with(r.disk()), changes);
    }
    if (request instanceof ControllerRequest.RaiseLevel) {
      return featureLevels.raise(changes, effects);
    }
    if (request instanceof ControllerRequest.UnpinTopic r) {
      return PartitionReassignment.unpin(r.topic(), changes);
    }
    if (request instanceof ControllerRequest.AlterSettings r) {
      return SettingsChanges.alter(r, changes);
    }
    if (request instanceof AlterPartition r) {
      return alter(r, changes, nowNanos);
    }
    if (request instanceof ControllerRequest.AlterPartitions r) {
      return IsrAlteration.alterAll(r, each -> alter(each, changes, nowNanos));
    }
    if (request instanceof AlterPartitionReassignment r) {
      return PartitionReassignment.alter(r, changes);
    }
    if (request instanceof ControllerRequest.AlterAcls r) {
      return AclChanges.alter(r, changes);
    }
    if (request instanceof ControllerRequest.ListAcls r) {
      return AclChanges.list(r, changes.image());
    }
    if (request instanceof ControllerRequest.InitProducerId) {
      return producerIds.give(changes);
    }
    throw new IllegalArgumentException("the controller does not decide " + request);
  }

  private ControllerResponse alter(AlterPartition request, MetadataBatchBuilder changes, long now) {
    ControllerResponse response = IsrAlteration.alter(request, changes);
    if (response instanceof ControllerResponse.PartitionAltered altered
        && altered.error() == ErrorCode.NONE) {
      leaderRebalancer.isrChanged(altered.state(), now);
    }
    return response;
  }

  /**
   * Returns the offset that the high watermark must reach before the response may be sent. A
   * heartbeat's response depends only on the records about its own broker. Any other response may
   * depend on all earlier records.
   */
  private long dependsOn(ControllerRequest request) {
    return request instanceof Heartbeat heartbeat
        ? sessions.statusOffset(heartbeat.brokerId())
        : latest.nextOffset();
  }

  /** Adds the effect that appends the batch to the metadata log, and makes its records visible to later decisions. An empty batch is ignored. */
  private void append(MetadataBatchBuilder changes, List<ControllerEffect> effects) {
    if (!changes.isEmpty()) {
      if (!latest.versions().allowsAllOf(changes.records())) {
        // A record above the cluster's feature level would make the metadata log permanently
        // unreadable for nodes that run an older release.
        throw new IllegalStateException(
            "%s is too low for %s".formatted(latest.versions().level(), changes.records()));
      }
      effects.add(new Append(latest.nextOffset(), changes.records()));
      latest = changes.image();
      changes.records().forEach(elections::handleRecord);
    }
  }

  /** Renews a broker's session although its heartbeat is rejected because too many replies are waiting for a commit. */
  private void heartbeatWhileFull(
      Requested requested, Heartbeat heartbeat, long nowNanos, List<ControllerEffect> effects) {
    RegisteredBroker broker = latest.brokers().get(heartbeat.brokerId());
    if (broker != null && broker.epoch() == heartbeat.brokerEpoch()) {
      sessions.recordHeartbeat(broker.id(), nowNanos);
      if (broker.fenced() && !heartbeat.wantShutdown()) {
        // Unfence the broker despite the overload, because other nodes down a node that stays
        // fenced for silence. The broker learns the result from the metadata.
        MetadataBatchBuilder changes = new MetadataBatchBuilder(latest, standbys);
        answer(changes, effects, batch -> decide(requested, batch, nowNanos, effects));
        append(changes, effects);
      }
    }
  }

  private static ControllerResponse overloaded() {
    return refuse(
        ErrorCode.REQUEST_TIMED_OUT,
        "too many requests are waiting for the controller quorum; nothing was done, try again");
  }
}
