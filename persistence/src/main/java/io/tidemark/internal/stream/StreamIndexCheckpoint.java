package io.tidemark.internal.stream;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.UUID;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

/**
 * A saved copy of a replica's {@link StreamIndex}, which locates the latest record of each key.
 * After a restart, the replica only has to read the records that were written after the checkpoint.
 * It is only a cache: if it is damaged or does not match the log, the index is rebuilt from the
 * whole log.
 *
 * @param rest the caller's other serialized state, including the log offset of the checkpoint. The
 *     caller checks it against the log
 */
@SuppressWarnings("ArrayRecordComponent") // Checkpoints are never compared.
public record StreamIndexCheckpoint(StreamIndex index, byte[] rest) {
  private static final int VERSION = 1;
  private static final int HEADER_BYTES = 32;
  private static final int CHUNK_LONGS = 8 << 10;

  /** Writes the format of docs/internals/storage-format.md. */
  public void write(OutputStream to) throws IOException {
    CheckedOutputStream out = new CheckedOutputStream(to, new CRC32C());
    long[] table = index.table();
    ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES).putInt(VERSION);
    header.putLong(index.salt().getMostSignificantBits());
    header.putLong(index.salt().getLeastSignificantBits());
    out.write(header.putInt(index.size()).putInt(table.length).putInt(rest.length).array());
    out.write(rest);
    ByteBuffer chunk = ByteBuffer.allocate(CHUNK_LONGS * Long.BYTES);
    for (int at = 0; at < table.length; at += CHUNK_LONGS) {
      int longs = Math.min(CHUNK_LONGS, table.length - at);
      chunk.asLongBuffer().put(table, at, longs);
      out.write(chunk.array(), 0, longs * Long.BYTES);
    }
    new DataOutputStream(to).writeInt((int) out.getChecksum().getValue());
  }

  /**
   * @param bytes the length of the input
   * @throws IOException also when it is damaged, or has another version
   */
  public static StreamIndexCheckpoint read(InputStream from, long bytes) throws IOException {
    return read(from, bytes, Runtime.getRuntime().maxMemory());
  }

  static StreamIndexCheckpoint read(InputStream from, long bytes, long heapBytes)
      throws IOException {
    CheckedInputStream checked = new CheckedInputStream(from, new CRC32C());
    DataInputStream in = new DataInputStream(checked);
    int version = in.readInt();
    if (version != VERSION) {
      throw new IOException("it has version %s instead of %s".formatted(version, VERSION));
    }
    UUID salt = new UUID(in.readLong(), in.readLong());
    int size = in.readInt();
    int words = in.readInt();
    int restBytes = in.readInt();
    if (words < 0
        || restBytes < 0
        || bytes != HEADER_BYTES + (long) words * Long.BYTES + restBytes + Integer.BYTES) {
      throw new IOException("its header does not fit its size of %s bytes".formatted(bytes));
    }
    // The checksum comes last, so it cannot prevent these allocations.
    if (bytes > heapBytes / 3) {
      throw new IOException("its %s bytes exceed a third of the heap".formatted(bytes));
    }
    // Unlike the table, this part is decoded into objects that can be twenty times as large.
    if (restBytes > heapBytes / 64) {
      throw new IOException(
          "its %s bytes outside the index exceed 1/64 of the heap".formatted(restBytes));
    }
    byte[] rest = in.readNBytes(restBytes);
    long[] table = new long[words];
    ByteBuffer chunk = ByteBuffer.allocate(CHUNK_LONGS * Long.BYTES);
    for (int at = 0; at < words; at += CHUNK_LONGS) {
      int longs = Math.min(CHUNK_LONGS, words - at);
      in.readFully(chunk.array(), 0, longs * Long.BYTES);
      chunk.asLongBuffer().get(table, at, longs);
    }
    int computed = (int) checked.getChecksum().getValue();
    if (in.readInt() != computed) {
      throw new IOException("its checksum does not match");
    }
    StreamIndex index = new StreamIndex(salt, table, size);
    if (!index.isWellFormed()) {
      throw new IOException("its hash table does not match its header");
    }
    return new StreamIndexCheckpoint(index, rest);
  }
}
