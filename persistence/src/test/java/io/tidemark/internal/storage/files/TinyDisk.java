package io.tidemark.internal.storage.files;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.jvm.Mounts;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A small file system that a test can fill to its last byte. Creating one skips the test where no
 * file system can be mounted. Tag such tests "long", because CI runs those with the privileges.
 */
public final class TinyDisk implements AutoCloseable {
  private final Path root;

  public TinyDisk(Path parent, int mebibytes) throws IOException {
    root = Files.createDirectory(parent.resolve("disk"));
    assumeTrue(Mounts.mount(root, (long) mebibytes << 20), Mounts.WHY_SKIPPED);
  }

  public Path root() {
    return root;
  }

  private Path ballast() {
    return root.resolve("ballast");
  }

  /** Takes only the space that is free now, and not a reserve that is released meanwhile. */
  public void fill() throws IOException {
    try (FileChannel channel =
        FileChannel.open(
            ballast(),
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE,
            StandardOpenOption.APPEND)) {
      ByteBuffer block = ByteBuffer.allocate(4096);
      for (long left = Files.getFileStore(root).getUsableSpace(); left > 0; left -= 4096) {
        channel.write(block.clear());
      }
    } catch (IOException full) {
      assertTrue(full.getMessage().contains("No space left"), full.toString());
    }
  }

  /** What has filled it is gone. */
  public void empty() throws IOException {
    Files.delete(ballast());
  }

  @Override
  public void close() {
    Mounts.unmount(root);
  }
}
