package io.tidemark.internal.channel;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorRefResolver;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.channel.socket.FrameFormat;
import io.tidemark.internal.channel.socket.ProtocolVersions;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import io.tidemark.internal.wire.ReplicaMessage.Reply;
import io.tidemark.jvm.Seeds;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Two actor systems. The one that asks has no serializer for the data path's messages, so that its
 * transport cannot carry them: what arrives came by a connection.
 */
class DataChannelsTest {
  private static final PartitionId PARTITION = new PartitionId(new UUID(1, 2), 3);

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private static final String REMOTE =
      """
      akka.actor.provider = remote
      akka.remote.artery { transport = tcp, canonical { hostname = "127.0.0.1", port = %s } }
      akka.log-dead-letters = off
      """;

  private static final String WITHOUT_ARTERY_FALLBACK =
      """
      akka.actor.serialization-bindings."io.tidemark.internal.wire.ReplicaMessage$Data" = none
      akka.loglevel = OFF
      """;

  private static ActorTestKit requesting;
  private static ActorTestKit responding;

  /** Whose transports carry everything. */
  private static ActorTestKit one;

  private static ActorTestKit other;

  /** What {@link #responding} does with a request. */
  private static volatile Consumer<Ask> replica;

  @BeforeAll
  static void start() {
    requesting = start(WITHOUT_ARTERY_FALLBACK + REMOTE.formatted(0));
    responding = start(WITHOUT_ARTERY_FALLBACK + REMOTE.formatted(0));
    one = start(REMOTE.formatted(0));
    other = start(REMOTE.formatted(0));
    DataChannels.get(responding.system()).listen(request -> replica.accept(request));
    DataChannels.get(other.system()).listen(echo(other));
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
    List.of(requesting, responding, one, other).forEach(ActorTestKit::shutdownTestKit);
  }

