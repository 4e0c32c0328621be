package io.tidemark.cluster.internal.node;

import io.tidemark.internal.channel.ClientRequestHandler;
import io.tidemark.internal.channel.ConnectionsExtension;
import io.tidemark.internal.channel.handshake.PortKind;
import io.tidemark.internal.channel.socket.PortListener;
import io.tidemark.internal.channel.socket.ReservedPort;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A node's port for Tidemark's clients outside of the cluster. It gives access to all data and to
 * the administration, and a firewall rule for Akka's port does not cover it.
 *
 * <p>Invariant: nothing listens on the port until the application has set {@code
 * tidemark.ports.client} or has asked for the port's address. The port's number is reserved from
 * the start, because the node registers it with the controller before the application can ask.
 */
final class NativeClientPort {
  private final ConnectionsExtension connections;
  private final int number;
  private final CompletableFuture<PortListener> listener = new CompletableFuture<>();

  /** Keeps other sockets from taking the number, or null once the port is open. */
  private @Nullable ReservedPort reservation;

  /**
   * @param configuredPort the port to open at once, where 0 picks a free one; empty to open a free
   *     port on demand
   */
  NativeClientPort(ConnectionsExtension connections, OptionalInt configuredPort) {
    this.connections = connections;
    if (configuredPort.isPresent()) {
      PortListener open = connections.listen(PortKind.CLIENT, configuredPort.getAsInt());
      this.number = open.localPort();
      listener.complete(open);
    } else {
      this.reservation = connections.reservePort();
      this.number = reservation.number();
    }
  }

  /** Returns the port's number, without opening the port. */
  int number() {
    return number;
  }

  /** Opens the port unless it is open, and returns its number. */
  synchronized int open() {
    if (reservation != null) {
      reservation.close();
      PortListener open = connections.listen(PortKind.CLIENT, number);
      reservation = null;
      listener.complete(open);
    }
    return number;
  }

  /** Serves the port's clients as soon as the port is open. */
  void serve(Function<Executor, ClientRequestHandler> handlerFactory) {
    listener.thenAccept(open -> connections.serveClients(open, handlerFactory));
  }
}
