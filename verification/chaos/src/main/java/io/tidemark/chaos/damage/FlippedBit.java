package io.tidemark.chaos.damage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Simulates silent disk corruption for {@code chaos damage} by flipping a random bit in a replica's
 * files. It remembers the location, so that the benchmark can tell when the node has repaired the
 * log.
 *
 * @param file a segment or a snapshot of the replica's log
 */
record FlippedBit(Path file, long position) {
  private static final int CHUNK_BYTES = 64 * 1024;

  /**
   * Flips a random bit in a random segment or snapshot file of a topic, and returns the bit's
   * location.
   *
   * @param dataDirectory the storage directory of the node whose replica is corrupted
   */
  static FlippedBit flipRandomBit(Path dataDirectory, String topicId, Random random)
      throws IOException {
    List<Path> files = new ArrayList<>();
    for (String kind : List.of("journal", "snapshots")) {
      for (Path log : list(dataDirectory.resolve(kind))) {
        if (log.getFileName().toString().startsWith(topicId)) {
          files.addAll(list(log));
        }
      }
    }
    files.removeIf(it -> !it.toString().endsWith(".seg") && !it.toString().endsWith(".snap"));
    Path file = files.get(random.nextInt(files.size()));
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      long position = (long) (random.nextDouble() * findEndOfData(channel));
      ByteBuffer singleByte = ByteBuffer.allocate(1);
      channel.read(singleByte, position);
      singleByte.put(0, (byte) (singleByte.get(0) ^ 1 << random.nextInt(Byte.SIZE))).rewind();
      channel.write(singleByte, position);
      return new FlippedBit(file, position);
    } catch (NoSuchFileException deletedMeanwhile) {
      return flipRandomBit(dataDirectory, topicId, random);
    }
  }

  private static List<Path> list(Path folder) throws IOException {
    if (!Files.exists(folder)) {
      return List.of();
    }
    try (Stream<Path> content = Files.list(folder)) {
      return content.sorted().toList();
    }
  }

  /** Returns the end of the file's data, ignoring the zeros that follow a segment's last entry. */
  private static long findEndOfData(FileChannel channel) throws IOException {
    ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
    for (long chunkStart = (channel.size() - 1) / CHUNK_BYTES * CHUNK_BYTES;
        chunkStart >= 0;
        chunkStart -= CHUNK_BYTES) {
      channel.read(chunk.clear(), chunkStart);
      for (int index = chunk.position() - 1; index >= 0; index--) {
        if (chunk.get(index) != 0) {
          return chunkStart + index + 1;
        }
      }
    }
    throw new IOException("a file without content cannot be damaged");
  }

  /**
   * Returns whether the node has replaced the corrupted log, and has deleted the quarantined copy.
   */
  boolean isRepaired(Path dataDirectory) throws IOException {
    return !Files.exists(file) && list(dataDirectory.resolve("aside")).isEmpty();
  }
}
