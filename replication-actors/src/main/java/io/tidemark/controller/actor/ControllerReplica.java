package io.tidemark.controller.actor;

import akka.actor.DeadLetterSuppression;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.Terminated;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import io.tidemark.common.ErrorCode;
import io.tidemark.controller.ControllerActivation;
import io.tidemark.controller.ControllerCore;
import io.tidemark.controller.ControllerEffect;
import io.tidemark.controller.ControllerInput;
import io.tidemark.controller.ControllerSettings;
import io.tidemark.controller.Decision;
import io.tidemark.controller.QuorumRequests;
import io.tidemark.log.LogDamage;
import io.tidemark.log.LogSnapshot;
import io.tidemark.log.PartitionLog;
import io.tidemark.log.Voter;
import io.tidemark.metadata.MetadataChange;
import io.tidemark.metadata.MetadataFeed;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.metadata.MetadataSnapshot;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.protocol.ControllerResponse.QuorumDescribed;
import io.tidemark.protocol.MetadataRecord;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.QuorumMessage.HelloResponse;
import io.tidemark.protocol.QuorumMessage.VoteResponse;
import io.tidemark.protocol.ReplicaResponse;
import io.tidemark.quorum.ClusterCheck;
import io.tidemark.quorum.DirectoryCheck;
import io.tidemark.quorum.QuorumCore;
import io.tidemark.quorum.QuorumEffect;
import io.tidemark.quorum.QuorumInput;
import io.tidemark.quorum.QuorumMember;
import io.tidemark.quorum.QuorumSettings;
import io.tidemark.replica.PendingRequests;
import io.tidemark.replica.actor.BackgroundLog;
import io.tidemark.replica.actor.DeadlineTimer;
import io.tidemark.replica.actor.FetchResponder;
import io.tidemark.replica.actor.LogAccess;
import io.tidemark.replica.actor.PartitionReplica;
import io.tidemark.replication.ReplicaEffect;
import io.tidemark.wire.BrokerMessage;
import io.tidemark.wire.ReplicaMessage;
import io.tidemark.wire.ReplicaMessage.ControllerAnswered;
import io.tidemark.wire.ReplicaMessage.HelloReply;
import io.tidemark.wire.ReplicaMessage.QuorumAsk;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A node's member of the controller quorum, either a voter or an observer. This actor runs {@link
 * QuorumCore}, and also {@link ControllerCore} while it leads. It sends committed metadata to this
 * node's broker.
 *
 * <p>It stops when its log is damaged. After a restart, it recovers the state that is on disk, and
 * keeps the metadata that it had applied.
 */
public final class ControllerReplica extends AbstractBehavior<ReplicaMessage> {
  /** Tells this node's broker the metadata that this node has applied. */
  public record ImageChanged(MetadataChange change) implements BrokerMessage.Local {
    public MetadataImage image() {
      return change.after();
    }
  }

  /**
   * Tells this node's broker which node leads the controller quorum.
   *
   * @param leader −1 for none
   * @param address of the leader's node; null when there is no leader or its address is unknown
   * @param transport sends requests to the controller, from any thread; null without an address
   */
  public record ControllerMoved(
      int leader, String address, Consumer<ReplicaMessage.ControllerAsk> transport)
      implements BrokerMessage.Local {}

  /** Tells this node's broker who votes. */
  public record VotersKnown(List<Voter> voters) implements BrokerMessage.Local {}

  /** Another node saw the end of this broker's process. */
  public record Suspect(int voterId) implements ReplicaMessage.Local {}

  /** The operator confirms that the cluster never had a quorum, so this node creates it. */
  public record CreateQuorum() implements ReplicaMessage.Local {}

  /** This node is about to stop, so another one should lead. */
  public record Resign() implements ReplicaMessage.Local {}

  /** A decision that the actor for backups wants. That of an earlier epoch gets no answer. */
  public record Decide(
      ActorRef<BackupMessage> sender, Decision decision, Consumer<ControllerResponse> answer)
      implements ReplicaMessage.Local, DeadLetterSuppression {}

