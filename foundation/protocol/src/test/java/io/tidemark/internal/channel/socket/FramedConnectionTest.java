package io.tidemark.internal.channel.socket;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.dispatch.Trampoline;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class FramedConnectionTest {
  @Test
  void a_full_write_queue_closes_the_connection_instead_of_dropping_a_frame() throws IOException {
    try (var loop = new SelectorLoop(Thread::new, "test-loop", /* runsActors= */ false);
        var server = ServerSocketChannel.open().bind(new InetSocketAddress("127.0.0.1", 0));
        var _ = SocketChannel.open(server.getLocalAddress())) {
      FramedConnection.UnframedHandler ignore = bytes -> {};
      var connection = new FramedConnection(server.accept(), /* tls= */ null, fault -> {});
      connection.registerWith(loop);
      connection.startHandshake(ignore, /* target= */ null);
      connection.open(loop, ignore, /* maxFrameBytes= */ 1);
      ByteBuffer mebibyte = ByteBuffer.allocate(1 << 20);

      for (int i = 0; i < 2 * (SendLimits.MAX_BYTES >> 20); i++) {
        connection.send(new FrameFormat.Frame(FrameFormat.EMPTY_BUFFER, mebibyte.duplicate()));
      }

      assertThat(connection.closed()).isCompletedWithValue("the other side does not read its data");
    }
  }

  @Test
  @Tag("long")
  void a_handshake_without_tls_gets_another_period_after_a_whole_frame() throws IOException {
    try (var loop = new SelectorLoop(Thread::new, "test-loop", /* runsActors= */ false);
        var server = ServerSocketChannel.open().bind(new InetSocketAddress("127.0.0.1", 0));
        var peer = SocketChannel.open(server.getLocalAddress())) {
      peer.write(ByteBuffer.allocate(5).putInt(1).put(FrameFormat.HELLO).flip());
      var connection = new FramedConnection(server.accept(), /* tls= */ null, fault -> {});
      connection.registerWith(loop);

      loop.schedule(0, () -> connection.startHandshake((kind, body) -> {}, /* target= */ null));

      assertThat(connection.closed())
          .succeedsWithin(Duration.ofSeconds(30))
          .isEqualTo("no greeting within 6 s");
    }
  }

  @Test
  void frames_wait_for_the_end_of_the_trampoline_but_are_written_before_the_connection_closes()
      throws IOException {
    try (var loop = new SelectorLoop(Thread::new, "test-loop", /* runsActors= */ false);
        var server = ServerSocketChannel.open().bind(new InetSocketAddress("127.0.0.1", 0));
        var peer = SocketChannel.open(server.getLocalAddress())) {
      // An unframed connection sends no pings, which would also write the waiting frames.
      FramedConnection.UnframedHandler ignore = bytes -> {};
      var connection = new FramedConnection(server.accept(), /* tls= */ null, fault -> {});
      connection.registerWith(loop);
      connection.startHandshake(ignore, /* target= */ null);
      connection.open(loop, ignore, /* maxFrameBytes= */ 1);
      long idleBytes = connection.bufferedBytes();

      Trampoline.run(
          () -> {
            connection.send(FrameFormat.encodeRef("first"));
            connection.send(FrameFormat.encodeRef("last"));
            assertThat(connection.bufferedBytes()).isGreaterThan(idleBytes);
            connection.close("the test has ended");
          });

      assertThat(peer.socket().getInputStream().readAllBytes())
          .asString(UTF_8)
          .contains("first")
          .endsWith("last");
    }
  }
}
