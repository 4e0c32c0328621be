package io.tidemark.internal.kafka.common;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayDeque;
import java.util.Queue;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** Sends Kafka's requests as they are, to a port whose certificate is in the given file. */
final class TlsWire implements AutoCloseable {
  private final Queue<RequestHeader> pendingRequests = new ArrayDeque<>();
  private final SSLSocket socket;
  private int correlation;

  TlsWire(int port, Path trusted) throws IOException, GeneralSecurityException {
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(KeyStore.getInstance(trusted.toFile(), "changeit".toCharArray()));
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(null, trust.getTrustManagers(), null);
    socket = (SSLSocket) tls.getSocketFactory().createSocket("127.0.0.1", port);
    socket.setSoTimeout(60_000);
    socket.startHandshake();
  }

  TlsWire send(int version, ApiMessage request) throws IOException {
    var header =
        new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "test", correlation++);
    ByteBuffer bytes =
        RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version);
    ByteBuffer frame = ByteBuffer.allocate(4 + bytes.remaining()).putInt(bytes.remaining());
    socket.getOutputStream().write(frame.put(bytes).array());
    pendingRequests.add(header);
    return this;
  }

  /** Fails when it is not the answer to the oldest request. */
  AbstractResponse receive() throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    ByteBuffer responseBytes = ByteBuffer.wrap(in.readNBytes(in.readInt()));
    return AbstractResponse.parseResponse(responseBytes, pendingRequests.remove());
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
