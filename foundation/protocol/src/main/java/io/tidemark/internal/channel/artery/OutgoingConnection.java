package io.tidemark.internal.channel.artery;

import akka.actor.ActorCell;
import akka.actor.ActorRef;
import akka.actor.ActorRefWithCell;
import akka.actor.ActorSystem;
import akka.actor.ReceiveTimeout;
import akka.io.Tcp;
import akka.io.TcpMessage;
import akka.io.TcpOutgoingConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import scala.jdk.javaapi.CollectionConverters;

/**
 * A TCP connection that Akka I/O has opened or is opening. Artery has no API to close its
 * connections, so this class finds the actors that own the sockets, using Akka's internal classes.
 *
 * @param target the host name and port that the connection was opened for
 * @param ipAddress what the host name resolved to at that time
 */
record OutgoingConnection(
    ActorRef actor, SocketChannel socket, InetSocketAddress target, String ipAddress) {

  /** Returns the actor system's outgoing connections whose host names have been resolved. */
  static List<OutgoingConnection> listAll(ActorSystem system) {
    List<OutgoingConnection> connections = new ArrayList<>();
    collect(Tcp.get(system).manager(), connections);
    return connections;
  }

  /** Searches an actor and its descendants for outgoing connections, and adds them to the list. */
  private static void collect(ActorRef ref, List<OutgoingConnection> connections) {
    if (!(ref instanceof ActorRefWithCell parent)) {
      return;
    }
    if (parent.underlying() instanceof ActorCell cell
        && cell.actor() instanceof TcpOutgoingConnection connection) {
      InetAddress address = connection.channel().socket().getInetAddress();
      for (Object argument : CollectionConverters.asJava(cell.props().args())) {
        if (address != null && argument instanceof Tcp.Connect request) {
          connections.add(
              new OutgoingConnection(
                  ref, connection.channel(), request.remoteAddress(), address.getHostAddress()));
        }
      }
    } else {
      CollectionConverters.asJava(parent.children()).forEach(child -> collect(child, connections));
    }
  }

  /**
   * Ends the connection as a network failure would. Artery then resolves the name again,
   * reconnects, and resends its unacknowledged system messages.
   */
  void abort() {
    if (socket.isConnected()) {
      actor.tell(TcpMessage.abort(), ActorRef.noSender());
    } else {
      // While it connects, the actor ignores Abort. Its connection timeout ends the attempt.
      actor.tell(ReceiveTimeout.getInstance(), ActorRef.noSender());
    }
  }
}
