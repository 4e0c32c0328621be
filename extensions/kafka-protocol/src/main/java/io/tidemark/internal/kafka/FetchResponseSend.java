package io.tidemark.internal.kafka;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import org.apache.kafka.common.network.Send;
import org.apache.kafka.common.network.TransferableChannel;

/**
 * Writes a Kafka Fetch response to the client's socket in slices of at most 256 KiB.
 *
 * <p>The JDK copies a whole heap buffer into direct memory before each write, even if the socket
 * then accepts only a small part. Without slicing, a large response to a slow consumer would be
 * copied over and over.
 */
final class FetchResponseSend implements Send {
  /** The maximum number of bytes that a single write passes to the socket. */
  private static final int MAX_SLICE_BYTES = 256 << 10;

  private final Send encoded;

  FetchResponseSend(Send encoded) {
    this.encoded = encoded;
  }

  @Override
  public boolean completed() {
    return encoded.completed();
  }

  @Override
  public long size() {
    return encoded.size();
  }

  @Override
  public long writeTo(TransferableChannel channel) throws IOException {
    return encoded.writeTo(size() > MAX_SLICE_BYTES ? new SlicingChannel(channel) : channel);
  }

  /** Writes each buffer slice by slice, and stops when the socket's send buffer is full. */
  private record SlicingChannel(TransferableChannel socket) implements TransferableChannel {
    @Override
    public int write(ByteBuffer bytes) throws IOException {
      int start = bytes.position();
      for (boolean isSocketFull = false; bytes.hasRemaining() && !isSocketFull; ) {
        ByteBuffer slice =
            bytes.slice(bytes.position(), Math.min(MAX_SLICE_BYTES, bytes.remaining()));
        socket.write(slice);
        bytes.position(bytes.position() + slice.position());
        isSocketFull = slice.hasRemaining();
      }
      return bytes.position() - start;
    }

    @Override
    public long write(ByteBuffer[] buffers, int from, int count) throws IOException {
      long written = 0;
      for (int i = from; i < from + count; i++) {
        written += write(buffers[i]);
        if (buffers[i].hasRemaining()) {
          break;
        }
      }
      return written;
    }

    @Override
    public long write(ByteBuffer[] buffers) throws IOException {
      return write(buffers, 0, buffers.length);
    }

    @Override
    public boolean hasPendingWrites() {
      return socket.hasPendingWrites();
    }

    @Override
    public long transferFrom(FileChannel file, long position, long count) throws IOException {
      return socket.transferFrom(file, position, count);
    }

    @Override
    public boolean isOpen() {
      return socket.isOpen();
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }
}
