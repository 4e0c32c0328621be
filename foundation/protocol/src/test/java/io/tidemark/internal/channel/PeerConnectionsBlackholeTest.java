package io.tidemark.internal.channel;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.actor.ExtendedActorSystem;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.FishingOutcomes;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.remote.RemoteActorRefProvider;
import akka.remote.artery.ArteryTransport;
import akka.remote.artery.SharedTestState;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.channel.artery.ArteryBlackholes;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import io.tidemark.internal.wire.ReplicaMessage.Reply;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sets blackholes in Artery's test mode on one of two actor systems that have a connection. */
class PeerConnectionsBlackholeTest {
  private static final PartitionId PARTITION = new PartitionId(new UUID(1, 2), 3);
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final Duration SILENCE = Duration.ofMillis(100);

  private static final String SETTINGS =
      """
      akka.loglevel = OFF
      akka.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
      akka.remote.artery.advanced.test-mode = on
      """;

  private static ActorTestKit client;
  private static ActorTestKit server;
  private static volatile TestProbe<Ask> requests;

  private final TestProbe<Reply> replies = client.createTestProbe();

  @BeforeAll
  static void start() {
    client = start("remote");
    server = start("remote");
    PeerConnections.get(server.system()).listen(request -> requests.getRef().tell(request));
  }

  private static ActorTestKit start(String provider) {
    return ActorTestKit.create(
        "nodes",
        ConfigFactory.parseString(SETTINGS + "akka.actor.provider = " + provider)
            .withFallback(ConfigFactory.load()));
  }

  @BeforeEach
  void forgetEarlierRequests() {
    requests = server.createTestProbe();
  }

  @AfterAll
  static void stop() {
    List.of(client, server).forEach(ActorTestKit::shutdownTestKit);
  }

  @ParameterizedTest
  @CsvSource({
    "client, Send,    true,  false",
    "client, Receive, false, true",
    "client, Both,    true,  true",
    "server, Send,    false, true",
    "server, Receive, true,  false",
    "server, Both,    true,  true"
  })
  void a_blackhole_on_either_side_drops_messages_in_its_direction_until_it_is_removed(
      String side, String direction, boolean dropsRequests, boolean dropsReplies) throws Exception {
    ActorTestKit owner = side.equals("client") ? client : server;
    sendRequest(1, replies);
    Ask first = requests.receiveMessage(TIMEOUT);
    // The connection announces this new actor ref while the blackhole exists.
    TestProbe<Reply> newRequester = client.createTestProbe();

    changeBlackhole(owner, "blackhole", direction);
    try {
      sendRequest(2, newRequester);
      sendReply(2, first);
      assertArrivesUnless(dropsRequests, requests);
      assertArrivesUnless(dropsReplies, replies);
    } finally {
      changeBlackhole(owner, "passThrough", direction);
    }

    sendRequest(3, newRequester);
    sendReply(3, awaitMessage(requests, Ask::requestId, 3));
    awaitMessage(newRequester, Reply::requestId, 3);
  }

  @Test
  void the_test_mode_is_rejected_with_advice_if_the_blackholes_cannot_be_read() {
    ActorTestKit withoutArtery = start("local");
    try {
      assertThatThrownBy(() -> ArteryBlackholes.of(withoutArtery.system()))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContainingAll("test-mode is on", "disable the test mode");
    } finally {
      withoutArtery.shutdownTestKit();
    }
  }

  private static String serverAddress() {
    return "127.0.0.1:" + server.system().address().getPort().orElseThrow();
  }

  private static void sendRequest(long id, TestProbe<Reply> replyTo) {
    ProduceRequest produce = new ProduceRequest(PARTITION, Acks.ALL, ByteBuffer.allocate(9));
    PeerConnections.get(client.system())
        .sendRequest(serverAddress(), new Ask(id, produce, replyTo.getRef()));
  }

  private static void sendReply(long id, Ask request) {
    ProduceResponse response = ProduceResponse.failed(ErrorCode.MESSAGE_TOO_LARGE, 1, 1, "");
    PeerConnections.get(server.system())
        .respond(new Ask(id, request.request(), request.replyTo()), response);
  }

  private static void assertArrivesUnless(boolean isDropped, TestProbe<?> probe) {
    if (isDropped) {
      probe.expectNoMessage(SILENCE);
    } else {
      probe.receiveMessage(TIMEOUT);
    }
  }

  /** Skips other messages, which a busy receiver may read only after its blackhole is removed. */
  private static <T> T awaitMessage(TestProbe<T> probe, ToLongFunction<T> idOf, long id) {
    return probe
        .fishForMessage(
            TIMEOUT,
            message ->
                idOf.applyAsLong(message) == id
                    ? FishingOutcomes.complete()
                    : FishingOutcomes.continueAndIgnore())
        .get(0);
  }

  /** Uses reflection, because the class of the directions differs between Tidemark's editions. */
  private static void changeBlackhole(ActorTestKit owner, String change, String direction)
      throws ReflectiveOperationException {
    ExtendedActorSystem system = (ExtendedActorSystem) owner.system().classicSystem();
    Field state = ArteryTransport.class.getDeclaredField("testState");
    state.setAccessible(true);
    Method method =
        Arrays.stream(SharedTestState.class.getMethods())
            .filter(it -> it.getName().equals(change))
            .findFirst()
            .orElseThrow();
    String constant = method.getParameterTypes()[2].getName() + "$" + direction + "$";
    method.invoke(
        state.get(((RemoteActorRefProvider) system.provider()).transport()),
        owner.system().address(),
        (owner == client ? server : client).system().address(),
        Class.forName(constant).getField("MODULE$").get(null));
  }
}
