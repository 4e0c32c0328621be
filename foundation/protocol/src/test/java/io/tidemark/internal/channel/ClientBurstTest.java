package io.tidemark.internal.channel;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.channel.handshake.PortKind;
import io.tidemark.internal.channel.socket.PortListener;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.ClientQuotas;
import io.tidemark.internal.security.PrincipalQuota;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ClientClusterCheck;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import io.tidemark.internal.wire.ReplicaMessage.Reply;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Sends more bytes through a connection to the client port than its write queues hold. Each request
 * must get a result, because a client does not repeat a request that is pending on an open
 * connection.
 */
@Timeout(50)
class ClientBurstTest implements ClientRequestHandler {
  private static final PartitionId PARTITION = new PartitionId(new UUID(1, 2), 3);
  private static final int REQUESTS = 100;
  private static final ByteBuffer MEBIBYTE = ByteBuffer.allocate(1 << 20);
  private static final FetchRequest FETCH = FetchRequest.forConsumer(PARTITION, 1, 0, 0, 1 << 20);
  private static final FetchResponse EMPTY = FetchResponse.of(0, 0, 1, 1);

  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString("akka.remote.artery.bind.hostname = 127.0.0.1"));
  private final ConnectionsExtension connections = ConnectionsExtension.get(kit.system());
  private final BrokerConnection connection = new BrokerConnection();
  private final CompletableFuture<Void> resumeReading = new CompletableFuture<>();
  private volatile BiConsumer<ReplicaRequest<?>, Consumer<ReplicaResponse>> broker =
      (request, respond) -> respond.accept(EMPTY);

  @BeforeEach
  void connect() {
    PortListener port = connections.listen(PortKind.CLIENT, 0);
    connections.serveClients(port, executor -> this);
    connection.connect(
        connections,
        "127.0.0.1",
        port.localPort(),
        new ClientClusterCheck().newConnectionCheck(() -> true));
    send(FETCH).join();
  }

  @AfterEach
  void stop() {
    resumeReading.complete(null);
    kit.shutdownTestKit();
  }

  private CompletableFuture<ErrorCode> send(ReplicaRequest<?> request) {
    return connection
        .sendRequest(new Ask(1, request, kit.system().ignoreRef()))
        .thenApply(reply -> ((Reply) reply).response().error());
  }

  @Test
  void requests_beyond_the_write_queue_fail_at_once_and_the_others_are_answered() {
    broker =
        (request, respond) -> {
          resumeReading.join();
          respond.accept(EMPTY);
        };

    List<CompletableFuture<ErrorCode>> results =
        Stream.generate(() -> send(new ProduceRequest(PARTITION, Acks.ALL, MEBIBYTE)))
            .limit(REQUESTS)
            .toList();

    assertThat(results.getLast()).isCompletedExceptionally();
    resumeReading.complete(null);
    assertThat(results.stream().filter(it -> !it.isCompletedExceptionally()))
        .hasSizeGreaterThan(REQUESTS / 2)
        .allMatch(it -> it.join() == ErrorCode.NONE);
    assertThat(connection.isOpen()).isTrue();
  }

  @Test
  void responses_beyond_the_write_queue_become_retriable_errors_and_the_connection_stays_open()
      throws InterruptedException {
    CountDownLatch responded = new CountDownLatch(REQUESTS);
    broker =
        (request, respond) -> {
          respond.accept(EMPTY.withRecords(MEBIBYTE));
          responded.countDown();
        };
    connections.dataLoop().schedule(0, resumeReading::join);

    List<CompletableFuture<ErrorCode>> results =
        Stream.generate(() -> send(FETCH)).limit(REQUESTS).toList();
    responded.await();
    resumeReading.complete(null);

    assertThat(results.stream().map(CompletableFuture::join))
        .containsOnly(ErrorCode.NONE, ErrorCode.REQUEST_TIMED_OUT);
    assertThat(connection.isOpen()).isTrue();
  }

  @Override
  public PrincipalQuota quotaOf(Caller caller) {
    return new ClientQuotas(kit.system().settings().config()).quotaOf(caller.user());
  }

  @Override
  public void handleRequest(
      Caller caller, ReplicaRequest<?> request, Consumer<ReplicaResponse> onResponse) {
    broker.accept(request, onResponse);
  }

  @Override
  public void handleRequest(
      Caller caller, BrokerMessage request, int requestBytes, Consumer<Object> onResponse) {
    throw new AssertionError("these tests send only requests to replicas");
  }
}
