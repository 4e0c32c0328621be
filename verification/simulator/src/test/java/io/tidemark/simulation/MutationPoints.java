package io.tidemark.simulation;

import io.tidemark.common.ErrorCode;
import io.tidemark.entities.internal.lease.EndedSessions;
import io.tidemark.entities.internal.lease.FailoverCore;
import io.tidemark.entities.internal.lease.KeepMajorityFallback;
import io.tidemark.entities.internal.lease.SessionLease;
import io.tidemark.internal.archive.ArchiveListing;
import io.tidemark.internal.archive.ArchiveProgress;
import io.tidemark.internal.archive.ArchiveTask;
import io.tidemark.internal.archive.ObjectMergePass;
import io.tidemark.internal.archive.ObjectMergePolicy;
import io.tidemark.internal.archive.format.LogRange;
import io.tidemark.internal.archive.format.PartitionFolder;
import io.tidemark.internal.broker.BrokerCore;
import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.controller.ControllerCore;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.compaction.BatchSource;
import io.tidemark.internal.log.compaction.CleanerProgress;
import io.tidemark.internal.log.compaction.LogCleaner;
import io.tidemark.internal.log.read.OffsetSearch;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.metadata.StoreOwnership;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.quorum.QuorumCore;
import io.tidemark.internal.quorum.StaleDirectoryCheck;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.quorum.model.VoterChange;
import io.tidemark.internal.replica.ReplicaCore;
import io.tidemark.internal.replica.model.DiskRead;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import io.tidemark.internal.standby.ReplicatedState;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.stream.StateCheckpoint;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.simulation.model.AccountPosting;
import java.util.List;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The hooks through which a deliberate bug, called a mutant, is built into a simulation to prove
 * that the checks detect it.
 *
 * <p>The simulated nodes call these methods to create Tidemark's components and to pass inputs and
 * effects between them. This base class behaves correctly, and a mutant overrides methods to break
 * one rule, so the bugs stay out of the production code. The enum {@code Mutant} lists them.
 */
public class MutationPoints {
  /** Returns the log end that a replica reports for an election. */
  public ReplicaLogEnd logEnd(ReplicaLogEnd real) {
    return real;
  }

  public ReplicaCore replica(
      int self, PartitionId partition, ReplicaSettings settings, ReplicationThrottle throttle) {
    return new ReplicaCore(self, partition, settings, throttle);
  }

  public BrokerCore broker(BrokerCore.Setup setup) {
    return new BrokerCore(setup);
  }

  public SessionLease lease() {
    return new SessionLease();
  }

  public EndedSessions endedSessions(long sessionNanos) {
    return new EndedSessions(sessionNanos);
  }

  public KeepMajorityFallback keepMajority(FailoverCore.Setup node, List<String> voters) {
    return new KeepMajorityFallback(
        node.uid(), node.address(), () -> voters, SimulatedLeaseHolder.STABLE);
  }

  public FailoverCore failover(
      FailoverCore.Setup node, SessionLease lease, EndedSessions ended, KeepMajorityFallback rule) {
    return new FailoverCore(node, lease, ended, rule, 0);
  }

  /** The controller had no input between these times of its clock. */
  public void controllerWaited(ControllerCore controller, long from, long to) {}

  public QuorumCore quorum(QuorumMember member, QuorumSettings settings) {
    return new QuorumCore(member, settings);
  }

  /** Whether a write is acknowledged before the disk has it, so that any crash may take it away. */
  public boolean acknowledgesEarly(SimulatedNode node, SimulatedLog log, LogEvent event) {
    return false;
  }

  /** The state of its log that a replica receives. */
  public LogState reported(LogState log) {
    return log;
  }

  /** The state of a compacted topic's log after an event. */
  public LogState applied(LogState log, LogEvent event) {
    return log.apply(event);
  }

  /** Whether a read may begin at this row of a segment's index. */
  public boolean canStartAt(OffsetSearch search, long sequenceNr, long offset, boolean cleaned) {
    return search.canStartAt(sequenceNr, offset, cleaned);
  }

  /** The read as the queue for the disk sees it. */
  public DiskRead queued(DiskRead read) {
    return read;
  }

  public CleanerProgress clean(LogCleaner cleaner, BatchSource source, long wallClockMs) {
    return cleaner.step(source, wallClockMs);
  }

  public ArchiveProgress archive(
      ArchiveTask task, BatchSource source, PartitionFolder folder, long now) {
    return task.run(source, folder, now);
  }

  /**
   * Returns the delay until a replica learns that its upload has succeeded, given the upload's
   * duration.
   */
  public long uploadIsAnswered(long afterNanos) {
    return afterNanos;
  }

