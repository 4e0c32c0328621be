package io.tidemark.journal.files;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;

/** A small file system of its own, where one may be mounted, to be filled to its last byte. */
public final class TinyDisk implements AutoCloseable {
  private final Path root;
  private final boolean mounted;

  public TinyDisk(Path parent, int mebibytes) throws IOException, InterruptedException {
    root = Files.createDirectory(parent.resolve("disk"));
    String size = "size=" + mebibytes + "m";
    mounted = run("mount", "-t", "tmpfs", "-o", size, "tidemark-test", root.toString());
  }

  private static boolean run(String... command) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    return process.waitFor(30, TimeUnit.SECONDS) && process.exitValue() == 0;
  }

  public Path root() {
    return root;
  }

  public boolean isMounted() {
    return mounted;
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
  public void close() throws IOException {
    try {
      if (mounted) {
        run("umount", "-l", root.toString());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
