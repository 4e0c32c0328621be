package io.tidemark.internal.channel;

import akka.actor.Address;
import io.tidemark.internal.channel.handshake.ConnectionKind;
import io.tidemark.internal.channel.handshake.ConnectionTarget;
import io.tidemark.internal.channel.socket.FramedConnection;
import io.tidemark.internal.channel.socket.SelectorLoop;
import io.tidemark.internal.channel.socket.SendLimits;
import io.tidemark.internal.security.RateLimitedLogger;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Carries out the lookups and connection attempts that the {@link NodeRoute} to one node decides
 * on, and gives the resulting connections to that node's {@link PeerOutbox}. The route hears of
 * closed connections on the handshake thread, because a connection can close under any lock.
 */
final class PeerDialer implements NodeRoute.Network {
  private static final Logger LOG = EscapingLogger.of(PeerDialer.class);

  private final RateLimitedLogger log = new RateLimitedLogger(LOG);
  private final PeerResources shared;
  private final Address node;
  private final String host;
  private final PeerOutbox outbox = new PeerOutbox();
  private final NodeRoute route;

  PeerDialer(PeerResources shared, Address node) {
    this.shared = shared;
    this.node = node;
    this.host = node.getHost().orElseThrow();
    this.route = new NodeRoute(this, outbox);
  }

  PeerOutbox outbox() {
    return outbox;
  }

  NodeRoute route() {
    return route;
  }

  @Override
  public long now() {
    return System.nanoTime();
  }

  @Override
  public void schedule(long delayNanos, Runnable task) {
    shared.connections().schedule(delayNanos, task);
  }

  @Override
  public void lookUp() {
    schedule(0, this::askForPort);
  }

  private void askForPort() {
    try {
      PortLookup.ask(shared.system(), node)
          .thenAccept(it -> schedule(0, () -> route.handleLocated(it.port(), it.portToken())));
    } catch (IllegalStateException schedulerHasStopped) {
      LOG.debug("{} is not asked for its port, because this actor system terminates", node);
    }
  }

  /**
   * Uses a thread of its own, because a hanging disk can occupy the dispatcher for blocking work.
   */
  @Override
  public void resolve() {
    FatalFailureMonitor.get(shared.system())
        .startThread("tidemark-dns", () -> route.handleResolved(resolveHost()));
  }

  @SuppressWarnings("AddressSelection") // A node listens only on the first address of its name.
  private @Nullable InetAddress resolveHost() {
    try {
      return InetAddress.getByName(host);
    } catch (UnknownHostException e) {
      return null;
    }
  }

  /**
   * Leaves the work to the handshake thread, because a new TLS session may have to load its keys.
   */
  @Override
  public Runnable connect(NodeRoute.Attempt attempt) {
    CompletableFuture<String> abandoned = new CompletableFuture<>();
    schedule(0, () -> startAttempt(attempt, abandoned));
    return () -> schedule(0, () -> abandoned.complete("the node has another address or token"));
  }

  private void startAttempt(NodeRoute.Attempt attempt, CompletionStage<String> abandoned) {
    var target =
        new ConnectionTarget(
            attempt.kind(), attempt.address(), node.toString(), attempt.portToken());
    try {
      FramedConnection connection =
          shared.connections().connect(target, it -> handleAuthenticated(attempt, it));
      onClosed(connection, reason -> route.handleClosed(attempt, outcomeOf(connection), reason));
      abandoned.thenAccept(connection::close);
    } catch (IOException | RuntimeException e) {
      // A local failure, such as running out of sockets, says nothing about the peer.
      route.handleClosed(attempt, NodeRoute.Outcome.UNANSWERED, e.toString());
    }
  }

  private void handleAuthenticated(NodeRoute.Attempt attempt, FramedConnection connection) {
    if (route.handleOpened(attempt)) {
      open(connection, attempt.kind());
    } else {
      connection.close("the attempt was abandoned");
    }
  }

  private static NodeRoute.Outcome outcomeOf(FramedConnection connection) {
    if (connection.wasConnected()) {
      return NodeRoute.Outcome.ACCEPTED;
    }
    return connection.wasRefused() ? NodeRoute.Outcome.REFUSED : NodeRoute.Outcome.UNANSWERED;
  }

  /**
   * Starts to use a connection that the node has opened.
   *
   * @param afterClosing runs when the route knows that the connection has closed
   */
  void accept(FramedConnection connection, Runnable afterClosing) {
    ConnectionKind kind = ConnectionKind.named(connection.kind()).orElseThrow();
    Runnable close = () -> schedule(0, () -> connection.close("the node has connected again"));
    open(connection, kind);
    route.handleIncoming(kind, close);
    onClosed(
        connection,
        reason -> {
          route.handleIncomingClosed(kind, close);
          afterClosing.run();
        });
  }

  private void open(FramedConnection connection, ConnectionKind kind) {
    NodeConnection opened = new NodeConnection(connection, kind, node, shared, outbox);
    if (kind == ConnectionKind.RECORDS) {
      connection.useBufferPool(shared.framePool());
    }
    SelectorLoop loop =
        kind == ConnectionKind.RECORDS ? shared.connections().dataLoop() : shared.controlLoop();
    // The peer may have a larger frame size, or batches from a time when it had.
    connection.open(loop, opened, /* maxFrameBytes= */ SendLimits.MAX_BYTES);
    outbox.add(kind, opened);
    connection.closed().thenRun(() -> outbox.remove(kind, opened));
  }

  private void onClosed(FramedConnection connection, Consumer<String> action) {
    connection.closed().thenAccept(reason -> schedule(0, () -> action.accept(reason)));
  }

  @Override
  public void reportUnreachable(int port, String reason) {
    String problem =
        ("the node runs, but its port %s:%s cannot be reached (%s). Open tidemark.ports.data between"
                + " the nodes, and give them the same tidemark.security")
            .formatted(host, port, reason);
    schedule(0, () -> log.warn(() -> "%s fails and is retried: %s".formatted(taskName(), problem)));
    BackgroundFailures.get(shared.system()).reportBriefly(taskName(), problem);
  }

  @Override
  public void reportReachable() {
    BackgroundFailures.get(shared.system()).clear(taskName());
  }

  private String taskName() {
    return "The connection to the node at %s:%s".formatted(host, node.getPort().orElseThrow());
  }
}
