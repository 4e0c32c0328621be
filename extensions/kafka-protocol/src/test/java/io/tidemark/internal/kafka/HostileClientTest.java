package io.tidemark.internal.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.jvm.Seeds;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Invalid input closes only the connection that sent it. */
class HostileClientTest {
  private static final int PORT = FreePorts.find(1).get(0);
  private static final int MAX_CONNECTIONS = 20;
  private static final List<Integer> SERVED = List.of(0, 1, 2, 3, 18, 22);
  private static final short FETCH = 1;
  private static final short METADATA = 3;
  private static final short API_VERSIONS = 18;
  private static final short DESCRIBE_DELEGATION_TOKEN = 41;
  private static final short UNKNOWN_API = 9_999;

  @RegisterExtension
  static final TidemarkTestKit KIT =
      TidemarkTestKit.singleNode()
          .withSettings(
              "tidemark.kafka { port = %s, max-connections = %s }"
                  .formatted(PORT, MAX_CONNECTIONS));

  private static Socket connect() throws IOException {
    Socket socket = new Socket("127.0.0.1", PORT);
    socket.setSoTimeout(60_000);
    return socket;
  }

  private static byte[] request(int api, int version) {
    return request(api, version, /* correlation= */ 1);
  }

  /** Encodes a request that has neither a client ID nor a body. */
  private static byte[] request(int api, int version, int correlation) {
    return ByteBuffer.allocate(14)
        .putInt(10)
        .putShort((short) api)
        .putShort((short) version)
        .putInt(correlation)
        .putShort((short) -1)
        .array();
  }

  private static void sendApiVersions(Socket socket, int correlation) throws IOException {
    socket.getOutputStream().write(request(API_VERSIONS, 0, correlation));
  }

  /** Reads a response, and returns its correlation ID and its error code. */
  private static List<Integer> readResponse(Socket socket) throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    ByteBuffer response = ByteBuffer.wrap(in.readNBytes(in.readInt()));
    return List.of(response.getInt(), (int) response.getShort());
  }

  private static boolean isClosed(Socket socket) throws IOException {
    try {
      return socket.getInputStream().read() < 0;
    } catch (SocketException e) {
      // Closed while something that was sent had not been read.
      return true;
    }
  }

  private static void assertClosesConnection(byte[] bytes) throws IOException {
    try (Socket bystander = connect();
        Socket socket = connect()) {
      socket.getOutputStream().write(bytes);
      assertTrue(isClosed(socket));

      sendApiVersions(bystander, 8);
      assertEquals(List.of(8, 0), readResponse(bystander));
    }
  }

  @Test
  void a_request_length_of_two_gigabytes_closes_the_connection() throws IOException {
    assertClosesConnection(ByteBuffer.allocate(4).putInt(Integer.MAX_VALUE).array());
  }

  @Test
  void a_request_with_very_many_empty_names_closes_the_connection() throws IOException {
    ByteBuffer metadata =
        ByteBuffer.allocate(1_000_018).put(request(METADATA, /* version= */ 1)).putInt(500_000);
    assertClosesConnection(metadata.putInt(0, 1_000_014).array());
  }

  @Test
  @Tag("long")
  void length_prefixes_without_a_request_body_do_not_block_the_port() throws IOException {
    List<Socket> hoarders = new ArrayList<>();
    for (int i = 0; i < 13; i++) {
      hoarders.add(connect());
      hoarders.get(i).getOutputStream().write(ByteBuffer.allocate(4).putInt(32 << 20).array());
      awaitConnectionAccepted("with hoarder " + i);
    }
    for (Socket socket : hoarders) {
      socket.close();
    }
  }

  @Test
  void a_negative_request_length_closes_the_connection() throws IOException {
    assertClosesConnection(ByteBuffer.allocate(4).putInt(-5).array());
  }

  @Test
  void an_unknown_api_key_closes_the_connection() throws IOException {
    assertClosesConnection(request(UNKNOWN_API, /* version= */ 0));
  }

  @Test
  void an_unsupported_api_closes_the_connection() throws IOException {
    // The request is well formed, so that only its API can be the reason for closing.
    byte[] header = request(DESCRIBE_DELEGATION_TOKEN, /* version= */ 1);
    int ownerCount = 0;
    ByteBuffer frame =
        ByteBuffer.allocate(header.length + Integer.BYTES).put(header).putInt(ownerCount);
    assertClosesConnection(frame.putInt(0, frame.capacity() - Integer.BYTES).array());
  }

  @Test
  void a_request_without_a_body_closes_the_connection() throws IOException {
    assertClosesConnection(request(FETCH, /* version= */ 4));
  }

  @Test
  void the_port_survives_random_requests() throws IOException {
    long seed = Seeds.ofThisRun();
    Random random = new Random(seed);
    for (int i = 0; i < 200; i++) {
      byte[] bytes = new byte[8 + random.nextInt(200)];
      random.nextBytes(bytes);
      // With a length that fits, and an API that is served.
      ByteBuffer.wrap(bytes)
          .putInt(bytes.length - 4)
          .putShort(SERVED.get(random.nextInt(SERVED.size())).shortValue())
          .putShort((short) random.nextInt(14));
      try (Socket socket = connect()) {
        socket.getOutputStream().write(bytes);
      }
    }

    awaitConnectionAccepted("seed " + seed);
  }

  @Test
  void a_partial_request_blocks_no_other_client() throws IOException {
    try (Socket half = connect();
        Socket other = connect()) {
      half.getOutputStream().write(request(API_VERSIONS, /* version= */ 0), 0, 9);

      sendApiVersions(other, 7);
      assertEquals(List.of(7, 0), readResponse(other));
    }
  }

  @Test
  void an_unsupported_api_versions_request_is_answered_in_the_oldest_version() throws IOException {
    try (Socket socket = connect()) {
      // Its header ends with the number of its tagged fields.
      byte[] newer =
          Arrays.copyOf(request(API_VERSIONS, /* version= */ 99, /* correlation= */ 3), 15);
      newer[3]++;
      socket.getOutputStream().write(newer);

      assertEquals(List.of(3, 35), readResponse(socket));
    }
  }

  @Test
  void requests_of_one_connection_are_answered_in_their_order() throws IOException {
    try (Socket socket = connect()) {
      for (int i = 0; i < 100; i++) {
        sendApiVersions(socket, i);
      }
      for (int i = 0; i < 100; i++) {
        assertEquals(List.of(i, 0), readResponse(socket));
      }
    }
  }

  @Test
  void
      a_connection_beyond_max_connections_is_closed_and_new_connections_succeed_after_others_close()
          throws IOException {
    awaitConnectionAccepted("before");
    List<Socket> sockets = new ArrayList<>();
    // Those of other tests may not be gone yet.
    while (sockets.size() < MAX_CONNECTIONS) {
      Socket socket = connect();
      sendApiVersions(socket, 1);
      if (!isClosed(socket)) {
        sockets.add(socket);
      }
    }
    try (Socket oneMore = connect()) {
      assertTrue(isClosed(oneMore));
    }
    for (Socket socket : sockets) {
      socket.close();
    }

    awaitConnectionAccepted("after");
  }

  /** The end of a connection is noticed a moment later. */
  private static void awaitConnectionAccepted(String when) {
    Awaitility.await(when)
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(1))
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> {
              try (Socket socket = connect()) {
                sendApiVersions(socket, 7);
                return !isClosed(socket);
              }
            });
  }
}
