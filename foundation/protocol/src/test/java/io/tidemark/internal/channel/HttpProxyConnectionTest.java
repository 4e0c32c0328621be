package io.tidemark.internal.channel;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.channel.socket.PortListener;
import io.tidemark.internal.channel.socket.SelectorLoop;
import io.tidemark.internal.security.ConnectionLimits;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The test plays both the clients and the server behind the proxy. */
class HttpProxyConnectionTest {
  private static final int TIMEOUT_MS = 60_000;
  private static final int SLOTS = 16;
  private static final String METRICS = "GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n";
  private static final String PROBE = "GET /alive HTTP/1.1\r\nHost: localhost\r\n\r\n";

  private final List<AutoCloseable> resources = new ArrayList<>();
  private final ServerSocket server = new ServerSocket();
  private int proxyPort;

  HttpProxyConnectionTest() throws IOException {}

  @BeforeEach
  void startProxy() throws IOException {
    server.bind(new InetSocketAddress("127.0.0.1", 0));
    server.setSoTimeout(TIMEOUT_MS);
    SelectorLoop loop = new SelectorLoop(Thread::new, "proxy", /* runsActors= */ false);
    resources.addAll(List.of(server, loop));
    var port =
        new HttpProxyConnection.Port(
            (InetSocketAddress) server.getLocalSocketAddress(), loop, Set.of("/alive"));
    PortListener listener =
        new PortListener(
            "HTTP",
            new InetSocketAddress("127.0.0.1", 0),
            loop,
            new PortListener.Protocol(
                peer -> null, (connection, unused) -> new HttpProxyConnection(connection, port)),
            new ConnectionLimits.Maximum(1_000, 1_000));
    listener.startAccepting((connection, name) -> {});
    proxyPort = listener.localPort();
  }

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable resource : resources) {
      resource.close();
    }
  }

  @Test
  void the_size_limit_also_covers_what_follows_the_first_request() throws IOException {
    Socket client = send(METRICS);
    Socket forwarded = accept(METRICS);

    write(client, "Connection: a\r\n".repeat(1_200));
    assertEquals(-1, readOrReset(client));
    write(forwarded, "response");

    assertTrue(forwarded.getInputStream().readAllBytes().length <= HttpRequestBuffer.MAX_BYTES);
  }

  @Test
  void abandoned_requests_keep_their_slots_until_the_server_responds_but_a_probe_passes_them()
      throws IOException {
    List<Socket> inProgress = new ArrayList<>();
    for (int i = 0; i < SLOTS; i++) {
      Socket client = send(METRICS);
      inProgress.add(accept(METRICS));
      client.close();
    }
    String waiting = METRICS.replace("metrics", "waiting");
    send(waiting);

    // Each of these takes a round through the proxy, in which the waiting request could pass.
    for (int i = 0; i < 2 * SLOTS; i++) {
      Socket probe = send("GET /alive?a HTTP/1.0\r\nCookie: a\r\n\r\n" + METRICS);
      write(accept(PROBE), "y");
      assertEquals('y', probe.getInputStream().read());
    }

    write(inProgress.get(0), "response");
    accept(waiting);
  }

  @Test
  void clients_that_do_not_read_keep_no_slot_and_the_17th_displaces_another() throws Exception {
    CompletableFuture<Void> displaced = new CompletableFuture<>();
    for (int i = 0; i <= SLOTS; i++) {
      send(METRICS);
      Socket forwarded = accept(METRICS);
      new Thread(() -> respondUntilClosed(forwarded, displaced)).start();
    }

    // After 20 s, the proxy would close any connection that is blocked.
    displaced.get(19, TimeUnit.SECONDS);
  }

  @Test
  void headers_that_the_server_could_take_for_incomplete_do_not_reach_it() {
    HttpRequestBuffer request = new HttpRequestBuffer(Set.of());
    assertFalse(request.add(bytesOf("PUT /a HTTP/1.1\r\nA: \u00f0\r\n\r")));
    assertTrue(request.add(bytesOf("\nbody \u00f0")));
    assertEquals(bytesOf("PUT /a HTTP/1.1\r\nA: ?\r\n\r\nbody \u00f0"), request.takeUnsent());

    for (String invalid : List.of("GET /a \r\n\r\n", "\r\n\r\n", "PRI * HTTP/2.0\r\n\r\n")) {
      assertThrows(
          IllegalArgumentException.class,
          () -> new HttpRequestBuffer(Set.of()).add(bytesOf(invalid)));
    }
  }

  @Test
  void a_request_line_that_is_not_ascii_is_rejected_instead_of_changed() {
    for (String target : List.of("/topics/a\u00c3\u00bc", "/topics?name=a\u00c3\u00bc")) {
      ByteBuffer request = bytesOf("DELETE " + target + " HTTP/1.1\r\n\r\n");
      assertThrows(
          IllegalArgumentException.class, () -> new HttpRequestBuffer(Set.of()).add(request));
    }
  }

  @Test
  void a_client_that_shuts_down_its_sending_side_gets_the_response() throws IOException {
    Socket client = send(METRICS);
    client.shutdownOutput();
    Socket forwarded = accept(METRICS);
    // Another round through the proxy lets it see the end of the first client's input.
    send(PROBE);
    accept(PROBE);

    write(forwarded, "response");
    forwarded.close();

    assertEquals("response", new String(client.getInputStream().readAllBytes(), ISO_8859_1));
  }

  @Test
  void bare_line_feeds_end_the_headers_and_reach_the_server_with_carriage_returns() {
    HttpRequestBuffer request = new HttpRequestBuffer(Set.of());
    assertFalse(request.add(bytesOf("PUT /a HTTP/1.1\nA: b\n")));
    assertTrue(request.add(bytesOf("\nbody\n")));
    assertEquals(bytesOf("PUT /a HTTP/1.1\r\nA: b\r\n\r\nbody\n"), request.takeUnsent());
  }

  private static void respondUntilClosed(Socket socket, CompletableFuture<Void> closed) {
    byte[] part = new byte[64 << 10];
    try {
      while (true) {
        socket.getOutputStream().write(part);
      }
    } catch (IOException e) {
      closed.complete(null);
    }
  }

  private Socket send(String request) throws IOException {
    Socket socket = new Socket("127.0.0.1", proxyPort);
    resources.add(socket);
    socket.setSoTimeout(TIMEOUT_MS);
    write(socket, request);
    return socket;
  }

  private Socket accept(String expected) throws IOException {
    Socket socket = server.accept();
    resources.add(socket);
    socket.setSoTimeout(TIMEOUT_MS);
    assertEquals(
        expected, new String(socket.getInputStream().readNBytes(expected.length()), ISO_8859_1));
    return socket;
  }

  private static int readOrReset(Socket socket) throws IOException {
    try {
      return socket.getInputStream().read();
    } catch (SocketException reset) {
      return -1;
    }
  }

  private static void write(Socket socket, String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(ISO_8859_1));
  }

  private static ByteBuffer bytesOf(String text) {
    return ByteBuffer.wrap(text.getBytes(ISO_8859_1));
  }
}
