package io.tidemark.client.internal.transport;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.channel.BrokerConnection;
import io.tidemark.internal.channel.ConnectionsExtension;
import io.tidemark.internal.channel.PeerConnections;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ClientClusterCheck;
import io.tidemark.internal.wire.ClientMessageCodec;
import io.tidemark.internal.wire.ReplicaMessage;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Sends the requests of a client outside of the Akka cluster to the brokers' client ports. It opens
 * one TCP connection per broker on demand, and reconnects after a failure. This class is
 * thread-safe.
 */
public final class ClientPortTransport implements BrokerTransport {
  /** After a connection has ended, requests fail for this long before the next one is opened. */
  private static final long RECONNECT_BACKOFF_NANOS = MILLISECONDS.toNanos(100);

  /**
   * How long an address counts as unreachable after a failure. This exceeds the handshake timeout.
   */
  private static final long UNREACHABLE_NANOS = SECONDS.toNanos(10);

  private final ConnectionsExtension connections;
  private final Executor blockingExecutor;
  private final Executor responseExecutor;
  private final RetryDeduplicator deduplicator = new RetryDeduplicator();
  private final Map<String, BrokerConnection> brokerConnections = new ConcurrentHashMap<>();

  private final ClientClusterCheck clusterCheck = new ClientClusterCheck();
  private final List<String> bootstrap;
  private volatile boolean isClosed;

  /** When a connection to each bootstrap address last failed. */
  private final Map<String, Long> failedAt = new ConcurrentHashMap<>();

  public ClientPortTransport(ActorSystem<?> system, List<String> bootstrap) {
    this.bootstrap = List.copyOf(bootstrap);
    this.connections = ConnectionsExtension.get(system);
    this.blockingExecutor =
        system.dispatchers().lookup(DispatcherSelector.fromConfig("tidemark.blocking-dispatcher"));
    this.responseExecutor = system.executionContext();
  }

  @Override
  public void tell(String address, BrokerMessage message) {
    connectionTo(address)
        .sendRequest(message)
        .thenAccept(response -> ClientMessageCodec.kindOf(message).reply(message, response));
  }

  /**
   * Sends a request over the broker's connection. The stage is completed on another thread, so that
   * application callbacks cannot block the selector thread.
   */
  @Override
  public <T> CompletionStage<Object> ask(
      String address, Function<ActorRef<T>, BrokerMessage> createRequest, Duration timeout) {
    return connectionTo(address)
        .sendRequest(createRequest.apply(null))
        .orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
        .handleAsync(
            (response, failure) -> {
              if (failure instanceof IOException) {
                throw new NoResponseException(
                    ErrorCode.BROKER_NOT_AVAILABLE, connectionLostMessage(address, failure));
              } else if (failure != null) {
                throw new CompletionException(failure);
              }
              return response;
            },
            responseExecutor);
  }

  /**
   * Sends a request to a replica. A lost connection causes an immediate error response (except with
   * acks=0), so that the retry need not wait for a timeout.
   */
  @Override
  public void tellReplica(String address, ReplicaMessage.Ask ask) {
    boolean mayRetry = !(ask.request() instanceof ProduceRequest it && it.acks() == Acks.NONE);
    deduplicator
        .ask(connectionTo(address), ask)
        .whenComplete(
            (reply, failure) -> {
              if (failure == null) {
                ReplicaResponse response = ((ReplicaMessage.Reply) reply).response();
                ask.replyTo().tell(new ReplicaMessage.Reply(ask.requestId(), response));
              } else if (FailureCauses.unwrap(failure)
                  instanceof BrokerConnection.NoRoomException) {
                ask.replyTo().tell(PeerConnections.notSentReplyTo(ask));
              } else if (mayRetry) {
                ReplicaResponse rejection =
                    ask.request()
                        .errorResponse(
                            ErrorCode.REQUEST_TIMED_OUT, connectionLostMessage(address, failure));
                ask.replyTo().tell(new ReplicaMessage.Reply(ask.requestId(), rejection));
              }
            });
  }

  private static String connectionLostMessage(String address, Throwable failure) {
    return "no connection to the broker at %s: %s".formatted(address, failure.getMessage());
  }

  /**
   * Returns the connection to a broker. A new connection is opened if there is none, or if the last
   * one has failed and the reconnect backoff has passed.
   */
  private BrokerConnection connectionTo(String address) {
    BrokerConnection existing = brokerConnections.get(address);
    if (existing != null && !existing.hasFailedFor(RECONNECT_BACKOFF_NANOS)) {
      return existing;
    }
    recordBootstrapFailures();
    brokerConnections.values().removeIf(it -> it.hasFailedFor(RECONNECT_BACKOFF_NANOS));
    BrokerConnection connection = brokerConnections.computeIfAbsent(address, this::connect);
    // Checked afterwards, because a concurrent close() may have missed the new connection.
    if (isClosed) {
      connection.close();
    }
    return connection;
  }

  private BrokerConnection connect(String address) {
    int colon = address.lastIndexOf(':');
    int port = Integer.parseInt(address.substring(colon + 1));
    BrokerConnection connection = new BrokerConnection();
    blockingExecutor.execute(
        () ->
            connection.connect(
                connections,
                address.substring(0, colon),
                port,
                clusterCheck.newConnectionCheck(() -> isClusterGone(address))));
    return connection;
  }

  private void recordBootstrapFailures() {
    for (String address : bootstrap) {
      BrokerConnection connection = brokerConnections.get(address);
      if (connection != null && connection.hasFailedFor(0)) {
        failedAt.put(address, connection.failedAtNanos());
      }
    }
  }

  /**
   * Returns whether all other bootstrap addresses have recently failed and no connection is open,
   * so that the client may switch to a restored cluster. It also connects to the untried addresses,
   * so that a later call can decide.
   */
  private boolean isClusterGone(String newClusterAddress) {
    recordBootstrapFailures();
    long now = System.nanoTime();
    List<String> untried =
        bootstrap.stream()
            .filter(it -> !it.equals(newClusterAddress))
            .filter(
                it -> now - failedAt.getOrDefault(it, now - UNREACHABLE_NANOS) >= UNREACHABLE_NANOS)
            .toList();
    untried.forEach(this::connectionTo);
    return untried.isEmpty()
        && brokerConnections.values().stream().noneMatch(BrokerConnection::isOpen);
  }

  @Override
  public void close() {
    isClosed = true;
    brokerConnections.values().forEach(BrokerConnection::close);
  }
}
