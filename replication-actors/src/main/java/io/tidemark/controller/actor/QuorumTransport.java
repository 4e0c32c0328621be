package io.tidemark.controller.actor;

import akka.actor.ActorSelection;
import akka.actor.Address;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Adapter;
import akka.pattern.Patterns;
import io.tidemark.controller.ControllerEffect;
import io.tidemark.controller.ControllerInput;
import io.tidemark.metadata.Broker;
import io.tidemark.protocol.QuorumMessage;
import io.tidemark.quorum.DirectoryCheck;
import io.tidemark.quorum.QuorumEffect;
import io.tidemark.replication.ReplicaEffect;
import io.tidemark.wire.BrokerMessage;
import io.tidemark.wire.ReplicaMessage;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/** Sends messages to other members of the quorum. */
final class QuorumTransport {
  /** The answer to {@link #askLogEnd}. */
  record LogEnd(ControllerInput.LogEndReported report) implements ReplicaMessage.Local {}

  /** Path of a node's quorum member. */
  private static final String PATH = "/system/tidemark/controller";

  /** Only frees an unanswered question. The controller repeats it sooner, and any answer counts. */
  private static final Duration LOG_END_ANSWER = Duration.ofSeconds(10);

  private final ActorContext<ReplicaMessage> context;
  private final IntFunction<String> addresses;
  private final MemberDirectory directory;
  private final Map<String, ActorSelection> members = new HashMap<>();

  /**
   * @param addresses returns a member's address; null when unknown
   */
  QuorumTransport(
      ActorContext<ReplicaMessage> context,
      IntFunction<String> addresses,
      MemberDirectory directory) {
    this.directory = directory;
    this.context = context;
    this.addresses = addresses;
  }

  void deliver(QuorumEffect.Message effect, DirectoryCheck check) {
    if (effect instanceof QuorumEffect.SendVote vote) {
      check
          .expectationOf(vote.request().voterDirectory())
          .ifPresent(
              it ->
                  send(
                      vote.to(),
                      new ReplicaMessage.Vote(vote.request(), it, context.getSelf().narrow())));
    } else if (effect instanceof QuorumEffect.SendBegin begin) {
      send(begin.to(), new ReplicaMessage.Begin(begin.message()));
    } else if (effect instanceof QuorumEffect.SendEnd end) {
      send(end.to(), new ReplicaMessage.End(end.message()));
    } else if (effect instanceof QuorumEffect.SendHello hello) {
      greet(hello.address(), hello.request());
    } else {
      throw new IllegalArgumentException("unknown message " + effect);
    }
  }

  /** Sends a request for the metadata log. */
  void ask(ReplicaEffect.Send send) {
    var ask = new ReplicaMessage.Ask(send.requestId(), send.request(), context.getSelf().narrow());
    send(
        send.to(),
        new ReplicaMessage.QuorumAsk(directory.clusterId(), directory.generation(), ask));
  }

  void greet(String address, QuorumMessage.HelloRequest hello) {
    tell(
        address,
        new ReplicaMessage.Hello(hello, directory.generation(), context.getSelf().narrow()));
  }

  void send(int to, ReplicaMessage message) {
    String address = addresses.apply(to);
    if (address != null) {
      tell(address, message);
    }
  }

  void tell(String address, ReplicaMessage message) {
    members
        .computeIfAbsent(address, it -> at(it, PATH))
        .tell(message, akka.actor.ActorRef.noSender());
  }

  /** Asks a broker where its replica ends. The controller asks again if no answer arrives. */
  void askLogEnd(ControllerEffect.AskLogEnd ask, String brokerPath) {
    Broker broker = ask.broker();
    Patterns.askWithReplyTo(
            at(broker.address(), brokerPath),
            replyTo -> new BrokerMessage.DescribeReplica(ask.partition(), Adapter.toTyped(replyTo)),
            LOG_END_ANSWER)
        .thenApply(ReplicaMessage.Described.class::cast)
        .thenApply(
            end ->
                new ControllerInput.LogEndReported(
                    ask.partition(),
                    ask.leaderEpoch(),
                    broker.id(),
                    broker.epoch(),
                    end.lastEpoch(),
                    end.endOffset()))
        .thenApply(LogEnd::new)
        .thenAccept(context.getSelf()::tell);
  }

  /** Sends requests to a controller from outside this member's actor. */
  Consumer<ReplicaMessage.ControllerAsk> senderTo(String address) {
    ActorSelection member = at(address, PATH);
    return ask -> member.tell(ask, akka.actor.ActorRef.noSender());
  }

  /**
   * Selects an actor by its path, in whichever incarnation its node runs. Messages to a ref could
   * be lost permanently: if the first one arrives before the actor exists, Akka's transport stores
   * the ref as a dead one, and later replaces it by a number.
   */
  ActorSelection at(String address, String path) {
    Address own = context.getSystem().address();
    String node = own.protocol() + "://" + own.system() + "@" + address;
    return Adapter.toClassic(context.getSystem()).actorSelection(node + path);
  }
}
