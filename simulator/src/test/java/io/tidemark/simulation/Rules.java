package io.tidemark.simulation;

import io.tidemark.archive.ArchiveProgress;
import io.tidemark.archive.ArchiveTask;
import io.tidemark.archive.ArchivedLog;
import io.tidemark.archive.LogRange;
import io.tidemark.archive.MergePass;
import io.tidemark.archive.MergePolicy;
import io.tidemark.archive.PartitionFolder;
import io.tidemark.broker.BrokerCore;
import io.tidemark.clock.AgreedTime;
import io.tidemark.cluster.journal.Streams;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.PartitionState;
import io.tidemark.controller.ControllerCore;
import io.tidemark.controller.Decision;
import io.tidemark.entities.lease.EndedSessions;
import io.tidemark.entities.lease.FailoverCore;
import io.tidemark.entities.lease.KeepMajority;
import io.tidemark.entities.lease.SessionLease;
import io.tidemark.log.LogEvent;
import io.tidemark.log.LogState;
import io.tidemark.log.compaction.BatchSource;
import io.tidemark.log.compaction.Cleaner;
import io.tidemark.log.compaction.CleanerProgress;
import io.tidemark.machine.core.Payload;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.NodeIdentity;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.ReplicaRequest;
import io.tidemark.protocol.ReplicaResponse;
import io.tidemark.protocol.Request;
import io.tidemark.protocol.Response;
import io.tidemark.protocol.SessionRequest;
import io.tidemark.protocol.StoreWriter;
import io.tidemark.quorum.DirectoryCheck;
import io.tidemark.quorum.QuorumCore;
import io.tidemark.quorum.QuorumMember;
import io.tidemark.quorum.QuorumSettings;
import io.tidemark.quorum.VoterChange;
import io.tidemark.replica.ReplicaCore;
import io.tidemark.replica.ReplicaInput;
import io.tidemark.replication.ReplicaEffect;
import io.tidemark.replication.ReplicaSettings;
import io.tidemark.replication.Throttle;
import io.tidemark.standby.ReplicatedState;
import io.tidemark.standby.StateHost;
import java.util.List;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * What the shells do for the cores, done right. A mutant overrides one thing, and does it wrong.
 */
class Rules {
  ReplicaCore replica(
      int self, PartitionId partition, ReplicaSettings settings, Throttle throttle) {
    return new ReplicaCore(self, partition, settings, throttle);
  }

  BrokerCore broker(BrokerCore.Setup setup) {
    return new BrokerCore(setup);
  }

  SessionLease lease() {
    return new SessionLease();
  }

  EndedSessions endedSessions(long sessionNanos) {
    return new EndedSessions(sessionNanos);
  }

  KeepMajority keepMajority(FailoverCore.Setup node, List<String> voters) {
    return new KeepMajority(node.uid(), node.address(), () -> voters, SessionShell.STABLE);
  }

  FailoverCore failover(
      FailoverCore.Setup node, SessionLease lease, EndedSessions ended, KeepMajority rule) {
    return new FailoverCore(node, lease, ended, rule, 0);
  }

  /** The controller had no input between these times of its clock. */
  void controllerWaited(ControllerCore controller, long from, long to) {}

  QuorumCore quorum(QuorumMember member, QuorumSettings settings) {
    return new QuorumCore(member, settings);
  }

  /** Whether a write is acknowledged before the disk has it, so that any crash may take it away. */
  boolean acknowledgesEarly(Node node, SimulatedLog log, LogEvent event) {
    return false;
  }

  /** The state of its log that a replica receives. */
  LogState reported(LogState log) {
    return log;
  }

  /** The state of a compacted topic's log after an event. */
  LogState applied(LogState log, LogEvent event) {
    return log.apply(event);
  }

  CleanerProgress clean(Cleaner cleaner, BatchSource source, long wallClockMs) {
    return cleaner.step(source, wallClockMs);
  }

  ArchiveProgress archive(ArchiveTask task, BatchSource source, PartitionFolder folder, long now) {
    return task.run(source, folder, now);
  }