  /** Answers with the request's records. */
  private static Consumer<Ask> echo(ActorTestKit kit) {
    return produce ->
        DataChannels.get(kit.system())
            .tell(
                produce.replyTo(),
                new Reply(
                    produce.requestId(),
                    emptyFetchResponse()
                        .withRecords(((ProduceRequest) produce.request()).batches())));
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
  private void awaitResponse(DataChannels channels, ActorTestKit node) {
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
              TestProbe<Reply> probe = (node == other ? one : requesting).createTestProbe();
              channels.sendRequest(addressOf(node), produce(-1, new byte[0], probe.getRef()));
              probe.receiveMessage(Duration.ofMillis(100));
            });
  }

  @Test
  void requests_and_responses_of_any_size_arrive_intact_and_in_order_per_sender() {
    DataChannels channels = DataChannels.get(requesting.system());
    awaitResponse(channels, responding);
    long seed = Seeds.ofThisRun();
    Map<Integer, TestProbe<Reply>> probes = new HashMap<>();
    IntStream.range(0, 4).forEach(sender -> probes.put(sender, requesting.createTestProbe()));

    IntStream.range(0, 4)
        .parallel()
        .forEach(
            sender -> {
              Random random = new Random(seed + sender);
              for (int i = 0; i < 500; i++) {
                channels.sendRequest(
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
    DataChannels channels = DataChannels.get(requesting.system());

    // Until the connection is made nothing arrives, and a busy machine may leave it to others.
    threads.awaitAssert(
        TIMEOUT,
        () -> {
          channels.sendRequest(
              addressOf(responding),
              produce(1, new byte[9], requesting.createTestProbe().getRef()));
          assertEquals("tidemark-data", threads.receiveMessage(Duration.ofMillis(100)));
          return null;
        });
  }

  @Test
  @Tag("long")
  void a_channel_reconnects_to_a_node_that_returns_with_another_data_port() {
    DataChannels channels = DataChannels.get(requesting.system());
    ActorTestKit node = start(WITHOUT_ARTERY_FALLBACK + REMOTE.formatted(0));
    try {
      DataChannels.get(node.system()).listen(echo(node));
      awaitResponse(channels, node);
      int port = node.system().address().getPort().orElseThrow();

      node.shutdownTestKit();
      channels.sendRequest(
          addressOf(node), produce(1, new byte[9], requesting.createTestProbe().getRef()));
      node = start(WITHOUT_ARTERY_FALLBACK + REMOTE.formatted(port));
      DataChannels.get(node.system()).listen(echo(node));

      awaitResponse(channels, node);
    } finally {
      node.shutdownTestKit();
    }
  }

  @Test
  void requests_fall_back_to_artery_if_the_data_port_is_unreachable() {
    assertRespondsDespiteWrongDataPort(1);
  }

  @Test
  @Tag("long")
  void a_port_now_used_by_another_node_is_not_mistaken_for_the_intended_node() {
    replica = request -> {};

    assertRespondsDespiteWrongDataPort(DataChannels.get(responding.system()).port());
  }

  private void assertRespondsDespiteWrongDataPort(int dataPort) {
    TestProbe<Reply> probe = one.createTestProbe();
    ActorTestKit node = start(REMOTE.formatted(0));
    try {
      node.system()
          .systemActorOf(
              ReplicaRequestReceiver.create(echo(node), dataPort),
              ReplicaRequestReceiver.NAME,
              Props.empty());
      for (int i = 0; i < 100; i++) {
        DataChannels.get(one.system())
            .sendRequest(addressOf(node), produce(i, new byte[9], probe.getRef()));
        assertEquals(i, probe.receiveMessage(TIMEOUT).requestId());
      }
    } finally {
      node.shutdownTestKit();
    }
  }

  @Test
  @Tag("long")
  void a_peer_with_another_protocol_is_disconnected_without_affecting_others() throws IOException {
    TestProbe<Reply> probe = requesting.createTestProbe();
    DataChannels channels = DataChannels.get(requesting.system());
    int port = DataChannels.get(responding.system()).port();
    awaitResponse(channels, responding);

    byte[] hello = hello("akka://stranger@127.0.0.1:1", responding.system().address().toString());
    byte[] unknownRef = frame((byte) 'p', ByteBuffer.allocate(40).putInt(7).array());
    byte[] wrongHello = hello("akka://stranger@127.0.0.1:1", "akka://other@127.0.0.1:2");
    assertIsDisconnected(port, "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    assertIsDisconnected(port, ByteBuffer.allocate(8).putInt(Integer.MAX_VALUE).array());
    assertIsDisconnected(port, frame(FrameFormat.PING, new byte[0]));
    assertIsDisconnected(port, wrongHello);
    assertIsDisconnected(
        port, concat(hello, frame(FrameFormat.REF, "akka://third@h:1/user/a".getBytes())));
    assertIsDisconnected(port, concat(hello, unknownRef));
    assertIsDisconnected(
        port, concat(hello, frame(FrameFormat.REF, "no/ref\n".getBytes()), unknownRef));

    channels.sendRequest(addressOf(responding), produce(5, new byte[9], probe.getRef()));
    assertEquals(5, probe.receiveMessage(TIMEOUT).requestId());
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
                new FrameFormat.Hello("data", from, to, "", ProtocolVersions.CURRENT, null))
            .head();
    byte[] bytes = new byte[head.remaining()];
    head.get(bytes);
    return bytes;
  }

  private static byte[] frame(byte kind, byte[] body) {
    return ByteBuffer.allocate(5 + body.length).putInt(1 + body.length).put(kind).put(body).array();
  }

  private static byte[] concat(byte[]... parts) {
    int length = java.util.Arrays.stream(parts).mapToInt(part -> part.length).sum();
    ByteBuffer all = ByteBuffer.allocate(length);
    for (byte[] part : parts) {
      all.put(part);
    }
    return all.array();
  }

  @Test
  void channels_are_not_used_when_disabled() {
    ActorTestKit node = start("tidemark.data-connections = off\n" + REMOTE.formatted(0));
    try {
      DataChannels.get(node.system()).listen(echo(node));
      assertEquals(0, DataChannels.get(node.system()).port());
    } finally {
      node.shutdownTestKit();
    }
    Config encrypted =
        ConfigFactory.parseString("akka.remote.artery.transport = tls-tcp")
            .withFallback(requesting.system().settings().config());
    assertTrue(DataChannels.isEnabled(encrypted));
    assertTrue(DataChannels.isEnabled(requesting.system().settings().config()));
    Config wrong = ConfigFactory.parseString("tidemark.data-connections = maybe");
    String rejection =
        assertThrows(
                IllegalArgumentException.class,
                () -> DataChannels.checkSettings(wrong.withFallback(encrypted)))
            .getMessage();
    assertTrue(
        rejection.matches("tidemark.data-connections is .*maybe.*allowed: on, off"), rejection);
  }

  @Test
  void an_error_text_too_long_for_the_frame_header_is_sent_over_the_actor_transport() {

    TestProbe<Reply> probe = one.createTestProbe();
    DataChannels channels = DataChannels.get(one.system());
    awaitResponse(channels, other);
    String text = "x".repeat(100_000);
    Reply reply = new Reply(1, ProduceResponse.failed(ErrorCode.MESSAGE_TOO_LARGE, 1, 1, text));

    DataChannels.get(other.system()).tell(seenFrom(other, one, probe.getRef()), reply);

    assertEquals(reply, probe.receiveMessage(TIMEOUT));
  }

  @Test
  void unsolicited_responses_and_requests_with_a_reply_address_on_another_node_are_dropped() {
    DataChannels channels = DataChannels.get(requesting.system());
    awaitResponse(channels, responding);
    TestProbe<ReplicaMessage> victim = responding.createTestProbe();
    ActorRef<ReplicaMessage> target = seenFrom(requesting, responding, victim.getRef());

    replica = victim.getRef()::tell;

    channels.tell(target, new Reply(1, emptyFetchResponse()));
    channels.sendRequest(addressOf(responding), produce(2, new byte[9], target));
    channels.sendRequest(
        addressOf(responding), produce(3, new byte[9], requesting.createTestProbe().getRef()));

    assertEquals(3, victim.expectMessageClass(Ask.class, TIMEOUT).requestId());
  }

  private static FetchResponse emptyFetchResponse() {
    return FetchResponse.of(
        /* highWatermark= */ 0, /* logStartOffset= */ 0, /* leaderId= */ 1, /* leaderEpoch= */ 1);
  }
}