  /**
   * @param now the leader's log
   */
  public void deleteUnneeded(
      ArchiveListing listing,
      PartitionFolder folder,
      LogRange oldest,
      LogRange newest,
      LogState now) {
    listing.deleteUnneeded(folder, oldest, newest);
  }

  public void merge(
      ObjectMergePass pass, LogRange oldest, LogRange newest, ObjectMergePolicy policy) {
    pass.run(oldest, newest, policy);
  }

  public void recoverLog(SimulatedQuorumMember member) {
    member.start();
  }

  /** What a quorum member finds after a restart. */
  public LogState recovered(LogState metadataLog) {
    return metadataLog;
  }

  /** The state of its log that a quorum member receives. */
  public LogState metadata(LogState log) {
    return log;
  }

  /** The replicas whose logs a starting node finds removed. */
  public List<PartitionId> missing(SimulatedNode node) {
    return List.copyOf(node.removed());
  }

  public void input(SimulatedReplica replica, ReplicaInput input) {
    replica.step(input);
  }

  public void effect(SimulatedReplica replica, ReplicaEffect effect) {
    replica.perform(effect);
  }

  public ControllerRequest controllerRequest(
      SimulatedQuorumMember controller, ControllerRequest request) {
    return request;
  }

  /** Sends a standby's request on. */
  @FunctionalInterface
  public interface Next {
    void send(ReplicaRequest<?> request, Consumer<Response> answer);
  }

  public void standbyAsks(
      SimulatedStandby standby, ReplicaRequest<?> request, Consumer<Response> answer, Next next) {
    next.send(request, answer);
  }

  public void session(SimulatedStandby standby, SessionRequest request, Consumer<Response> answer) {
    standby.runtime.ask(request, answer);
  }

  /** Returns the callback that receives the response to one attempt of a request. */
  public <A> Consumer<A> attempt(Object sender, long requestId, Consumer<A> answer) {
    return answer;
  }

  public JournalPartitions streams(Simulation sim, SimulatedJournalClient port) {
    return port;
  }

  public AgreedTime time(AgreedTime agreed, long ownMs) {
    return agreed;
  }

  public ReplicatedStateContext host(ReplicatedStateContext host) {
    return host;
  }

  public BiConsumer<Payload, Throwable> outcomeOf(
      SimulatedNode node, AccountPosting call, BiConsumer<Payload, Throwable> right) {
    return right;
  }

  /** The origin that a standby finds in its checkpoint, given the origin that would fit its log. */
  public StateCheckpoint.Origin checkpointOrigin(
      StateCheckpoint.Origin stored, Supplier<StateCheckpoint.Origin> fitting) {
    return stored;
  }

  public ReplicatedState state(ReplicatedState state) {
    return state;
  }

  /** Whether a caller of machines makes a call again that has failed with this error. */
  public boolean repeatsAfter(ErrorCode error) {
    return false;
  }

  public void coordinate(
      SimulatedCoordinatorRuntime coordinators, Request<?> request, Consumer<Response> answer) {
    coordinators.take(request, answer);
  }

  public StaleDirectoryCheck directoryCheck(
      UUID directory,
      LongSupplier generation,
      Supplier<LogState> log,
      Supplier<MetadataImage> image) {
    return new StaleDirectoryCheck(directory, generation, log, image);
  }

  /** Whether the quorum gets this change that the controller wants. */
  public boolean heals(VoterChange change) {
    return true;
  }

  /** The metadata with which a controller begins. */
  public MetadataImage inherited(MetadataImage committed) {
    return committed;
  }

  /** The state of a partition after a forced recovery. */
  public PartitionState afterRecovery(PartitionState before, PartitionState distrusted) {
    return distrusted;
  }

  public ReplicaRequest<?> backupRequest(ReplicaRequest<?> request) {
    return request;
  }

  public ReplicaResponse backupAnswer(ReplicaRequest<?> request, ReplicaResponse response) {
    return response;
  }

  public long backupStopwatch(long monotonicMs, long wallClockMs) {
    return monotonicMs;
  }

  public long storeProcess(long own, StoreOwnership writer) {
    return own;
  }

  public MetadataDecision backupDecision(MetadataDecision decision) {
    return decision;
  }

  /** The metadata as coordinators get it. */
  public MetadataImage coordinated(MetadataImage image) {
    return image;
  }

  /** The identity of a sender, as that node sees it. */
  public NodeIdentity presented(NodeIdentity sender, SimulatedNode receiver) {
    return sender;
  }
}