  /** When a replica learns of an upload that takes this long. */
  long uploadIsAnswered(long afterNanos) {
    return afterNanos;
  }

  /**
   * @param now the leader's log
   */
  void deleteUnneeded(
      ArchivedLog listing, PartitionFolder folder, LogRange oldest, LogRange newest, LogState now) {
    listing.deleteUnneeded(folder, oldest, newest);
  }

  void merge(MergePass pass, LogRange oldest, LogRange newest, MergePolicy policy) {
    pass.run(oldest, newest, policy);
  }

  void recoverLog(QuorumShell member) {
    member.start();
  }

  /** What a quorum member finds after a restart. */
  LogState recovered(LogState metadataLog) {
    return metadataLog;
  }

  /** The state of its log that a quorum member receives. */
  LogState metadata(LogState log) {
    return log;
  }

  /** The replicas whose logs a starting node finds removed. */
  List<PartitionId> missing(Node node) {
    return List.copyOf(node.removed());
  }

  void input(ReplicaShell replica, ReplicaInput input) {
    replica.step(input);
  }

  void effect(ReplicaShell replica, ReplicaEffect effect) {
    replica.perform(effect);
  }

  ControllerRequest controllerRequest(QuorumShell controller, ControllerRequest request) {
    return request;
  }

  /** Sends a standby's request on. */
  @FunctionalInterface
  interface Next {
    void send(ReplicaRequest<?> request, Consumer<Response> answer);
  }

  void standbyAsks(
      StandbyShell standby, ReplicaRequest<?> request, Consumer<Response> answer, Next next) {
    next.send(request, answer);
  }

  void session(StandbyShell standby, SessionRequest request, Consumer<Response> answer) {
    standby.runtime.ask(request, answer);
  }

  /** Takes the answer to one attempt of a request. */
  <A> Consumer<A> attempt(Object sender, long requestId, Consumer<A> answer) {
    return answer;
  }

  Streams streams(Simulation sim, JournalPort port) {
    return port;
  }

  AgreedTime time(AgreedTime agreed, long ownMs) {
    return agreed;
  }

  StateHost host(StateHost host) {
    return host;
  }

  BiConsumer<Payload, Throwable> outcomeOf(
      Node node, Posting call, BiConsumer<Payload, Throwable> right) {
    return right;
  }

  ReplicatedState state(ReplicatedState state) {
    return state;
  }

  /** Whether a caller of machines makes a call again that has failed with this error. */
  boolean repeatsAfter(ErrorCode error) {
    return false;
  }

  void coordinate(
      CoordinatorRuntimeShell coordinators, Request<?> request, Consumer<Response> answer) {
    coordinators.take(request, answer);
  }

  DirectoryCheck directoryCheck(
      UUID directory,
      LongSupplier generation,
      Supplier<LogState> log,
      Supplier<MetadataImage> image) {
    return new DirectoryCheck(directory, generation, log, image);
  }

  /** Whether the quorum gets this change that the controller wants. */
  boolean heals(VoterChange change) {
    return true;
  }

  /** The metadata with which a controller begins. */
  MetadataImage inherited(MetadataImage committed) {
    return committed;
  }

  /** The state of a partition after a forced recovery. */
  PartitionState afterRecovery(PartitionState before, PartitionState distrusted) {
    return distrusted;
  }

  ReplicaRequest<?> backupRequest(ReplicaRequest<?> request) {
    return request;
  }

  ReplicaResponse backupAnswer(ReplicaRequest<?> request, ReplicaResponse response) {
    return response;
  }

  long backupStopwatch(long monotonicMs, long wallClockMs) {
    return monotonicMs;
  }

  long storeProcess(long own, StoreWriter writer) {
    return own;
  }

  Decision backupDecision(Decision decision) {
    return decision;
  }

  /** The metadata as coordinators get it. */
  MetadataImage coordinated(MetadataImage image) {
    return image;
  }

  /** The identity of a sender, as that node sees it. */
  NodeIdentity presented(NodeIdentity sender, Node receiver) {
    return sender;
  }
}
