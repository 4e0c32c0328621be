package io.tidemark.failover.internal;

import akka.actor.Address;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;

/**
 * Tries a TCP connection to a member's port for Akka's remoting, and sends nothing. The member's
 * operating system accepts it even while serializers occupy all threads of the remoting, so it
 * tells a busy member from one behind a packet filter.
 */
final class RemotingProbe {
  /** Leaves time for TCP to repeat a lost first packet, which it does after a second. */
  private static final int TIMEOUT_MILLIS = 1_500;

  private RemotingProbe() {}

  /** Returns whether the connection is refused or unanswered. It blocks the calling thread. */
  static boolean isBlocked(Address member) {
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(
          new InetSocketAddress(member.getHost().orElseThrow(), member.getPort().orElseThrow()),
          TIMEOUT_MILLIS);
      return false;
    } catch (ConnectException | NoRouteToHostException | SocketTimeoutException e) {
      return true;
    } catch (IOException e) {
      // A local failure, such as a lack of sockets or of a DNS answer, says nothing about the port.
      return false;
    }
  }
}
