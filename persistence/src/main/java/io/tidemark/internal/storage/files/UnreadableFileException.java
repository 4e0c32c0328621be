package io.tidemark.internal.storage.files;

import io.tidemark.internal.log.LogDamage;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Thrown when the disk fails to read a file, for example at a bad sector. Unlike other I/O errors,
 * it counts as {@link LogDamage}, so a replica's log is repaired as it would be after a checksum
 * mismatch.
 */
public final class UnreadableFileException extends IOException implements LogDamage {
  private static final long serialVersionUID = 1L;

  private final transient Path file;
  private final long position;

  private UnreadableFileException(Path file, long position, IOException cause) {
    super("Cannot read %s at position %s: %s".formatted(file, position, cause));
    this.file = file;
    this.position = position;
    addSuppressed(cause);
  }

  /**
   * Runs a read, and turns its failure into this exception. A closed channel or a lack of file
   * descriptors says nothing about the disk, and is rethrown unchanged. So is a missing file,
   * because only the caller knows whether the file must exist.
   */
  public static <T> T wrapReadErrors(Path file, long position, FileHandlePool.FileOperation<T> read)
      throws IOException {
    try {
      return read.run();
    } catch (NoSuchFileException | ClosedChannelException e) {
      throw e;
    } catch (IOException e) {
      // Running out of file descriptors is not damage, but Java has no exception class for it.
      boolean lacksHandles = String.valueOf(e.getMessage()).contains("Too many open files");
      throw lacksHandles ? e : new UnreadableFileException(file, position, e);
    }
  }

  public Path file() {
    return file;
  }

  /** Returns the byte position at which the failed read began. */
  public long position() {
    return position;
  }
}
