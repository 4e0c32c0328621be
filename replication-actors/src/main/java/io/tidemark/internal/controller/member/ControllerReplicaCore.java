package io.tidemark.internal.controller.member;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import static io.tidemark.internal.time.Deadlines.NEVER;
import static io.tidemark.internal.controller.decision.ControllerRejections.refuse;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.controller.decision.ControllerRejections;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.controller.node.NodeChanges;
import io.tidemark.internal.controller.recovery.StartupRestoreChanges;
import io.tidemark.internal.controller.topic.TopicDeletion;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.MetadataBatchCodec;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.MetadataSnapshotCodec;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.quorum.QuorumCore;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.VoterChange;
import io.tidemark.internal.replica.PendingRequests;
import io.tidemark.internal.replication.ReplicaEffect;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;

/**
 * Connects a node's Raft logic ({@link QuorumCore}) with its controller logic. On every node, it
 * applies committed metadata records. When the node becomes the quorum's leader, it activates the
 * controller, passes requests and timer ticks to it, and hands the resulting records to Raft for
 * replication.
 *
 * <p>All I/O goes through the {@link ControllerPort} interface. The simulator extends this class to
 * observe its decisions and to hold back voter changes.
 *
 * <p>Invariant: the controller becomes active only after all records of earlier leaders are
 * applied.
 */
public class ControllerReplicaCore {
  private static final long TICK_NANOS = MILLISECONDS.toNanos(50);
  private static final long HEAL_NANOS = MILLISECONDS.toNanos(250);

  /**
   * The interval between ticks while the controller is idle. It must stay well below the gap between inputs that {@code BrokerSessions} treats as a pause of
   * the controller.
   */
  private static final long IDLE_TICK_NANOS = HEAL_NANOS / 2;

  private static final long IDLE_AFTER_NANOS = SECONDS.toNanos(3);

  /**
   * How late a timer can fire on a healthy host. A longer delay means that this member was paused.
   */
  private static final long MAX_TIMER_DELAY_NANOS = MILLISECONDS.toNanos(100);

  private final ControllerReplicaComponents parts;
  private final QuorumMember me;
  private final QuorumCore quorum;
  private final PendingRequests pending;
  private final ControllerPort port;
  private final QuorumMessageFilter messageFilter;
  private final CommittedMetadataLoader metadata;

  /** The epoch and first offset of this member's leadership, or null if it does not lead the quorum. */
  private QuorumEffect.@Nullable BecameLeader currentLeadership;

  /** When the next tick is due; {@code NEVER} while the controller is not active. */
  private long tickAt = NEVER;

  /** The time by which the next input is expected, which is never before the latest input. An input that comes much later reveals that the process was paused. */
  private long dueAt = NEVER;

  private long lastInputAt;
  private long healAt;
  private long busyUntil;
  /** The check that holds back a new cluster's first requests; null while the controller is not active. */
  private @Nullable StartupRestoreChanges startupRestore;

  /**
   * Creates the core of a quorum member that is starting or restarting.
   *
   * @param applied the metadata that this process has applied before
   */
  @SuppressWarnings("this-escape") // The filter only stores the callback during construction.
  public ControllerReplicaCore(ControllerReplicaComponents parts, MetadataImage applied) {
    this.parts = parts;
    this.me = parts.member();
    this.quorum = parts.quorum();
    this.pending = parts.pending();
    this.port = parts.port();
    this.metadata = new CommittedMetadataLoader(quorum, port, applied);
    this.messageFilter = new QuorumMessageFilter(parts, metadata::image, this::give);
  }

  /** Returns the filter through which all messages from other quorum members must pass. */
  public QuorumMessageFilter gate() {
    return messageFilter;
  }

  /** Returns whether this node is the active controller. */
  public boolean isActive() {
    return tickAt != NEVER;
  }

