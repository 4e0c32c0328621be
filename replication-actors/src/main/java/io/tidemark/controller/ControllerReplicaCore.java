package io.tidemark.controller;

import io.tidemark.common.ErrorCode;
import io.tidemark.metadata.MetadataFeed;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.metadata.MetadataSnapshot;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.quorum.QuorumCore;
import io.tidemark.quorum.QuorumEffect;
import io.tidemark.quorum.QuorumInput;
import io.tidemark.quorum.QuorumMember;
import io.tidemark.replica.PendingRequests;
import io.tidemark.replication.ReplicaEffect;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;

/**
 * A node's member of the controller quorum, and the controller while it leads. It routes requests
 * and records between the two, applies the committed metadata, and lets the active controller tick.
 *
 * <p>The simulator extends it to watch these steps, and to inject mistakes.
 */
public class ControllerReplicaCore {
  private static final long TICK_NANOS = 50_000_000;
  private static final long HEAL_NANOS = 250_000_000;

  private final ControllerParts parts;
  private final QuorumMember me;
  private final QuorumCore quorum;
  private final PendingRequests pending;
  private final ControllerPort port;
  private final MemberGate gate;
  private final CommittedMetadata metadata;
  private final ControllerActivation activation;
  private long tickAt = Long.MAX_VALUE;
  private long healAt;

  /**
   * @param applied the metadata that this process has applied before
   */
  @SuppressWarnings("this-escape") // The gate only keeps the method, and calls it later.
  public ControllerReplicaCore(ControllerParts parts, MetadataImage applied) {
    this.parts = parts;
    this.me = parts.member();
    this.quorum = parts.quorum();
    this.pending = parts.pending();
    this.port = parts.port();
    this.gate = new MemberGate(parts, this::give);
    this.metadata = new CommittedMetadata(quorum, port, applied);
    this.activation = new ControllerActivation(me.self());
  }

  /** The entrance for the requests of other members. */
  public MemberGate gate() {
    return gate;
  }

  public boolean isActive() {
    return activation.isActive();
  }

  /** A request to the controller, whether this member is one or not. */
  public void requested(ControllerRequest request, Consumer<ControllerResponse> answer) {
    var view =
        new QuorumRequests.View(quorum.isLeader(), isActive(), metadata.image(), quorum.voters());
    QuorumRequests.Route route = QuorumRequests.route(request, view);
    if (route instanceof QuorumRequests.ToController) {
      control(new ControllerInput.Requested(pending.remember(answer), request));
    } else if (route instanceof QuorumRequests.ToBackups backup) {
      port.askBackups(backup.task(), answer);
    } else if (route instanceof QuorumRequests.ChangeVoters voters) {
      give(new QuorumInput.VoterChangeRequested(pending.remember(answer), voters.change()));
    } else if (route instanceof QuorumRequests.Resign resign) {
      answer.accept(new ControllerResponse.Done(ErrorCode.NONE));
      give(new QuorumInput.DiskHangs(resign.brokerId()));
    } else if (route instanceof QuorumRequests.Describe) {
      answer.accept(
          new ControllerResponse.QuorumDescribed(ErrorCode.NONE, quorum.describe(port.now())));
    } else if (route instanceof QuorumRequests.Refuse refusal) {
      answer.accept(refusal.response());
    } else {
      throw new IllegalArgumentException("unknown route " + route);
    }
  }

  public void decide(Decision decision, Consumer<ControllerResponse> answer) {
    control(new ControllerInput.Decide(pending.remember(answer), decision));
  }

  public void timePassed() {
    long now = port.now();
    boolean ticks = now >= tickAt;
    tickAt = ticks ? now + TICK_NANOS : tickAt;
    give(new QuorumInput.TimePassed());
    if (ticks) {
      control(new ControllerInput.Tick());
    }
    if (isActive() && now >= healAt) {
      healAt = now + HEAL_NANOS;
      gate.greetAbsent(now);
      control(new ControllerInput.CheckLevel(quorum.voters()));
      if (quorum.isLeader()) {
        control(new ControllerInput.Heal(quorum.voters(), quorum.describe(now), me.lateVoters()));
      }
    }
  }

  /** The result of {@link ControllerPort#read}. */
  public void wasRead(ByteBuffer batches) {
    metadata.wasRead(batches);
    catchUp();
  }

  public void give(QuorumInput input) {
    if (input instanceof QuorumInput.LogRecovered recovered) {
      gate.greet(recovered.log().voters());
    }
    long now = port.now();
    performAll(quorum.on(input, now, port.random()));
    port.wakeAt(Math.min(quorum.nextDeadline(now), tickAt));
  }

