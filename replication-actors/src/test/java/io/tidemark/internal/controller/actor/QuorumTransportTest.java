package io.tidemark.internal.controller.actor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.DeadLetter;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.FishingOutcomes;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorRefResolver;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.Join;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.channel.DataChannels;
import io.tidemark.internal.controller.decision.ControllerEffect.RequestLogEnd;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ClockReading;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.QuorumMessage.BeginQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteResponse;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ReplicaMessage;
import java.io.Serializable;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class QuorumTransportTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration EACH = Duration.ofMillis(2);

  /** So many messages take longer than several times the transport's interval. */
  private static final int MANY = 100;

  private static final String REMOTE =
      """
      akka.actor.provider = cluster
      akka.actor { allow-java-serialization = on, warn-about-java-serializer-usage = off }
      akka.coordinated-shutdown.run-by-actor-system-terminate = off
      tidemark.data-connections = off
      akka.loglevel = WARNING
      akka.log-dead-letters = off
      akka.remote.artery.canonical { hostname = 127.0.0.1, port = 0 }
      akka.remote.artery.advanced.compression.actor-refs.advertisement-interval = 100 ms
      """;

  /** Stalls Artery's ordinary stream, as a backlog of records does, until the test releases it. */
  private record Congestion(Semaphore end) implements Serializable {
    private Object writeReplace() {
      end.acquireUninterruptibly();
      return "written";
    }
  }

  private final ActorTestKit early = start();
  private final ActorTestKit late = start();

  private static ActorTestKit start() {
    return ActorTestKit.create(
        "mail", ConfigFactory.parseString(REMOTE).withFallback(ConfigFactory.load()));
  }

  @AfterEach
  void stop() {
    early.shutdownTestKit();
    late.shutdownTestKit();
  }

  private static String addressOf(ActorSystem<?> system) {
    return Cluster.get(system).selfMember().address().hostPort().replaceFirst(".*@", "");
  }

  /**
   * Artery compresses frequently used actor refs, even the ref of an actor that does not exist yet.
   */
  @Test
  void a_member_that_starts_after_messages_to_it_were_dead_lettered_receives_later_messages() {
    TestProbe<DeadLetter> lost = late.createDeadLetterProbe();
    TestProbe<Integer> epochs = late.createTestProbe();
    early.spawn(writer(addressOf(late.system())));
    lost.receiveSeveralMessages(50, TIMEOUT);

    late.system()
        .systemActorOf(
            member(it -> epochs.ref().tell(((ReplicaMessage.Begin) it).message().epoch())),
            "tidemark",
            Props.empty());

    int first = epochs.receiveMessage(TIMEOUT);
    epochs.fishForMessage(
        TIMEOUT,
        epoch ->
            epoch < first + MANY
                ? FishingOutcomes.continueAndIgnore()
                : FishingOutcomes.complete());
  }

  @Test
  void the_response_to_a_log_end_request_reaches_the_controller() {
    PartitionId partition = new PartitionId(new UUID(1, 1), 0);
    var response =
        new ReplicaMessage.LogEndDescribed(
            new ReplicaLogEnd(
                partition,
                /* brokerId= */ 2,
                /* brokerEpoch= */ 9,
                /* partitionEpoch= */ 4,
                /* startOffset= */ 0,
                /* endOffset= */ 0,
                List.of()));
    var brokerActor =
        early.spawn(
            Behaviors.<BrokerMessage.DescribeLogEnd>receiveMessage(
                request -> {
                  request.replyTo().tell(response);
                  return Behaviors.same();
                }));
    String address = addressOf(early.system());
    RegisteredBroker broker =
        new RegisteredBroker(
            /* id= */ 2,
            /* epoch= */ 9,
            new UUID(2, 2),
            new UUID(3, 3),
            address,
            /* livenessPort= */ 0,
            /* rack= */ "",
            /* maxMessageBytes= */ 1 << 20,
            /* fenced= */ false,
            /* shuttingDown= */ false,
            /* interrupted= */ false,
            /* expired= */ false,
            /* kafkaAddress= */ "",
            /* clientPort= */ 0,
            /* revoked= */ false,
            /* expiredWhileFenced= */ false,
            /* started= */ false);
    TestProbe<ReplicaMessage> reports = early.createTestProbe();

    early.spawn(
        Behaviors.<ReplicaMessage>setup(
            context -> {
              new QuorumTransport(context, brokerActor, null, () -> false)
                  .requestLogEnd(new RequestLogEnd(partition, broker));
              return Behaviors.monitor(ReplicaMessage.class, reports.getRef(), Behaviors.ignore());
            }));

    reports.expectMessage(TIMEOUT, response);
  }

  @Test
  void votes_and_heartbeats_overtake_records_that_have_fallen_back_to_artery() {
    join(early, 1);
    join(late, 2);
    String address = addressOf(late.system());
    TestProbe<Object> arrived = late.createTestProbe();
    ActorRef<Object> remote =
        ActorRefResolver.get(early.system())
            .resolveActorRef(
                ActorRefResolver.get(late.system()).toSerializationFormat(arrived.ref()));
    late.system().systemActorOf(member(arrived.ref()::tell), "tidemark", Props.empty());
    DataChannels.get(late.system()).listen(arrived.ref()::tell);
    QuorumTransport transport = transportOf(early);
    UUID id = new UUID(1, 1);
    var produce =
        new ProduceRequest(new PartitionId(id, 0), Acks.ALL, ByteBuffer.allocate(200_000));
    var records = new ReplicaMessage.Ask(1, produce, remote.narrow());
    var heartbeat =
        new ReplicaMessage.ControllerAsk(
            2,
            new Heartbeat(
                /* brokerId= */ 1,
                /* brokerEpoch= */ 5,
                /* metadataOffset= */ 7,
                /* wantFence= */ false,
                /* wantShutdown= */ false,
                /* loaded= */ List.of(),
                ClockReading.NONE),
            remote.narrow());
    var granted =
        new VoteResponse(
            ErrorCode.NONE,
            /* voter= */ 1,
            /* epoch= */ 1,
            /* leaderId= */ -1,
            /* granted= */ true,
            /* preVote= */ false);
    DataChannels.get(early.system()).sendRequest(address, records);
    arrived.expectMessageClass(ReplicaMessage.Ask.class);

    Semaphore end = new Semaphore(0);
    transport
        .selectActor(address, "/user/nobody")
        .tell(new Congestion(end), akka.actor.ActorRef.noSender());
    try {
      DataChannels.get(early.system()).sendRequest(address, records);
      transport.sendVoteRequest(
          address,
          new VoteRequest(
              /* epoch= */ 1,
              /* candidateId= */ 1,
              id,
              /* voter= */ 2,
              id,
              /* lastEpoch= */ 0,
              /* endOffset= */ 0,
              /* preVote= */ false),
          null);
      arrived.expectMessageClass(ReplicaMessage.Vote.class);
      transport.reply(remote.narrow(), new ReplicaMessage.VoteReply(NodeIdentity.UNKNOWN, granted));
      arrived.expectMessageClass(ReplicaMessage.VoteReply.class);
      transport.senderTo(address).accept(heartbeat);
      arrived.expectMessageClass(ReplicaMessage.ControllerAsk.class);
      transport.sendControllerResponse(
          heartbeat, new ControllerResponse.Done(ErrorCode.NONE), /* metadataOffset= */ 1);
      arrived.expectMessageClass(ReplicaMessage.ControllerAnswered.class);
    } finally {
      end.release();
    }

    arrived.expectMessageClass(ReplicaMessage.Ask.class);
  }

  private void join(ActorTestKit node, int expectedMembers) {
    Cluster.get(node.system()).manager().tell(Join.create(early.system().address()));
    early
        .createTestProbe()
        .awaitAssert(
            () -> {
              assertEquals(expectedMembers, Cluster.get(early.system()).state().members().size());
              return null;
            });
  }

  private static QuorumTransport transportOf(ActorTestKit node) {
    TestProbe<QuorumTransport> created = node.createTestProbe();
    node.spawn(
        Behaviors.<ReplicaMessage>setup(
            context -> {
              created
                  .ref()
                  .tell(
                      new QuorumTransport(context, null, () -> NodeIdentity.UNKNOWN, () -> false));
              return Behaviors.ignore();
            }));
    return created.receiveMessage();
  }

  /** Tells a new epoch, again and again. */
  private static Behavior<ReplicaMessage> writer(String address) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers -> {
                  QuorumTransport mail =
                      new QuorumTransport(context, null, () -> NodeIdentity.UNKNOWN, () -> false);
                  int[] epoch = {0};
                  ReplicaMessage tick = new ControllerReplica.Resign();
                  timers.startTimerWithFixedDelay(tick, EACH);
                  return Behaviors.receiveMessage(
                      message -> {
                        mail.sendBeginQuorumEpoch(
                            address, new BeginQuorumEpoch(++epoch[0], 1, null));
                        return Behaviors.same();
                      });
                }));
  }

  private static Behavior<Void> member(Consumer<ReplicaMessage> received) {
    return Behaviors.setup(
        context -> {
          context.spawn(
              Behaviors.<ReplicaMessage>receiveMessage(
                  message -> {
                    received.accept(message);
                    return Behaviors.same();
                  }),
              "controller");
          return Behaviors.empty();
        });
  }
}
