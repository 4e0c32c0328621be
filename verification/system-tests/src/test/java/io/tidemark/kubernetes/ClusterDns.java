package io.tidemark.kubernetes;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The DNS server that resolves the pods' host names. Like CoreDNS, it caches its answers, including
 * "no such name", so a new pod's peers can get a stale answer for a few seconds.
 */
final class ClusterDns {
  private static final int HEADER_BYTES = 12;
  private static final short TYPE_A = 1;
  private static final short CLASS_INTERNET = 1;
  private static final short FLAGS_FOUND = (short) 0x8580;
  private static final short FLAGS_NO_SUCH_NAME = (short) 0x8583;
  private static final short POINTER_TO_QUESTION = (short) (0xc000 | HEADER_BYTES);

  private record CachedAnswer(Optional<String> address, Instant expires) {}

  private final Map<String, String> addresses = new ConcurrentHashMap<>();
  private final Map<String, CachedAnswer> cache = new HashMap<>();
  private final DatagramChannel socket = DatagramChannel.open();

  ClusterDns(Events events) throws IOException {
    socket.bind(new InetSocketAddress(PodNetwork.GATEWAY, 53));
    events.inBackground(this::serve);
  }

  void publish(String name, String address) {
    addresses.put(name, address);
  }

  void withdraw(String name) {
    addresses.remove(name);
  }

  private void serve() throws IOException {
    while (true) {
      ByteBuffer query = ByteBuffer.allocate(512);
      SocketAddress pod = socket.receive(query);
      ByteBuffer response = respondTo(query.flip());
      try {
        socket.send(response, pod);
      } catch (IOException podIsGone) {
        // The route to the pod was removed after it had asked.
      }
    }
  }

  private ByteBuffer respondTo(ByteBuffer query) throws IOException {
    Optional<String> address = lookUp(readName(query.position(HEADER_BYTES)));
    boolean hasAnswer = query.getShort() == TYPE_A && address.isPresent();
    int questionEnd = query.position() + Short.BYTES;

    ByteBuffer response = ByteBuffer.allocate(512);
    response.putShort(query.getShort(0));
    response.putShort(address.isPresent() ? FLAGS_FOUND : FLAGS_NO_SUCH_NAME);
    // The numbers of questions, answers, and further records.
    response.putShort((short) 1).putShort((short) (hasAnswer ? 1 : 0)).putInt(0);
    response.put(query.slice(HEADER_BYTES, questionEnd - HEADER_BYTES));
    if (hasAnswer) {
      byte[] bytes = InetAddress.getByName(address.get()).getAddress();
      response.putShort(POINTER_TO_QUESTION).putShort(TYPE_A).putShort(CLASS_INTERNET);
      response.putInt((int) Options.DNS_CACHE.toSeconds());
      response.putShort((short) bytes.length).put(bytes);
    }
    return response.flip();
  }

  private static String readName(ByteBuffer query) {
    StringJoiner name = new StringJoiner(".");
    for (int length = query.get(); length != 0; length = query.get()) {
      byte[] label = new byte[length];
      query.get(label);
      name.add(new String(label, US_ASCII));
    }
    return name.toString();
  }

  private Optional<String> lookUp(String name) {
    CachedAnswer answer = cache.get(name);
    if (answer == null || Instant.now().isAfter(answer.expires())) {
      Optional<String> address = Optional.ofNullable(addresses.get(name));
      answer = new CachedAnswer(address, Instant.now().plus(Options.DNS_CACHE));
      cache.put(name, answer);
    }
    return answer.address();
  }
}