  /**
   * Routes a request to the controller, to the backup actor or, if it concerns the voters, to the
   * quorum (KIP-853).
   */
  public void requested(ControllerRequest request, Consumer<ControllerResponse> answer) {
    ControllerResponse refusal = null;
    boolean isForBackups = request instanceof ControllerRequest.RunBackupTask;
    try {
      if (startupRestore != null) { refusal = startupRestore.refusalAtFirstStart(request, metadata.image(), quorum.voters(), port.now()); }
// A topic is deleted only after a backup has saved its last records.
      isForBackups |= isActive() && TopicDeletion.of(request, metadata.image()) != null;
    } catch (RuntimeException e) {
      port.fault(e);
      refusal = ControllerRejections.after(e);
    }
    if (refusal != null) {
      answer.accept(refusal);
    } else if (request instanceof ControllerRequest.DescribeQuorum) {
      answer.accept(describeQuorum());
    } else if (request instanceof ControllerRequest.ResignController resign) {
      answer.accept(new ControllerResponse.Done(ErrorCode.NONE));
      give(new QuorumInput.DiskHangs(resign.brokerId()));
    } else if (isActive() && isUnsafeGrowth(request)) {
      answer.accept(
          refuse(
              ErrorCode.INCONSISTENT_VOTER_SET,
              "the cluster cannot grow yet, because node %s lists only itself in tidemark.controller.voters and would form a second cluster if it lost its disk. List three nodes in that setting and restart node %1$s. The new node then joins automatically",
              me.self()));
    } else if (isActive() && isForBackups) {
      port.askBackups(request, answer);
    } else if (isActive() && request instanceof ControllerRequest.AddVoter add) {
      addVoter(add.brokerId(), answer);
    } else if (isActive() && request instanceof ControllerRequest.RemoveVoter remove) {
      removeVoter(remove.brokerId(), answer);
    } else if (isActive()
        && request instanceof ControllerRequest.UnregisterBroker gone
        && quorum.voters().stream().anyMatch(it -> it.id() == gone.brokerId())) {
      String reason = "broker %s is a voter; remove the voter first";
      answer.accept(refuse(ErrorCode.INVALID_REQUEST, reason, gone.brokerId()));
    } else {
      // The controller rejects each request while it is not active.
      control(new ControllerInput.Requested(pending.remember(answer), request));
    }
  }

private ControllerResponse describeQuorum() { if (!quorum.isLeader()) { return refuse(ErrorCode.NOT_CONTROLLER, "this node does not lead the quorum; ask its leader"); }
return new ControllerResponse.QuorumDescribed(ErrorCode.NONE, quorum.describe(port.now())); }

  /**
   * Returns whether the request would give the cluster another node with storage while this node's
   * settings list only itself. With those settings, this node cannot tell the loss of its disk from
   * a first start, so it would form a second, empty cluster if the other nodes were down.
   */
  private boolean isUnsafeGrowth(ControllerRequest request) {
    if (!me.bootstrapsAlone() || !(request instanceof ControllerRequest.RegisterBroker broker)) {
      return false;
    }
    int id = broker.brokerId();
    MetadataImage image = metadata.image();
    boolean hadStorage =
        image.brokers().containsKey(id) && image.nodes().of(id).mode() != NodeState.Mode.NO_STORAGE;
    return id != me.self() && !broker.withoutStorage() && !hadStorage;
  }

  private void addVoter(int id, Consumer<ControllerResponse> answer) {
    RegisteredBroker broker = metadata.image().brokers().get(id);
    if (metadata.image().nodes().of(id).mode() != NodeState.Mode.ACTIVE) {
      String reason = "broker %s cannot vote, because it is draining or has no storage";
      answer.accept(refuse(ErrorCode.INVALID_REQUEST, reason, id));
    } else if (broker == null) {
      answer.accept(refuse(ErrorCode.BROKER_ID_NOT_REGISTERED, "broker %s is not registered", id));
    } else {
      decide(NodeChanges.noteVote(id, /* isRemoved= */ false), ignored -> {});
      changeVoters(
          new VoterChange.Add(new Voter(id, broker.directoryId(), broker.address())), answer);
    }
  }

  private void removeVoter(int id, Consumer<ControllerResponse> answer) {
    if (quorum.voters().stream().anyMatch(it -> it.id() == id)) {
      // Record the operator's intent before the removal, so that no later controller sees only the
      // removal and adds a voter again automatically.
      decide(NodeChanges.noteVote(id, /* isRemoved= */ true), ignored -> {});
    }
    changeVoters(new VoterChange.Remove(id), answer);
  }

  private void changeVoters(VoterChange change, Consumer<ControllerResponse> answer) {
    give(new QuorumInput.VoterChangeRequested(pending.remember(answer), change));
  }

