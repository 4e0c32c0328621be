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
  private static final int CHUNK = 64 * 1024;

  /**
   * Flips a random bit in a random segment or snapshot file of a topic, and returns the bit's location.
   *
   * @param data the storage directory of the node whose replica is corrupted
   */
  static FlippedBit in(Path data, String topicId, Random random) throws IOException {
    List<Path> files = new ArrayList<>();
    for (String kind : List.of("journal", "snapshots")) {
      for (Path log : list(data.resolve(kind))) {
        if (log.getFileName().toString().startsWith(topicId)) {
          files.addAll(list(log));
        }
      }
    }
    files.removeIf(it -> !it.toString().endsWith(".seg") && !it.toString().endsWith(".snap"));
    Path file = files.get(random.nextInt(files.size()));
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      long position = (long) (random.nextDouble() * endOf(channel));
      ByteBuffer one = ByteBuffer.allocate(1);
      channel.read(one, position);
      one.put(0, (byte) (one.get(0) ^ 1 << random.nextInt(Byte.SIZE))).rewind();
      channel.write(one, position);
      return new FlippedBit(file, position);
    } catch (NoSuchFileException deletedMeanwhile) {
      return in(data, topicId, random);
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
  private static long endOf(FileChannel channel) throws IOException {
    ByteBuffer chunk = ByteBuffer.allocate(CHUNK);
    for (long from = (channel.size() - 1) / CHUNK * CHUNK; from >= 0; from -= CHUNK) {
      channel.read(chunk.clear(), from);
      for (int at = chunk.position() - 1; at >= 0; at--) {
        if (chunk.get(at) != 0) {
          return from + at + 1;
        }
      }
    }
    throw new IOException("a file without content cannot be damaged");
  }

  /** Returns whether the node has replaced the corrupted log, and has deleted the quarantined copy. */
  boolean isRepaired(Path data) throws IOException {
    return !Files.exists(file) && list(data.resolve("aside")).isEmpty();
  }
}
