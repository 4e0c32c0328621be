package io.tidemark.internal.channel.socket;

import static io.tidemark.interleavings.Races.race;
import static io.tidemark.interleavings.Races.require;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.List;

/** The scenarios for {@link SocketWriteQueue} that {@code InterleavingsTest} explores. */
public final class SocketWriteQueueRaces {
  private final CountingSocket socket = new CountingSocket();
  private final SocketWriteQueue queue = new SocketWriteQueue(socket, null);

  public static List<Runnable> scenarios() {
    return List.of(
        () -> new SocketWriteQueueRaces().the_frames_of_concurrent_senders_are_all_written_once());
  }

  private void the_frames_of_concurrent_senders_are_all_written_once() {
    race(this::sendOneByte, this::sendOneByte);

    require(socket.written == 2 && queue.bufferedBytes() == 0, "both frames are written");
  }

  private void sendOneByte() {
    queue.add(new FrameFormat.Frame(ByteBuffer.allocate(1), ByteBuffer.allocate(0)));
    try {
      queue.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Is not thread-safe, so that concurrent writes lose a count. */
  private static final class CountingSocket implements WritableByteChannel {
    int written;

    @Override
    public int write(ByteBuffer bytes) {
      int count = bytes.remaining();
      bytes.position(bytes.limit());
      written += count;
      return count;
    }

    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public void close() {}
  }
}