  /** Submits a metadata change to the controller. The callback receives the response once the change is committed or rejected. */
  public void decide(MetadataDecision decision, Consumer<ControllerResponse> answer) {
    control(new ControllerInput.Decide(pending.remember(answer), decision));
  }

  /** Handles the timer that {@link ControllerPort#wakeAt} has scheduled. It checks the quorum's timeouts, and runs whatever periodic work of the active controller is due. */
  public void timePassed() {
    long now = port.now();
    boolean ticks = now >= tickAt;
    if (ticks) { tickAt = nextTick(now); }
    give(new QuorumInput.TimePassed());
    if (ticks) {
      control(new ControllerInput.Tick());
    }
    if (isActive() && now >= healAt) {
      healAt = now + HEAL_NANOS;
      messageFilter.greetAbsent(now);
      control(new ControllerInput.CheckLevel(quorum.voters()));
      if (quorum.isLeader()) {
        control(new ControllerInput.Heal(quorum.voters(), quorum.describe(now), me.lateVoters()));
      }
    }
  }

  /**
   * Returns when the next tick is due. Ticks are more frequent shortly after a commit, and when a
   * broker's session is about to expire.
   */
  private long nextTick(long now) {
    boolean isBusy = now < busyUntil || parts.controller().fencesBy(now + IDLE_TICK_NANOS);
    return now + (isBusy ? TICK_NANOS : IDLE_TICK_NANOS);
  }

  /** Applies the metadata batches that {@link ControllerPort#read} had to read from disk, and continues with further committed records. */
  public void wasRead(ByteBuffer batches) {
    metadata.wasRead(batches);
    catchUp();
    messageFilter.update();
  }

  /** Passes an input to the quorum's Raft logic, executes the resulting effects, and schedules the next timer. */
  public void give(QuorumInput input) {
    long now = port.now();
    if (now - dueAt > MAX_TIMER_DELAY_NANOS) {
      quorum.paused(now - dueAt);
    }
    // An effect can cause a nested input, which must not count the same pause again.
    dueAt = Math.max(dueAt, now);
    lastInputAt = now;
    performAll(quorum.on(input, now, port.random()));
    messageFilter.update();
    long wakeAt = Math.min(quorum.nextDeadline(now), tickAt);
    dueAt = Math.max(wakeAt, lastInputAt);
    port.wakeAt(wakeAt);
  }

  protected void performAll(List<QuorumEffect> effects) {
    effects.forEach(this::perform);
  }

  protected void perform(QuorumEffect effect) {
    if (effect instanceof QuorumEffect.Replicate replicate) {
      replicate(replicate.effect());
    } else if (effect instanceof QuorumEffect.HighWatermarkMoved) {
      catchUp();
    } else if (effect instanceof QuorumEffect.SnapshotLoaded loaded) {
      port.reportInfo( "broker " + me.self() + " starts its metadata from a " + loaded.snapshot());
      catchUp();
    } else if (effect instanceof QuorumEffect.RecordsRead read) {
      metadata.apply(read.batches(), read.endOffset());
    } else if (effect instanceof QuorumEffect.SnapshotRead read) {
      metadata.load(read.snapshot());
    } else if (effect instanceof QuorumEffect.RecoverLog) {
      port.recoverLog();
    } else if (effect instanceof QuorumEffect.TakeSnapshot) {
      MetadataImage image = metadata.image();
      give(new QuorumInput.SnapshotMade(image.nextOffset(), MetadataSnapshotCodec.of(image)));
    } else if (effect instanceof QuorumEffect.BecameLeader leadership) {
      currentLeadership = leadership;
      activate();
    } else if (effect instanceof QuorumEffect.LostLeadership) {
      deactivate();
    } else if (effect instanceof QuorumEffect.LeaderKnown known) {
      announce(known.leaderId());
    } else if (effect instanceof QuorumEffect.VotersAppended appended) {
      control(new ControllerInput.ControlRecordAppended(appended.offset()));
    } else if (effect instanceof QuorumEffect.AnswerVoterChange answer) {
      pending.answer(
          answer.token(),
          answer.error() == ErrorCode.NONE
              ? new ControllerResponse.Done(ErrorCode.NONE)
              : new ControllerResponse.Failed(answer.error(), answer.message()));
    } else if (effect instanceof QuorumEffect.AnswerVote answer) {
      pending.answer(answer.token(), answer.response());
    } else if (effect instanceof QuorumEffect.AnswerHello answer) {
      pending.answer(answer.token(), answer.response());
    } else if (effect instanceof QuorumEffect.Message message) {
      messageFilter.send(message);
    } else if (effect instanceof QuorumEffect.Fatal fatal) {
      port.stop(fatal.message());
    } else {
      throw new IllegalArgumentException("unknown effect " + effect);
    }
  }

