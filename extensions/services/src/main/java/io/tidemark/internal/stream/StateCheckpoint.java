package io.tidemark.internal.stream;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;

/**
 * A saved copy of the in-memory indexes that a replica has built from its log to keep track of the
 * partition's entities or state machines. After a restart, the replica only has to read the records
 * that follow the checkpoint. It is only a cache: if it is damaged or does not match the log, the
 * replica reads the whole log.
 *
 * @param origin identifies the log and the offset up to which the checkpoint covers it
 * @param fields the encoded small data, such as leader epochs. It has a lower size limit than
 *     {@code bulk}, because decoding can make it twenty times as large
 * @param bulk the encoded data that grows with the number of entities or state machines, such as
 *     lists of IDs
 * @param sample the states of some state machines, with which the next release of the application
 *     compares its own. It is the only part that is read by code with another schema. A journal
 *     stores its optional indexes here
 * @param indexes the hash tables that map each key to its latest record
 */
public record StateCheckpoint(
    Origin origin,
    ByteBuffer fields,
    ByteBuffer bulk,
    ByteBuffer sample,
    List<StreamIndex> indexes) {
  private static final int VERSION = 3;

  /** The version of the first release, which every later release must read. */
  private static final int OLDEST_VERSION = 3;

  private static final int MAX_INDEXES = 16;
  private static final int CHUNK_BYTES = 64 << 10;

  /**
   * Identifies the records from which a checkpoint was built, and the code that read them.
   *
   * @param log names the cluster, the partition and the partition's last unclean election
   * @param schema differs between releases of an application that may read records differently
   * @param offset the checkpoint covers all records below this offset
   * @param leaderEpoch the epoch of the last of those records
   */
  public record Origin(String log, String schema, long offset, int leaderEpoch) {}

  /**
   * Writes the checkpoint and its checksum in the format that docs/internals/formats.md describes.
   */
  public void write(OutputStream output) throws IOException {
    CheckedOutputStream checked = new CheckedOutputStream(output, new CRC32C());
    DataOutputStream out = new DataOutputStream(checked);
    out.writeInt(VERSION);
    out.writeUTF(origin.log());
    out.writeUTF(origin.schema());
    out.writeLong(origin.offset());
    out.writeInt(origin.leaderEpoch());
    for (ByteBuffer section : List.of(fields, bulk, sample)) {
      out.writeInt(section.remaining());
      Channels.newChannel(out).write(section.duplicate());
    }
    out.writeInt(indexes.size());
    for (StreamIndex index : indexes) {
      index.write(out);
    }
    out.writeInt((int) checked.getChecksum().getValue());
    out.flush();
  }

  /**
   * Reads a checkpoint that {@link #write} has written, and verifies its checksum.
   *
   * @param inputBytes the length of the input
   * @throws IOException if the read fails, or the checkpoint is damaged, is too large for the heap
   *     or has an unsupported format version
   */
  public static StateCheckpoint read(InputStream input, long inputBytes) throws IOException {
    return read(input, inputBytes, Runtime.getRuntime().maxMemory());
  }

  /** Reads a checkpoint, and rejects it if it is too large for a heap of the given size. */
  static StateCheckpoint read(InputStream input, long inputBytes, long heapBytes)
      throws IOException {
    CheckedInputStream checked = new CheckedInputStream(input, new CRC32C());
    DataInputStream in = new DataInputStream(checked);
    Origin origin = readOrigin(in);
    // Limit the sizes before allocating. The checksum is verified only at the end, so a damaged
    // file could otherwise exhaust the heap.
    if (inputBytes > heapBytes / 4) {
      throw new IOException("its %s bytes exceed a quarter of the heap".formatted(inputBytes));
    }
    int fieldBytes = readCount(in, inputBytes);
    if (fieldBytes > heapBytes / 64) {
      throw new IOException(
          "its %s bytes outside the indexes exceed 1/64 of the heap".formatted(fieldBytes));
    }
    ByteBuffer fields = readSection(in, fieldBytes);
    ByteBuffer bulk = readSection(in, readCount(in, inputBytes - fieldBytes));
    long bytesLeft = inputBytes - fieldBytes - bulk.remaining();
    ByteBuffer sample = readSection(in, readCount(in, bytesLeft));
    long entriesLeft = (bytesLeft - sample.remaining()) / StreamIndex.ENTRY_BYTES;
    List<StreamIndex> indexes = new ArrayList<>();
    for (int remaining = readCount(in, MAX_INDEXES); remaining > 0; remaining--) {
      int entries = readCount(in, entriesLeft);
      entriesLeft -= entries;
      indexes.add(StreamIndex.read(in, entries));
    }
    int computedChecksum = (int) checked.getChecksum().getValue();
    if (in.readInt() != computedChecksum) {
      throw new IOException("its checksum does not match");
    }
    return new StateCheckpoint(origin, fields, bulk, sample, indexes);
  }

  /**
   * Reads which log and offset a checkpoint was built from. It reads only the checkpoint's
   * beginning, and therefore does not verify the checksum.
   */
  public static Origin readOrigin(DataInputStream in) throws IOException {
    int version = in.readInt();
    if (version < OLDEST_VERSION || version > VERSION) {
      throw new IOException(
          "it has version %s, but this release reads versions %s to %s"
              .formatted(version, OLDEST_VERSION, VERSION));
    }
    return new Origin(in.readUTF(), in.readUTF(), in.readLong(), in.readInt());
  }

  /** Reads a length or a number of elements, and throws unless it is between 0 and {@code max}. */
  private static int readCount(DataInputStream in, long max) throws IOException {
    int count = in.readInt();
    if (count < 0 || count > max) {
      throw new IOException("it has the length %s where 0 to %s is expected".formatted(count, max));
    }
    return count;
  }

  /**
   * Reads the given number of bytes. It does so in chunks, because the JDK allocates direct memory
   * of the size of each read.
   */
  private static ByteBuffer readSection(DataInputStream in, int length) throws IOException {
    byte[] bytes = new byte[length];
    for (long position = 0; position < length; position += CHUNK_BYTES) {
      in.readFully(bytes, (int) position, (int) Math.min(CHUNK_BYTES, length - position));
    }
    return ByteBuffer.wrap(bytes);
  }
}