  private record WrappedLogNotice(PartitionLog.Notice notice) implements ReplicaMessage.Local {}

  private record TimePassed() implements ReplicaMessage.Local, DeadLetterSuppression {}

  private record HealingTick() implements ReplicaMessage.Local {}

  private record ControllerTick() implements ReplicaMessage.Local {}

  /**
   * @param broker receives each new metadata image, and changes of the controller
   * @param voters receives the voters with each new image; must not block
   * @param backups creates the actor for backups, for this controller
   */
  public record Setup(
      QuorumMember member,
      QuorumSettings quorum,
      ControllerSettings controller,
      LogAccess.Place place,
      MemberDirectory directory,
      ActorRef<BrokerMessage> broker,
      BiConsumer<List<Voter>, MetadataImage> voters,
      Function<ActorRef<ReplicaMessage>, Behavior<BackupMessage>> backups) {}

  private static final Duration CONTROLLER_TICK = Duration.ofMillis(50);
  private static final Duration HEALING_TICK = Duration.ofMillis(250);

  private final Setup setup;
  private final BackgroundLog logger = new BackgroundLog(getContext());
  private final TimerScheduler<ReplicaMessage> timers;
  private final QuorumCore quorum;
  private final ControllerCore controller;
  private final LogAccess log;
  private final PendingRequests pendingRequests = new PendingRequests();
  private final FetchResponder reads;
  private final DeadlineTimer deadline;
  private final QuorumTransport transport;
  private final DirectoryGate gate;
  private final CommittedMetadata metadata;
  private final ControllerActivation activation;
  private final ClusterCheck cluster;
  private final BackupChild backups;

  private ControllerReplica(
      ActorContext<ReplicaMessage> context,
      TimerScheduler<ReplicaMessage> timers,
      Setup setup,
      AtomicReference<MetadataImage> applied) {
    super(context);
    context.setLoggerName(ControllerReplica.class);
    this.setup = setup;
    this.timers = timers;
    this.quorum = new QuorumCore(setup.member(), setup.quorum());
    this.controller = new ControllerCore(setup.controller());
    this.deadline = new DeadlineTimer(timers, context.getSelf(), new TimePassed());
    this.transport = new QuorumTransport(context, quorum::addressOf, setup.directory());
    this.activation = new ControllerActivation(setup.member().self());
    this.cluster = new ClusterCheck(setup.directory()::clusterId);
    this.log =
        new LogAccess(
            context,
            setup.place(),
            PartitionReplica.persistenceId(PartitionId.METADATA, setup.member().self()),
            context.messageAdapter(PartitionLog.Notice.class, WrappedLogNotice::new));
    this.metadata = new CommittedMetadata(context, quorum, log, applied, this::imageChanged);
    this.backups =
        new BackupChild(
            context,
            setup.backups(),
            () -> new BackupMessage.Metadata(metadata.image(), quorum.voters().size()));
    this.gate =
        new DirectoryGate(
            setup.member(), setup.directory(), quorum::log, metadata::image, transport);
    this.reads =
        new FetchResponder(
            context, () -> "the metadata log", setup.member().self(), log, pendingRequests);
  }

