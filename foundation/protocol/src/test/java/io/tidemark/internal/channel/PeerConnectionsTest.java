package io.tidemark.internal.channel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorRefResolver;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.channel.handshake.ConnectionKind;
import io.tidemark.internal.channel.handshake.ConnectionTarget;
import io.tidemark.internal.channel.socket.FrameFormat;
import io.tidemark.internal.channel.socket.FramedConnection;
import io.tidemark.internal.channel.socket.ProtocolVersions;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import io.tidemark.internal.wire.ReplicaMessage.Reply;
import io.tidemark.jvm.Seeds;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Sends messages between two actor systems, of which only one listens, as with a client and a node.
 */
class PeerConnectionsTest {
  private static final PartitionId PARTITION = new PartitionId(new UUID(1, 2), 3);

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private static final String REMOTE =
      """
      akka.actor.provider = remote
      akka.remote.artery { transport = tcp, canonical { hostname = "127.0.0.1", port = %s } }
      akka.log-dead-letters = off
      """;

  private static ActorTestKit requesting;
  private static ActorTestKit responding;
  private static ActorTestKit stranger;

  /** What the broker and the quorum member of {@link #responding} do with a message. */
  private static volatile Consumer<Object> broker = message -> {};

  /** What {@link #responding} does with a request. */
  private static volatile Consumer<Ask> replica;

  @BeforeAll
  static void start() {
    requesting = start(REMOTE.formatted(0));
    responding = start(REMOTE.formatted(0));
    stranger = start(REMOTE.formatted(0));
    Behavior<Object> receiver =
        Behaviors.receiveMessage(
            message -> {
              broker.accept(message);
              return Behaviors.same();
            });
    responding
        .system()
        .systemActorOf(
            Behaviors.<Void>setup(
                context -> {
                  context.spawn(receiver, "broker");
                  context.spawn(receiver, "controller");
                  return Behaviors.empty();
                }),
            "tidemark",
            Props.empty());
    PeerConnections.get(responding.system()).listen(request -> replica.accept(request));
  }

  @BeforeEach
  void echoes() {
    replica = echo(responding);
  }

  private static ActorTestKit start(String settings) {
    Config config = ConfigFactory.parseString(settings).withFallback(ConfigFactory.load());
    return ActorTestKit.create("nodes", config);
  }

  @AfterAll
  static void stop() {
    List.of(requesting, responding, stranger).forEach(ActorTestKit::shutdownTestKit);
  }

  /** Answers with the request's records. */
  private static Consumer<Ask> echo(ActorTestKit kit) {
    return produce ->
        PeerConnections.get(kit.system())
            .respond(
                produce,
                emptyFetchResponse().withRecords(((ProduceRequest) produce.request()).batches()));
  }

  private static String addressOf(ActorTestKit node) {
    return "127.0.0.1:" + node.system().address().getPort().orElseThrow();
  }

  private <T> ActorRef<T> seenFrom(ActorTestKit other, ActorTestKit owner, ActorRef<T> ref) {
    String path = ActorRefResolver.get(owner.system()).toSerializationFormat(ref);
    return ActorRefResolver.get(other.system()).resolveActorRef(path);
  }

  private static Ask produce(long id, byte[] records, ActorRef<?> replyTo) {
    return new Ask(
        id,
        new ProduceRequest(PARTITION, Acks.ALL, ByteBuffer.wrap(records)),
        replyTo.unsafeUpcast());
  }

