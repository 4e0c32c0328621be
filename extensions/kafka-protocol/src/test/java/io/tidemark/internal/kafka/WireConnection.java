package io.tidemark.internal.kafka;

import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.RequestUtils;

/** A connection to a Kafka port, on which a test sends requests of any version, one at a time. */
final class WireConnection implements Closeable {
  private final Socket socket;

  WireConnection(Node node) throws IOException {
    socket = new Socket(node.host(), node.port());
    socket.setSoTimeout(60_000);
  }

  <T extends ApiMessage> T send(ApiMessage request, int version) throws IOException {
    return sendCopies(request, version, 1);
  }

  /** Sends copies of a request in one write, and returns the response to the last. */
  @SuppressWarnings("unchecked")
  <T extends ApiMessage> T sendCopies(ApiMessage request, int version, int copies)
      throws IOException {
    short v = (short) version;
    ApiMessageType type = ApiMessageType.fromApiKey(request.apiKey());
    var header =
        new RequestHeaderData()
            .setRequestApiKey(request.apiKey())
            .setRequestApiVersion(v)
            .setClientId("test");
    ByteBuffer bytes = RequestUtils.serialize(header, type.requestHeaderVersion(v), request, v);
    var frames = ByteBuffer.allocate(copies * (Integer.BYTES + bytes.remaining()));
    while (frames.hasRemaining()) {
      frames.putInt(bytes.remaining()).put(bytes.duplicate());
    }
    socket.getOutputStream().write(frames.array());
    var in = new DataInputStream(socket.getInputStream());
    for (int i = 1; i < copies; i++) {
      in.skipNBytes(in.readInt());
    }
    var responseBytes = new ByteBufferAccessor(ByteBuffer.wrap(in.readNBytes(in.readInt())));
    new ResponseHeaderData().read(responseBytes, type.responseHeaderVersion(v));
    ApiMessage response = type.newResponse();
    response.read(responseBytes, v);
    return (T) response;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
