package io.tidemark.internal.channel.socket;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.channel.socket.FrameFormat.Frame;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.record.FileRegion;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code -Dtidemark.framing.seed} runs one again. */
class FramingTest {
  private static final long FIRST_SEED = Long.getLong("tidemark.framing.seed", 1);
  private static final int RUNS = Integer.getInteger("tidemark.framing.rounds", 30);
  private static final int MAX_FRAME = 1 << 20;

  /** Takes as much as it likes at a time; often nothing. */
  private static final class PartialWriteChannel implements WritableByteChannel {
    private final Random random;
    private final ByteArrayOutputStream taken = new ByteArrayOutputStream();

    PartialWriteChannel(Random random) {
      this.random = random;
    }

    @Override
    public int write(ByteBuffer from) {
      int bytes = random.nextInt(4) == 0 ? 0 : random.nextInt(from.remaining() + 1);
      for (int i = 0; i < bytes; i++) {
        taken.write(from.get());
      }
      return bytes;
    }

    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public void close() {}
  }

  /** Gives as much as it likes at a time, until the end. */
  private static final class PartialReadChannel implements ReadableByteChannel {
    private final Random random;
    private final ByteBuffer left;

    PartialReadChannel(Random random, byte[] bytes) {
      this.random = random;
      this.left = ByteBuffer.wrap(bytes);
    }

    @Override
    public int read(ByteBuffer into) {
      if (!left.hasRemaining()) {
        return -1;
      }
      int bytes = Math.min(into.remaining(), random.nextInt(left.remaining() + 1));
      into.put(left.slice(left.position(), bytes));
      left.position(left.position() + bytes);
      return bytes;
    }

    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public void close() {}
  }

  @Test
  void frames_arrive_whole_and_in_order_however_the_socket_splits_them() throws IOException {
    for (long seed = FIRST_SEED; seed < FIRST_SEED + RUNS; seed++) {
      Random random = new Random(seed);
      List<ByteBuffer> sent = new ArrayList<>();
      PartialWriteChannel socket = new PartialWriteChannel(random);
      SocketWriteQueue queue = new SocketWriteQueue(socket, null);
      boolean hasTurn = false;
      for (int i = 0; i < 40; i++) {
        byte[] body = new byte[1 + random.nextInt(random.nextInt(10) == 0 ? 600_000 : 200)];
        random.nextBytes(body);
        sent.add(ByteBuffer.wrap(body));
        // Half of them have nothing behind the head, as answers have.
        int cut = random.nextBoolean() ? body.length : random.nextInt(body.length + 1);
        ByteBuffer head = ByteBuffer.allocate(4 + cut).putInt(body.length).put(body, 0, cut).flip();
        assertTrue(queue.add(new Frame(head, ByteBuffer.wrap(body, cut, body.length - cut))));
        hasTurn = hasTurn ? !queue.resume() : !queue.flush();
      }
      while (hasTurn) {
        hasTurn = !queue.resume();
      }
      List<ByteBuffer> got = new ArrayList<>();
      FrameReader inbox =
          new FrameReader(
              new PartialReadChannel(random, socket.taken.toByteArray())::read, MAX_FRAME);
      assertThrows(
          EOFException.class,
          () -> {
            while (true) {
              inbox.read(got::add);
            }
          });
      assertEquals(sent, got, "-Dtidemark.framing.seed=" + seed);
    }
  }

  @Test
  void a_frame_length_out_of_range_is_rejected_with_the_length_in_the_error() {
    for (int length : new int[] {0, -1, Integer.MIN_VALUE, MAX_FRAME + 1, Integer.MAX_VALUE}) {
      byte[] bytes = ByteBuffer.allocate(8).putInt(length).array();
      FrameReader inbox =
          new FrameReader(new PartialReadChannel(new Random(1), bytes)::read, MAX_FRAME);

      IllegalArgumentException rejection =
          assertThrows(
              IllegalArgumentException.class,
              () -> {
                while (true) {
                  inbox.read(frame -> {});
                }
              });

      assertTrue(rejection.getMessage().contains(String.valueOf(length)), rejection.getMessage());
    }
  }

  @Test
  @Tag("long")
  void a_peer_that_does_not_read_cannot_exhaust_memory() throws IOException {
    PartialWriteChannel none = new PartialWriteChannel(new Random(1));
    SocketWriteQueue queue = new SocketWriteQueue(none, null);
    ByteBuffer mebibyte = ByteBuffer.allocate(1 << 20);
    int taken = 0;
    while (queue.add(new Frame(ByteBuffer.allocate(0), mebibyte.duplicate()))) {
      taken++;
    }

    assertEquals(SendLimits.MAX_BYTES >> 20, taken);

    boolean hasTurn = !queue.flush();
    while (hasTurn) {
      hasTurn = !queue.resume();
    }
    assertTrue(queue.add(new Frame(ByteBuffer.allocate(0), mebibyte.duplicate())));
  }

  @Test
  void a_handshake_survives_a_round_trip_and_a_truncated_or_foreign_handshake_is_rejected() {
    FrameFormat.Hello hello =
        new FrameFormat.Hello(
            "data",
            "akka://a@host:1",
            "akka://b@host:2",
            "nonce",
            new ProtocolVersions(3, 200),
            new NodeIdentity(
                /* cluster= */ new UUID(1, 2),
                /* generation= */ 3,
                /* restoredFrom= */ null,
                /* id= */ 4,
                /* directory= */ new UUID(5, 6),
                "host:1",
                /* voters= */ List.of(7, 8),
                /* endOffset= */ 9,
                new NodeIdentity.Registered(
                    /* epoch= */ 10, /* process= */ 11, /* address= */ 12, /* until= */ 13)));
    ByteBuffer body = FrameFormat.encodeHello(hello).head().position(5).slice();

    assertEquals(hello, FrameFormat.decodeHello(body.duplicate()));
    assertThrows(RuntimeException.class, () -> FrameFormat.decodeHello(body.duplicate().limit(20)));
    assertThrows(
        RuntimeException.class,
        () -> FrameFormat.decodeHello(ByteBuffer.wrap("GET / H".getBytes())));
  }

  @Test
  void a_declared_length_takes_no_memory_before_its_bytes_arrive() throws IOException {
    FrameReader inbox =
        new FrameReader(into -> into.putInt(MAX_FRAME).put(new byte[3]).position(), MAX_FRAME);

    inbox.read(frame -> {});

    assertEquals(14, inbox.bufferedBytes());
  }

  @Test
  void file_regions_count_towards_the_limit_of_unsent_data() {
    SocketWriteQueue queue = new SocketWriteQueue(null, null);
    FrameFormat.Frame half =
        new FrameFormat.Frame(
            FrameFormat.EMPTY_BUFFER,
            FrameFormat.EMPTY_BUFFER,
            List.of(new FileRegion(null, 0, SendLimits.MAX_BYTES / 2)));

    assertEquals(
        List.of(true, true, false), List.of(queue.add(half), queue.add(half), queue.add(half)));
    assertEquals(SendLimits.MAX_BYTES, queue.bufferedBytes());
  }
}