  private void replicate(ReplicaEffect effect) {
    if (effect instanceof ReplicaEffect.Persist persist) {
      port.persist(persist.event());
    } else if (effect instanceof ReplicaEffect.ReadAndAnswer read) {
      port.answer(read);
    } else if (effect instanceof ReplicaEffect.Send send) {
      messageFilter.to(send.to(), address -> parts.network().ask(address, send));
    } else if (effect instanceof ReplicaEffect.Answer answer) {
      pending.answer(answer.token(), answer.response());
    } else if (effect instanceof ReplicaEffect.Report report) {
      String where = "Controller quorum on broker " + me.self() + " in epoch " + quorum.epoch();
      port.report(report.warning(), where + ": " + report.message());
    } else {
      throw new IllegalArgumentException("unknown quorum effect " + effect);
    }
  }

  /** Applies the committed metadata records. If none remain to be read from disk, this also activates the controller of a new leader, and tells the controller the high watermark. */
  private void catchUp() {
    if (metadata.catchUp()) {
      busyUntil = port.now() + IDLE_AFTER_NANOS;
      activate();
      control(new ControllerInput.Committed(quorum.highWatermark()));
    }
  }

  /** Activates the controller if this node leads the quorum and has applied all records of earlier leaders. Before that, it would decide on outdated metadata. */
  private void activate() {
    if (currentLeadership == null
        || isActive()
        || metadata.image().nextOffset() != currentLeadership.firstOffset()) {
      return;
    }
    tickAt = port.now() + TICK_NANOS;
    healAt = port.now() + HEAL_NANOS;
    startupRestore = new StartupRestoreChanges(port.now());
    port.wakeAt(tickAt);
    port.reportInfo(
        "broker %s is the active controller in epoch %s, because %s"
            .formatted(
                me.self(), currentLeadership.epoch(), currentLeadership.reason().describe()));
    control(
        new ControllerInput.Activated(
            currentLeadership.epoch(), metadata.image(), currentLeadership.firstOffset()));
    port.runBackups(true);
    announce(me.self());
  }

  private void deactivate() {
    currentLeadership = null;
    if (isActive()) {
      tickAt = NEVER;
      startupRestore = null; port.runBackups(false);
      control(new ControllerInput.Deactivated());
    }
  }

  /**
   * Tells the local broker where the controller is. This node announces itself only once it is
   * active, because it would reject requests before that.
   */
  private void announce(int leader) {
    if (isActive() || leader != me.self()) {
      port.controllerMoved(leader, leader == me.self() ? me.address() : quorum.addressOf(leader));
    }
  }

  /** Passes an input to the controller's logic, and executes the resulting effects. */
  public void control(ControllerInput input) {
    parts.controller().on(input, port.now()).forEach(this::carryOut);
  }

  protected void carryOut(ControllerEffect effect) {
    if (effect instanceof ControllerEffect.Reply reply) {
      pending.answer(reply.token(), reply.response());
    } else if (effect instanceof ControllerEffect.Append append) {
      if (currentLeadership != null) {
        ByteBuffer batch = MetadataBatchCodec.batchOf(append.records(), port.wallClockMs());
        give(new QuorumInput.AppendRequested(currentLeadership.epoch(), batch));
      }
    } else if (effect instanceof ControllerEffect.RequestLogEnd request) {
      parts.network().requestLogEnd(request);
    } else if (effect instanceof ControllerEffect.ChangeVoters voters) {
      changeVoters(voters.change(), ignored -> {});
    } else if (effect instanceof ControllerEffect.Inform news) {
      port.reportInfo( news.message());
    } else if (effect instanceof ControllerEffect.Warn warning) {
      port.reportWarning( warning.message());
    } else if (effect instanceof ControllerEffect.Fault fault) {
      port.fault(fault.cause());
    } else {
      throw new IllegalArgumentException("unknown effect " + effect);
    }
  }
}
