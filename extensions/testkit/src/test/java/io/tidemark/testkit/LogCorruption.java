package io.tidemark.testkit;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.UUID;
import java.util.stream.Stream;

/** Damages the log of a topic's replica on a node that is stopped. */
final class LogCorruption {
  private LogCorruption() {}

  /** Of a node that runs. */
  static Path directoryOf(TidemarkTestKit tidemark, int node) {
    return Path.of(tidemark.node(node).settings().config().getString("tidemark.storage.directory"));
  }

  static void flipBit(Path directory, UUID topicId) throws IOException {
    Path segment;
    try (Stream<Path> files = Files.walk(directory.resolve("journal"))) {
      segment =
          files
              .filter(it -> it.toString().contains(topicId.toString()))
              .filter(it -> it.toString().endsWith(".seg"))
              .sorted()
              .findFirst()
              .orElseThrow();
    }
    try (FileChannel channel =
        FileChannel.open(segment, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      ByteBuffer one = ByteBuffer.allocate(1);
      channel.read(one, 700);
      one.put(0, (byte) (one.get(0) ^ 1)).rewind();
      channel.write(one, 700);
    }
  }

  /** The node then reads the log from its start, and not only when somebody asks for records. */
  static void flipBitAndDeleteSnapshots(Path directory, UUID topicId) throws IOException {
    flipBit(directory, topicId);
    try (Stream<Path> files = Files.walk(directory.resolve("snapshots"))) {
      for (Path file : (Iterable<Path>) files.filter(Files::isRegularFile)::iterator) {
        if (file.toString().contains(topicId.toString())) {
          Files.delete(file);
        }
      }
    }
  }
}