  /** Sends until one comes through: the connection has to be made first. */
  private void awaitResponse(PeerConnections connections, ActorTestKit node) {
    Awaitility.await("an answer")
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(1))
        .atMost(TIMEOUT)
        .untilAsserted(
            () -> {
              // A late response to an earlier attempt must not end the wait, because this
              // attempt's request would then reach the handler that the test installs next.
              TestProbe<Reply> probe = requesting.createTestProbe();
              connections.sendRequest(addressOf(node), produce(-1, new byte[0], probe.getRef()));
              probe.receiveMessage(Duration.ofMillis(100));
            });
  }

  @Test
  void requests_and_responses_of_any_size_arrive_intact_and_in_order_per_sender() {
    PeerConnections connections = PeerConnections.get(requesting.system());
    awaitResponse(connections, responding);
    long seed = Seeds.ofThisRun();
    Map<Integer, TestProbe<Reply>> probes = new HashMap<>();
    IntStream.range(0, 4).forEach(sender -> probes.put(sender, requesting.createTestProbe()));

    IntStream.range(0, 4)
        .parallel()
        .forEach(
            sender -> {
              Random random = new Random(seed + sender);
              for (int i = 0; i < 500; i++) {
                connections.sendRequest(
                    addressOf(responding),
                    produce(i, records(random), probes.get(sender).getRef()));
              }
            });

    for (int sender = 0; sender < 4; sender++) {
      Random random = new Random(seed + sender);
      for (int i = 0; i < 500; i++) {
        Reply reply = probes.get(sender).receiveMessage(TIMEOUT);
        assertEquals(i, reply.requestId(), "seed " + seed);
        assertEquals(
            ByteBuffer.wrap(records(random)),
            ((FetchResponse) reply.response()).records(),
            "seed " + seed);
      }
    }
  }

  private static byte[] records(Random random) {
    byte[] records = new byte[random.nextInt(random.nextInt(50) == 0 ? 200_000 : 500)];
    random.nextBytes(records);
    return records;
  }

  @Test
  void a_received_message_is_handled_on_the_thread_that_read_it() {
    TestProbe<String> threads = responding.createTestProbe();
    ActorRef<ReplicaMessage> actor =
        responding.spawn(
            Behaviors.receiveMessage(
                message -> {
                  threads.getRef().tell(Thread.currentThread().getName());
                  return Behaviors.same();
                }),
            DispatcherSelector.fromConfig("tidemark.dispatcher"));
    replica = actor::tell;
    PeerConnections connections = PeerConnections.get(requesting.system());

    // Until the connection is made nothing arrives, and a busy machine may leave it to others.
    threads.awaitAssert(
        TIMEOUT,
        () -> {
          connections.sendRequest(
              addressOf(responding),
              produce(1, new byte[9], requesting.createTestProbe().getRef()));
          assertEquals("tidemark-data", threads.receiveMessage(Duration.ofMillis(100)));
          return null;
        });
  }

  @Test
  @Tag("long")
  void a_channel_reconnects_to_a_node_that_returns_with_another_data_port() {
    PeerConnections connections = PeerConnections.get(requesting.system());
    ActorTestKit node = start(REMOTE.formatted(0));
    try {
      PeerConnections.get(node.system()).listen(echo(node));
      awaitResponse(connections, node);
      int port = node.system().address().getPort().orElseThrow();

      node.shutdownTestKit();
      connections.sendRequest(
          addressOf(node), produce(1, new byte[9], requesting.createTestProbe().getRef()));
      node = start(REMOTE.formatted(port));
      PeerConnections.get(node.system()).listen(echo(node));

      awaitResponse(connections, node);
    } finally {
      node.shutdownTestKit();
    }
  }

  @Test
  @Tag("long")
  void a_peer_with_another_protocol_is_disconnected_without_affecting_others() throws IOException {
    int port = PeerConnections.get(responding.system()).port();
    byte[] wrongHello = hello("akka://stranger@127.0.0.1:1", "akka://other@127.0.0.1:2");

    assertIsDisconnected(port, "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    assertIsDisconnected(port, ByteBuffer.allocate(8).putInt(Integer.MAX_VALUE).array());
    assertIsDisconnected(port, frame(FrameFormat.PING, new byte[0]));
    assertIsDisconnected(port, wrongHello);

    awaitResponse(PeerConnections.get(requesting.system()), responding);
  }

  @Test
  void only_a_peer_that_has_got_the_token_through_remoting_is_admitted() throws IOException {
    String token =
        PortLookup.ask(requesting.system(), responding.system().address())
            .toCompletableFuture()
            .join()
            .portToken();
    String own = ConnectionsExtension.get(requesting.system()).portToken();

    for (ConnectionKind kind : List.of(ConnectionKind.RECORDS, ConnectionKind.CONTROL)) {
      assertThat(connect(kind, "")).isEmpty();
      assertThat(connect(kind, own)).isEmpty();
      assertThat(connect(kind, token)).isPresent();
    }
  }

  @Test
  void an_admitted_peer_that_breaks_the_protocol_is_disconnected() throws IOException {
    String token = ConnectionsExtension.get(responding.system()).portToken();
    FrameFormat.Frame thirdNodesRef =
        FrameFormat.of(FrameFormat.REF, "akka://third@h:1/user/a".getBytes(StandardCharsets.UTF_8));
    FrameFormat.Frame unknownRef =
        FrameFormat.of((byte) 'p', ByteBuffer.allocate(40).putInt(7).array());

    for (FrameFormat.Frame frame : List.of(thirdNodesRef, unknownRef)) {
      FramedConnection connection = connect(ConnectionKind.RECORDS, token).orElseThrow();
      connection.send(frame);
      assertThat(connection.closed()).succeedsWithin(TIMEOUT);
    }
  }

  /**
   * Connects {@link #stranger} to the responding node, and returns the connection if it is
   * admitted.
   */
  private static Optional<FramedConnection> connect(ConnectionKind kind, String token)
      throws IOException {
    ConnectionsExtension connections = ConnectionsExtension.get(stranger.system());
    var address =
        new InetSocketAddress(
            InetAddress.ofLiteral("127.0.0.1"), PeerConnections.get(responding.system()).port());
    CompletableFuture<Optional<FramedConnection>> result = new CompletableFuture<>();
    connections
        .connect(
            new ConnectionTarget(kind, address, "", token),
            admitted -> {
              admitted.open(connections.dataLoop(), (frameKind, body) -> {}, 1);
              result.complete(Optional.of(admitted));
            })
        .closed()
        .thenRun(() -> result.complete(Optional.empty()));
    return result.join();
  }

  private static void assertIsDisconnected(int port, byte[] sentBytes) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      socket.getOutputStream().write(sentBytes);
      InputStream in = socket.getInputStream();
      // A greeting may come back first.
      while (in.read() >= 0) {}
    } catch (java.net.SocketTimeoutException e) {
      throw new AssertionError("still connected", e);
    } catch (java.net.SocketException e) {
      // Cut off with bytes unread, which resets the connection.
    }
  }

  private static byte[] hello(String from, String to) {
    ByteBuffer head =
        FrameFormat.encodeHello(
                new FrameFormat.Hello("records", from, to, "", ProtocolVersions.CURRENT, null))
            .head();
    byte[] bytes = new byte[head.remaining()];
    head.get(bytes);
    return bytes;
  }

  private static byte[] frame(byte kind, byte[] body) {
    return ByteBuffer.allocate(5 + body.length).putInt(1 + body.length).put(kind).put(body).array();
  }

  @Test
  void a_response_whose_fields_exceed_the_usual_buffer_arrives() {
    TestProbe<Reply> probe = requesting.createTestProbe();
    var response = ProduceResponse.failed(ErrorCode.MESSAGE_TOO_LARGE, 1, 1, "x".repeat(100_000));
    replica = request -> PeerConnections.get(responding.system()).respond(request, response);

    PeerConnections.get(requesting.system())
        .sendRequest(addressOf(responding), produce(1, new byte[9], probe.getRef()));

    assertEquals(new Reply(1, response), probe.receiveMessage(TIMEOUT));
  }

  @Test
  void a_stalled_connection_for_records_rejects_further_records_but_delays_no_control_message() {
    assertStalledConnectionRejects(Acks.ALL, ErrorCode.REQUEST_TIMED_OUT);
  }

  @Test
  void a_producer_with_acks_0_is_told_that_a_stalled_connection_has_not_sent_its_batch() {
    assertStalledConnectionRejects(Acks.NONE, ErrorCode.OVERLOADED);
  }

  private void assertStalledConnectionRejects(Acks acks, ErrorCode error) {
    PeerConnections connections = PeerConnections.get(requesting.system());
    awaitResponse(connections, responding);
    TestProbe<Reply> producer = requesting.createTestProbe();
    CompletableFuture<Void> resumeReading = new CompletableFuture<>();
    replica =
        request -> {
          resumeReading.join();
          PeerConnections.get(responding.system()).respond(request, emptyFetchResponse());
        };
    var listed = BrokerMessage.TopicsListed.failed(ErrorCode.NONE);
    broker =
        request ->
            PeerConnections.get(responding.system())
                .reply(((BrokerMessage.ListTopics) request).replyTo(), listed);
    byte[] batch = new byte[1 << 20];

    try {
      IntStream.range(0, 100)
          .forEach(
              id ->
                  connections.sendRequest(
                      addressOf(responding),
                      new Ask(
                          id,
                          new ProduceRequest(PARTITION, acks, ByteBuffer.wrap(batch)),
                          producer.getRef())));

      assertThat(
              connections.<BrokerMessage.TopicsListed>ask(
                  addressOf(responding), it -> new BrokerMessage.ListTopics("", it), TIMEOUT))
          .succeedsWithin(TIMEOUT)
          .isEqualTo(listed);
    } finally {
      resumeReading.complete(null);
    }
    assertThat(producer.receiveSeveralMessages(100, TIMEOUT))
        .map(it -> it.response().error())
        .containsOnly(error, ErrorCode.NONE);
  }

  @Test
  void a_control_reply_reaches_only_an_actor_that_has_sent_a_request() {
    TestProbe<ReplicaMessage.ControllerAnswered> requester = requesting.createTestProbe();
    TestProbe<ReplicaMessage.ControllerAnswered> bystander = requesting.createTestProbe();
    var answer =
        new ReplicaMessage.ControllerAnswered(1, new ControllerResponse.Done(ErrorCode.NONE));
    broker =
        request -> {
          PeerConnections node = PeerConnections.get(responding.system());
          node.reply(seenFrom(responding, requesting, bystander.getRef()), answer);
          node.reply(((ReplicaMessage.ControllerAsk) request).replyTo(), answer);
        };

    PeerConnections.get(requesting.system())
        .tell(
            addressOf(responding),
            new ReplicaMessage.ControllerAsk(
                1, new ControllerRequest.ConfirmMetadataOffset(), requester.getRef()));

    requester.expectMessage(TIMEOUT, answer);
    bystander.expectNoMessage(Duration.ZERO);
  }

  @Test
  void unsolicited_responses_and_requests_with_a_reply_address_on_another_node_are_dropped() {
    PeerConnections connections = PeerConnections.get(requesting.system());
    awaitResponse(connections, responding);
    TestProbe<ReplicaMessage> victim = responding.createTestProbe();
    ActorRef<ReplicaMessage> target = seenFrom(requesting, responding, victim.getRef());

    replica = victim.getRef()::tell;

    connections.respond(produce(1, new byte[9], target), emptyFetchResponse());
    connections.sendRequest(addressOf(responding), produce(2, new byte[9], target));
    connections.sendRequest(
        addressOf(responding), produce(3, new byte[9], requesting.createTestProbe().getRef()));

    assertEquals(3, victim.expectMessageClass(Ask.class, TIMEOUT).requestId());
  }

  private static FetchResponse emptyFetchResponse() {
    return FetchResponse.of(
        /* highWatermark= */ 0, /* logStartOffset= */ 0, /* leaderId= */ 1, /* leaderEpoch= */ 1);
  }
}