  protected void performAll(List<QuorumEffect> effects) {
    effects.forEach(this::perform);
  }

  protected void perform(QuorumEffect effect) {
    if (effect instanceof QuorumEffect.Replicate replicate) {
      replicate(replicate.effect());
    } else if (effect instanceof QuorumEffect.HighWatermarkMoved) {
      catchUp();
    } else if (effect instanceof QuorumEffect.SnapshotLoaded it) {
      port.report(false, "broker " + me.self() + " starts its metadata from a " + it.snapshot());
      catchUp();
    } else if (effect instanceof QuorumEffect.RecordsRead read) {
      metadata.apply(read.batches(), read.endOffset());
    } else if (effect instanceof QuorumEffect.SnapshotRead read) {
      metadata.load(read.snapshot());
    } else if (effect instanceof QuorumEffect.RecoverLog) {
      port.recoverLog();
    } else if (effect instanceof QuorumEffect.TakeSnapshot) {
      MetadataImage image = metadata.image();
      give(new QuorumInput.SnapshotMade(image.nextOffset(), MetadataSnapshot.of(image)));
    } else if (effect instanceof QuorumEffect.BecameLeader led) {
      activation.becameLeader(led);
      activation.activate(metadata.image()).ifPresent(this::activated);
    } else if (effect instanceof QuorumEffect.LostLeadership) {
      deactivate();
    } else if (effect instanceof QuorumEffect.LeaderKnown known) {
      announce(known.leaderId());
    } else if (effect instanceof QuorumEffect.VotersAppended appended) {
      control(new ControllerInput.ControlRecordAppended(appended.offset()));
    } else if (effect instanceof QuorumEffect.AnswerVoterChange answer) {
      pending.answer(answer.token(), QuorumRequests.responseOf(answer));
    } else if (effect instanceof QuorumEffect.AnswerVote answer) {
      pending.answer(answer.token(), answer.response());
    } else if (effect instanceof QuorumEffect.AnswerHello answer) {
      pending.answer(answer.token(), answer.response());
    } else if (effect instanceof QuorumEffect.Message message) {
      gate.send(message);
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
      gate.to(send.to(), address -> parts.network().ask(address, send));
    } else if (effect instanceof ReplicaEffect.Answer answer) {
      pending.answer(answer.token(), answer.response());
    } else if (effect instanceof ReplicaEffect.Report it) {
      String where = "Controller quorum on broker " + me.self() + " in epoch " + quorum.epoch();
      port.report(it.warning(), where + ": " + it.message());
    } else {
      throw new IllegalArgumentException("unknown quorum effect " + effect);
    }
  }

  private void catchUp() {
    if (metadata.catchUp()) {
      activation.activate(metadata.image()).ifPresent(this::activated);
      control(new ControllerInput.Committed(quorum.highWatermark()));
    }
  }

  private void activated(ControllerInput.Activated it) {
    tickAt = port.now() + TICK_NANOS;
    healAt = port.now() + HEAL_NANOS;
    port.wakeAt(tickAt);
    port.report(false, "broker " + me.self() + " is the active controller in epoch " + it.epoch());
    control(it);
    port.runBackups(true);
    announce(me.self());
  }

  private void deactivate() {
    if (activation.lostLeadership()) {
      tickAt = Long.MAX_VALUE;
      port.runBackups(false);
      control(new ControllerInput.Deactivated());
    }
  }

  private void announce(int leader) {
    if (activation.mayAnnounce(leader)) {
      port.controllerMoved(leader, leader == me.self() ? me.address() : quorum.addressOf(leader));
    }
  }

  public void control(ControllerInput input) {
    parts.controller().on(input, port.now()).forEach(this::carryOut);
  }

  protected void carryOut(ControllerEffect effect) {
    if (effect instanceof ControllerEffect.Reply reply) {
      pending.answer(reply.token(), reply.response());
    } else if (effect instanceof ControllerEffect.Append append) {
      ByteBuffer batch = MetadataFeed.batchOf(append.records(), port.wallClockMs());
      activation.epoch().ifPresent(epoch -> give(new QuorumInput.AppendRequested(epoch, batch)));
    } else if (effect instanceof ControllerEffect.AskLogEnd ask) {
      parts.network().askLogEnd(ask);
    } else if (effect instanceof ControllerEffect.ChangeVoters voters) {
      give(new QuorumInput.VoterChangeRequested(pending.remember(answer -> {}), voters.change()));
    } else if (effect instanceof ControllerEffect.Inform news) {
      port.report(false, news.message());
    } else if (effect instanceof ControllerEffect.Warn warning) {
      port.report(true, warning.message());
    } else {
      throw new IllegalArgumentException("unknown effect " + effect);
    }
  }
}
