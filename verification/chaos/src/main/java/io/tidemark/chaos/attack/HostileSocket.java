package io.tidemark.chaos.attack;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.channel.handshake.ConnectionKind;
import io.tidemark.internal.version.BuildVersion;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import javax.net.ssl.SSLContext;

/**
 * A raw connection from the hostile client of {@code chaos attack} to a local node. It reimplements
 * Tidemark's framing and handshake without any validation, so that it can send what the real client
 * never would. It also records the first bytes that it sends, for replay attacks.
 */
final class HostileSocket implements AutoCloseable {
  static final int REF = 2;
  static final int WELCOME = 5;

  private static final int HELLO = 0;
  private static final int RESPONSE = 4;
  private static final int TIMEOUT_MILLIS = 10_000;
  private static final int RECORDED_BYTES = 4_096;

  private final ByteArrayOutputStream recorded = new ByteArrayOutputStream();
  private final Socket tcpSocket =
      new Socket() {
        @Override
        public OutputStream getOutputStream() throws IOException {
          return new Recording(super.getOutputStream());
        }
      };
  private Socket socket = tcpSocket;

  private final class Recording extends FilterOutputStream {
    Recording(OutputStream out) {
      super(out);
    }

    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
      recorded.write(bytes, from, Math.min(length, RECORDED_BYTES - recorded.size()));
      out.write(bytes, from, length);
    }
  }

  /**
   * Connects to a local port from the address {@code 127.0.0.x}, so that the attacker can appear as
   * many hosts.
   *
   * @param sourceAddressByte the last byte of that address
   */
  HostileSocket(int sourceAddressByte, int port) throws IOException {
    tcpSocket.bind(new InetSocketAddress("127.0.0." + sourceAddressByte, 0));
    tcpSocket.connect(new InetSocketAddress("127.0.0.1", port), TIMEOUT_MILLIS);
    tcpSocket.setSoTimeout(TIMEOUT_MILLIS);
    tcpSocket.setTcpNoDelay(true);
  }

  static byte[] frame(int kind, ByteBuffer body) {
    return ByteBuffer.allocate(5 + body.remaining())
        .putInt(1 + body.remaining())
        .put((byte) kind)
        .put(body)
        .array();
  }

  static byte[] helloFrame(ConnectionKind kind, String claimedName) {
    ByteBuffer body = ByteBuffer.allocate(1_000).put("tide".getBytes(UTF_8));
    body.put((byte) BuildVersion.CURRENT.maxLevel());
    for (String text : List.of(kind.toString(), claimedName, "", "nonce")) {
      body.putInt(text.length()).put(text.getBytes(UTF_8));
    }
    // The lowest version comes last, and the proof of a secret covers it.
    return frame(HELLO, body.put((byte) BuildVersion.CURRENT.minLevel()).flip());
  }

  /** Starts TLS with a client certificate, and sends the first handshake frame. */
  void handshake(byte[] hello, SSLContext tls) throws IOException {
    socket = tls.getSocketFactory().createSocket(tcpSocket, "127.0.0.1", tcpSocket.getPort(), true);
    send(hello);
  }

  /** Sends the first handshake frame, and responds to the node's challenge with the secret. */
  void handshake(byte[] hello, String secret) throws IOException {
    send(hello);
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(secret.getBytes(UTF_8), mac.getAlgorithm()));
      mac.update((byte) RESPONSE);
      mac.update(hello);
      mac.update(receive().position(1));
      send(frame(RESPONSE, ByteBuffer.wrap(mac.doFinal())));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  void send(byte[] bytes) throws IOException {
    socket.getOutputStream().write(bytes);
  }

  /** Returns the next frame without its length prefix. The first byte is the frame's type. */
  ByteBuffer receive() throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    int length = in.readInt();
    byte[] frame = in.readNBytes(length);
    if (frame.length < length) {
      throw new EOFException();
    }
    return ByteBuffer.wrap(frame);
  }

  /** Returns all bytes that arrive until the node closes the connection. */
  byte[] receiveUntilClosed() throws IOException {
    return socket.getInputStream().readAllBytes();
  }

  /**
   * Returns the first bytes that were sent on this connection, as an eavesdropper would see them.
   */
  byte[] recordedBytes() {
    return recorded.toByteArray();
  }

  boolean isClosed() {
    return tcpSocket.isClosed();
  }

  @Override
  public void close() throws IOException {
    tcpSocket.close();
  }
}