  public static Behavior<ReplicaMessage> create(Setup setup) {
    // Shared by all starts of this behavior.
    AtomicReference<MetadataImage> applied = new AtomicReference<>(MetadataImage.EMPTY);
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(timers -> new ControllerReplica(context, timers, setup, applied)));
  }

  @Override
  public Receive<ReplicaMessage> createReceive() {
    return newReceiveBuilder()
        .onMessage(ReplicaMessage.Ask.class, this::onAsk)
        .onMessage(QuorumAsk.class, this::onQuorumAsk)
        .onMessage(
            ReplicaMessage.Outdated.class,
            m -> pass(gate.check().expected(m.expected()), null, () -> this))
        .onMessage(
            ReplicaMessage.Reply.class,
            m -> run(new QuorumInput.Answered(m.requestId(), m.response())))
        .onMessage(WrappedLogNotice.class, this::onLogNotice)
        .onMessage(ReplicaMessage.ControllerAsk.class, this::onControllerAsk)
        .onMessage(Decide.class, this::onDecide)
        .onMessage(BackupChild.Stopped.class, this::onBackupsStopped)
        .onMessage(TimePassed.class, this::onTimePassed)
        .onMessage(ControllerTick.class, m -> control(new ControllerInput.Tick()))
        .onMessage(CommittedMetadata.ReadCompleted.class, this::onMetadataRead)
        .onMessage(QuorumTransport.LogEnd.class, m -> control(m.report()))
        .onMessage(FetchResponder.ReadCompleted.class, this::onReadCompleted)
        .onMessage(
            ReplicaMessage.Vote.class,
            m -> pass(gate.check().expected(m.expected()), m.replyTo(), () -> onVote(m)))
        .onMessage(
            ReplicaMessage.VoteReply.class, m -> run(new QuorumInput.VoteAnswered(m.response())))
        .onMessage(ReplicaMessage.Begin.class, m -> run(new QuorumInput.BeginArrived(m.message())))
        .onMessage(ReplicaMessage.End.class, m -> run(new QuorumInput.EndArrived(m.message())))
        .onMessage(
            ReplicaMessage.Hello.class,
            m -> pass(gate.check().greeted(m.generation()), m.replyTo(), () -> onHello(m)))
        .onMessage(HelloReply.class, this::onHelloReply)
        .onMessage(Suspect.class, m -> run(new QuorumInput.Suspected(m.voterId())))
        .onMessage(CreateQuorum.class, m -> run(new QuorumInput.CreateRequested()))
        .onMessage(HealingTick.class, this::onHealingTick)
        .onMessage(Resign.class, m -> run(new QuorumInput.ResignRequested()))
        .onSignal(Terminated.class, this::onLogTerminated)
        .onSignal(PostStop.class, this::onPostStop)
        .build();
  }

  private Behavior<ReplicaMessage> onQuorumAsk(QuorumAsk wrapped) {
    ReplicaMessage.Ask ask = wrapped.ask();
    return cluster.isForeign(wrapped.clusterId())
        ? this
        : pass(
            gate.check().asked(wrapped.generation(), ask.request()),
            ask.replyTo(),
            () -> onAsk(ask));
  }

  private Behavior<ReplicaMessage> pass(
      DirectoryCheck.Verdict verdict,
      ActorRef<?> sender,
      Supplier<Behavior<ReplicaMessage>> accepted) {
    if (verdict instanceof DirectoryCheck.Accept) {
      return accepted.get();
    }
    return gate.reject(verdict, sender) ? Behaviors.stopped() : this;
  }

  private Behavior<ReplicaMessage> onAsk(ReplicaMessage.Ask ask) {
    if (quorum.dropsInputs()) {
      return this;
    }
    long token =
        pendingRequests.<ReplicaResponse>remember(
            response -> ask.replyTo().tell(new ReplicaMessage.Reply(ask.requestId(), response)));
    return run(new QuorumInput.Asked(token, ask.request()));
  }

  private Behavior<ReplicaMessage> onVote(ReplicaMessage.Vote vote) {
    if (quorum.dropsInputs()) {
      return this;
    }
    long token =
        pendingRequests.<VoteResponse>remember(
            response -> vote.replyTo().tell(new ReplicaMessage.VoteReply(response)));
    return run(new QuorumInput.VoteArrived(token, vote.request()));
  }

  private Behavior<ReplicaMessage> onHello(ReplicaMessage.Hello hello) {
    if (quorum.dropsInputs()) {
      return this;
    }
    long token =
        pendingRequests.<HelloResponse>remember(
            response ->
                hello.replyTo().tell(new HelloReply(response, setup.directory().clusterId())));
    return run(new QuorumInput.HelloArrived(token, hello.request()));
  }

  private Behavior<ReplicaMessage> onHelloReply(HelloReply reply) {
    HelloResponse from = reply.response();
    return switch (cluster.check(from, reply.clusterId())) {
      case ACCEPT -> run(new QuorumInput.HelloAnswered(from));
      case IGNORE -> this;
      case FOREIGN_LEADER -> {
        var sender = transport.senderTo(from.address());
        setup.broker().tell(new ControllerMoved(from.id(), from.address(), sender));
        yield this;
      }
    };
  }

  private Behavior<ReplicaMessage> onControllerAsk(ReplicaMessage.ControllerAsk ask) {
    long token =
        pendingRequests.<ControllerResponse>remember(
            response ->
                ask.replyTo()
                    .tell(
                        new ControllerAnswered(
                            ask.requestId(), response, System.currentTimeMillis())));
    var view =
        new QuorumRequests.View(
            quorum.isLeader(), activation.isActive(), metadata.image(), quorum.voters());
    QuorumRequests.Route route = QuorumRequests.route(ask.request(), view);
    if (route instanceof QuorumRequests.ToController) {
      control(new ControllerInput.Requested(token, ask.request()));
    } else if (route instanceof QuorumRequests.ToBackups backup) {
      backups.ask(backup.task(), pendingRequests.take(token)::accept);
    } else if (route instanceof QuorumRequests.ChangeVoters voters) {
      run(new QuorumInput.VoterChangeRequested(token, voters.change()));
    } else if (route instanceof QuorumRequests.Resign resign) {
      pendingRequests.answer(token, new ControllerResponse.Done(ErrorCode.NONE));
      run(new QuorumInput.DiskHangs(resign.brokerId()));
    } else if (route instanceof QuorumRequests.Describe) {
      pendingRequests.answer(
          token, new QuorumDescribed(ErrorCode.NONE, quorum.describe(deadline.now())));
    } else if (route instanceof QuorumRequests.Refuse refusal) {
      pendingRequests.answer(token, refusal.response());
    } else {
      throw new IllegalArgumentException("unknown route " + route);
    }
    return this;
  }

  private Behavior<ReplicaMessage> onDecide(Decide decide) {
    return backups.isCurrent(decide.sender())
        ? control(
            new ControllerInput.Decide(
                pendingRequests.remember(decide.answer()), decide.decision()))
        : this;
  }

  private Behavior<ReplicaMessage> onBackupsStopped(BackupChild.Stopped stopped) {
    backups.stopped(stopped);
    return this;
  }

  private Behavior<ReplicaMessage> onHealingTick(HealingTick tick) {
    gate.greetAbsent(deadline.now());
    control(new ControllerInput.CheckLevel(quorum.voters()));
    return quorum.isLeader()
        ? control(
            new ControllerInput.Heal(
                quorum.voters(), quorum.describe(deadline.now()), setup.member().lateVoters()))
        : this;
  }

  private Behavior<ReplicaMessage> onTimePassed(TimePassed tick) {
    deadline.fired();
    return run(new QuorumInput.TimePassed());
  }

  private Behavior<ReplicaMessage> onLogNotice(WrappedLogNotice wrapped) {
    if (wrapped.notice() instanceof PartitionLog.Persisted persisted) {
      log.persisted(persisted.state());
      return run(new QuorumInput.LogPersisted(persisted.state()));
    }
    if (wrapped.notice() instanceof PartitionLog.Recovered recovered) {
      gate.greet(recovered.state().voters());
      return run(new QuorumInput.LogRecovered(recovered.state()));
    }
    throw new IllegalArgumentException("unexpected notice " + wrapped.notice());
  }

  private Behavior<ReplicaMessage> onReadCompleted(FetchResponder.ReadCompleted read) {
    reads.wasRead(read);
    return this;
  }

  private Behavior<ReplicaMessage> onLogTerminated(Terminated terminated) {
    Throwable cause = LogAccess.failureOf(terminated);
    logger.error(
        "metadata log of broker {} failed in epoch {}; its quorum member restarts: {}",
        setup.member().self(),
        quorum.epoch(),
        LogAccess.reasonOf(cause));
    run(new QuorumInput.LogFailed());
    return LogDamage.isIn(cause) ? Behaviors.stopped() : this;
  }

  private Behavior<ReplicaMessage> onPostStop(PostStop signal) {
    log.close();
    setup.broker().tell(new ControllerMoved(-1, null, null));
    return this;
  }

  private Behavior<ReplicaMessage> run(QuorumInput input) {
    long now = deadline.now();
    Behavior<ReplicaMessage> next = this;
    for (QuorumEffect effect : quorum.on(input, now, ThreadLocalRandom.current().nextLong())) {
      if (effect instanceof QuorumEffect.Fatal fatal) {
        logger.error(
            "broker {} leaves the controller quorum in epoch {}: {}",
            setup.member().self(),
            quorum.epoch(),
            fatal.message());
        next = Behaviors.stopped();
      } else {
        perform(effect);
      }
    }
    deadline.schedule(quorum.nextDeadline(now), now);
    return next;
  }

  private void perform(QuorumEffect effect) {
    if (effect instanceof QuorumEffect.Replicate replicate) {
      replicate(replicate.effect());
    } else if (effect instanceof QuorumEffect.HighWatermarkMoved) {
      readMetadata();
    } else if (effect instanceof QuorumEffect.SnapshotLoaded loaded) {
      LogSnapshot snapshot = loaded.snapshot();
      logger.info("broker {} starts its metadata from a {}", setup.member().self(), snapshot);
      metadata.load(snapshot);
      readMetadata();
    } else if (effect instanceof QuorumEffect.RecordsRead read) {
      metadata.apply(read.batches(), read.endOffset());
    } else if (effect instanceof QuorumEffect.SnapshotRead read) {
      metadata.load(read.snapshot());
    } else if (effect instanceof QuorumEffect.RecoverLog) {
      log.recover();
    } else if (effect instanceof QuorumEffect.TakeSnapshot) {
      run(
          new QuorumInput.SnapshotMade(
              metadata.image().nextOffset(), MetadataSnapshot.of(metadata.image())));
    } else if (effect instanceof QuorumEffect.BecameLeader now) {
      activation.becameLeader(now);
      activate();
    } else if (effect instanceof QuorumEffect.LostLeadership) {
      deactivate();
    } else if (effect instanceof QuorumEffect.LeaderKnown known) {
      if (activation.mayAnnounce(known.leaderId())) {
        notifyBroker(known.leaderId());
      }
    } else if (effect instanceof QuorumEffect.VotersAppended appended) {
      control(new ControllerInput.ControlRecordAppended(appended.offset()));
    } else if (effect instanceof QuorumEffect.AnswerVoterChange answer) {
      pendingRequests.answer(answer.token(), QuorumRequests.responseOf(answer));
    } else if (effect instanceof QuorumEffect.Message message) {
      transport.deliver(message, gate.check());
    } else if (effect instanceof QuorumEffect.AnswerVote answer) {
      pendingRequests.answer(answer.token(), answer.response());
    } else if (effect instanceof QuorumEffect.AnswerHello answer) {
      pendingRequests.answer(answer.token(), answer.response());
    } else {
      throw new IllegalArgumentException("unknown effect " + effect);
    }
  }

  private void replicate(ReplicaEffect effect) {
    if (effect instanceof ReplicaEffect.Persist persist) {
      log.persist(persist.event());
    } else if (effect instanceof ReplicaEffect.ReadAndAnswer read) {
      reads.answer(read);
    } else if (effect instanceof ReplicaEffect.Send send) {
      transport.ask(send);
    } else if (effect instanceof ReplicaEffect.Answer answer) {
      pendingRequests.answer(answer.token(), answer.response());
    } else if (effect instanceof ReplicaEffect.Report report) {
      report(report);
    } else {
      throw new IllegalArgumentException("unknown quorum effect " + effect);
    }
  }

  private void report(ReplicaEffect.Report report) {
    String line = "Controller quorum on broker {} in epoch {}: {}";
    if (report.warning()) {
      logger.warn(line, setup.member().self(), quorum.epoch(), report.message());
    } else {
      logger.info(line, setup.member().self(), quorum.epoch(), report.message());
    }
  }

  private void readMetadata() {
    if (metadata.catchUp()) {
      activate();
      control(new ControllerInput.Committed(quorum.highWatermark()));
    }
  }

  private Behavior<ReplicaMessage> onMetadataRead(CommittedMetadata.ReadCompleted read) {

    if (read.failure() != null) {
      logger.error(
          "cannot read the metadata log of broker {} at offset {}; its quorum member restarts",
          setup.member().self(),
          metadata.image().nextOffset(),
          read.failure());
      return Behaviors.stopped();
    }
    metadata.wasRead(read.batches());
    readMetadata();
    return this;
  }

  private void activate() {
    activation.activate(metadata.image()).ifPresent(this::activated);
  }

  private void activated(ControllerInput.Activated activated) {
    int self = setup.member().self();
    timers.startTimerWithFixedDelay(new ControllerTick(), CONTROLLER_TICK);
    timers.startTimerWithFixedDelay(new HealingTick(), HEALING_TICK);
    logger.info("broker {} is the active controller in epoch {}", self, activated.epoch());
    control(activated);
    backups.start();
    notifyBroker(self);
  }

  private void deactivate() {
    if (activation.lostLeadership()) {
      timers.cancel(new ControllerTick());
      timers.cancel(new HealingTick());
      backups.stop();
      control(new ControllerInput.Deactivated());
    }
  }

  private void imageChanged(MetadataChange change) {
    setup.voters().accept(quorum.voters(), change.after());
    setup.broker().tell(new VotersKnown(quorum.voters()));
    setup.broker().tell(new ImageChanged(change));
    backups.metadataChanged();
  }

  private void notifyBroker(int leader) {
    boolean isSelf = leader == setup.member().self();
    String address = isSelf ? setup.member().address() : quorum.addressOf(leader);
    Consumer<ReplicaMessage.ControllerAsk> way = null;
    if (isSelf) {
      way = getContext().getSelf()::tell;
    } else if (address != null) {
      way = transport.senderTo(address);
    }
    setup.broker().tell(new ControllerMoved(leader, address, way));
  }

  private Behavior<ReplicaMessage> control(ControllerInput input) {
    for (ControllerEffect effect : controller.on(input, deadline.now())) {
      if (effect instanceof ControllerEffect.Reply reply) {
        pendingRequests.answer(reply.token(), reply.response());
      } else if (effect instanceof ControllerEffect.Append append) {
        append(append.records());
      } else if (effect instanceof ControllerEffect.AskLogEnd ask) {
        transport.askLogEnd(ask, setup.broker().path().toStringWithoutAddress());
      } else if (effect instanceof ControllerEffect.ChangeVoters voters) {
        long token = pendingRequests.remember(answer -> {});
        run(new QuorumInput.VoterChangeRequested(token, voters.change()));
      } else if (effect instanceof ControllerEffect.Inform news) {
        logger.info(news.message());
      } else if (effect instanceof ControllerEffect.Warn warning) {
        logger.warn(warning.message());
      } else {
        throw new IllegalArgumentException("unknown effect " + effect);
      }
    }
    return this;
  }

  private void append(List<MetadataRecord> records) {
    OptionalInt epoch = activation.epoch();
    if (epoch.isPresent()) {
      ByteBuffer batch = MetadataFeed.batchOf(records, System.currentTimeMillis());
      run(new QuorumInput.AppendRequested(epoch.getAsInt(), batch));
    }
  }
}
