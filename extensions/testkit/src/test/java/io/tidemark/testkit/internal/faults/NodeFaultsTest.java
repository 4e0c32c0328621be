package io.tidemark.testkit.internal.faults;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import akka.actor.ActorSystem;
import io.tidemark.jvm.JavaCommand;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class NodeFaultsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration DAY = Duration.ofDays(1);
  private static final String RESPONSE = "answer ";
  private static final BlockingQueue<String> RESPONSES = new LinkedBlockingQueue<>();

  @TempDir private static Path dir;
  private static NodeFaults faults;
  private static Process process;
  private static int lastMarker = 65_535;

  @BeforeAll
  static void start() throws IOException {
    faults = new NodeFaults(dir).withNetworkFaults();
    List<String> options = new ArrayList<>(faults.jvmOptions());
    options.addAll(List.of("-Dsun.net.inetaddr.ttl=0", "-Dakka.fail-mixed-versions=off"));
    process = JavaCommand.of(options, Subject.class).directory(dir.toFile()).start();
    process.onExit().thenRun(() -> RESPONSES.add("the process has ended"));
    new Thread(() -> process.inputReader().lines().forEach(NodeFaultsTest::received)).start();
  }

  private static void received(String line) {
    if (line.startsWith(RESPONSE)) {
      RESPONSES.add(line.substring(RESPONSE.length()));
    } else {
      System.out.println(line);
    }
  }

  @AfterEach
  void heal() {
    faults.heal();
    awaitFollowed();
  }

  @AfterAll
  static void stop() throws InterruptedException {
    process.destroyForcibly().waitFor();
  }

  @Test
  void a_slow_disk_delays_flushes_but_not_writes() throws Exception {
    Runnable end = faults.slowDisk(DAY);
    awaitFollowed();

    assertEquals("done", sendCommand("append"));
    assertBlocksUntil(end, "flush");
  }

  @Test
  void a_hanging_disk_blocks_writes_and_flushes() throws Exception {
    assertBlocksUntil(faults.hangDisk(), "append");
    assertBlocksUntil(faults.hangDisk(), "flush");
  }

  @Test
  void a_full_disk_reports_no_free_space_and_fails_appends_but_allows_overwrites()
      throws Exception {
    sendCommand("append");
    faults.fillDisk();
    awaitFollowed();

    assertEquals("0", sendCommand("space"));
    assertEquals("IOException", sendCommand("append"));
    assertEquals("done", sendCommand("overwrite"));
  }

  @Test
  void slow_dns_delays_a_host_name_lookup() throws Exception {
    assertBlocksUntil(faults.slowDns(DAY), "look-up");
  }

  @Test
  void a_blocked_dispatcher_runs_no_task() throws Exception {
    assertEquals("done", sendCommand("task"));
    assertBlocksUntil(faults.blockDispatcher(), "task");
  }

  @Test
  void a_clock_shift_affects_current_time_millis_its_method_reference_and_instant_now()
      throws Exception {
    faults.shiftClock(DAY);
    awaitFollowed();
    long earliest = System.currentTimeMillis() + DAY.toMillis();

    assertThat(Long.parseLong(sendCommand("clock"))).isGreaterThanOrEqualTo(earliest);
  }

  @Test
  void
      a_one_way_network_partition_blocks_only_that_direction_and_a_closed_port_still_refuses_connections()
          throws Exception {
    NodeFaults peer = new NodeFaults(dir.resolve("peer"));
    int port;
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = server.getLocalPort();
      assertEquals("done", sendCommand("connect " + port));
      try (Socket socket = server.accept()) {
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        Runnable end = peer.blockTrafficTo(List.of(port), faults, List.of());
        awaitFollowed();
        socket.getOutputStream().write(2);

        sendCommand("send");
        assertEquals(1, socket.getInputStream().read());
        assertBlocksUntil(end, "receive");

        end = faults.blockTrafficTo(List.of(), peer, List.of(port));
        awaitFollowed();
        sendCommand("send");
        socket.getOutputStream().write(2);

        assertEquals("done", sendCommand("receive"));
        assertEquals(0, socket.getInputStream().available());
        end.run();
        assertEquals(1, socket.getInputStream().read());
      }
    }
    assertEquals("ConnectException", sendCommand("connect " + port));
  }

  @Test
  void a_connection_to_a_bypassed_port_does_not_pass_through_the_relay() throws Exception {
    try (ServerSocket server = new ServerSocket(0, 2, InetAddress.getLoopbackAddress())) {
      String port = String.valueOf(server.getLocalPort());
      sendCommand("connect " + port);
      assertThat(sendCommand("peer-port")).isNotEqualTo(port);

      faults.bypassRelay(List.of((InetSocketAddress) server.getLocalSocketAddress()));
      awaitFollowed();
      sendCommand("connect " + port);

      assertEquals(port, sendCommand("peer-port"));
    }
  }

  private static void assertBlocksUntil(Runnable end, String command) throws Exception {
    awaitFollowed();
    send(command);
    assertNull(RESPONSES.poll(200, MILLISECONDS));
    end.run();
    assertEquals("done", RESPONSES.poll(TIMEOUT.toSeconds(), SECONDS));
  }

  /** All faults are in one file, so the process has the earlier ones when it has this marker. */
  private static void awaitFollowed() {
    int marker = ++lastMarker;
    faults.blockTrafficTo(List.of(), faults, List.of(marker));
    await()
        .atMost(TIMEOUT)
        .pollInterval(10, MILLISECONDS)
        .until(
            () -> sendCommand("has " + ConnectionRelay.outboundBlockFault(marker)).equals("true"));
  }

  private static void send(String command) throws IOException {
    process.getOutputStream().write((command + "\n").getBytes(UTF_8));
    process.getOutputStream().flush();
  }

  private static String sendCommand(String command) throws Exception {
    send(command);
    return RESPONSES.poll(TIMEOUT.toSeconds(), SECONDS);
  }

  /** The process with the agent. It executes one command a line. */
  static final class Subject {
    private static ActorSystem system;
    private static FileChannel file;
    private static SocketChannel socket;

    public static void main(String[] args) throws IOException {
      system = ActorSystem.create();
      file = FileChannel.open(Path.of("file"), CREATE, WRITE);
      BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
      for (String line; (line = in.readLine()) != null; ) {
        try {
          System.out.println(RESPONSE + execute(line.split(" ")));
        } catch (IOException e) {
          System.out.println(RESPONSE + e.getClass().getSimpleName());
        }
      }
      System.exit(0);
    }

    private static Object execute(String[] words) throws IOException {
      ByteBuffer one = ByteBuffer.wrap(new byte[] {1});
      switch (words[0]) {
        case "append" -> file.write(one, file.size());
        case "overwrite" -> file.write(one, 0);
        case "flush" -> file.force(false);
        case "look-up" -> InetAddress.getByName("localhost");
        case "task" -> CompletableFuture.runAsync(() -> {}, system.dispatcher()).join();
        case "send" -> socket.write(one);
        case "receive" -> socket.read(one);
        case "connect" ->
            socket =
                SocketChannel.open(
                    new InetSocketAddress(
                        InetAddress.getLoopbackAddress(), Integer.parseInt(words[1])));
        default -> {
          return query(words);
        }
      }
      return "done";
    }

    private static Object query(String[] words) throws IOException {
      LongSupplier reference = System::currentTimeMillis;
      return switch (words[0]) {
        case "has" -> FaultHooks.isActive(words[1]);
        case "peer-port" -> socket.socket().getPort();
        case "space" -> Files.getFileStore(Path.of(".")).getUsableSpace();
        case "clock" ->
            Math.min(
                Math.min(System.currentTimeMillis(), reference.getAsLong()),
                Instant.now().toEpochMilli());
        default -> throw new IllegalArgumentException(words[0]);
      };
    }
  }
}
