package io.tidemark.internal.storage.directory;

import io.tidemark.common.StorageException;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Holds the file lock that keeps other processes and actor systems from using the same storage
 * directory, which would corrupt its logs. The lock file also records the kernel's boot ID and
 * which journals have acknowledged writes before flushing them ({@link LastRunState}), so that
 * after a crash the next process can tell whether such writes may have been lost.
 */
public final class DirectoryLock implements AutoCloseable {
  public static final String FILE = "lock";

  private static final Logger LOG = EscapingLogger.of(DirectoryLock.class);
  private static final int MAX_BYTES = 4096;

  /**
   * Begins the name of a system property for each directory that this JVM has locked. POSIX
   * releases a process's lock when the process closes any descriptor of the file, so a second
   * attempt must fail before it opens the lock file. A static field would not do, because an
   * application that is deployed again in the same JVM has another class loader.
   */
  private static final String CLAIM_PREFIX = "tidemark-locked-directory:";

  private final Path directory;
  private final FileChannel channel;

  /**
   * The lock file's file key, which reveals that the file has been replaced; null if the file
   * system has no such keys.
   */
  private final @Nullable Object fileKey;

  private boolean isClosed;

  private DirectoryLock(Path directory, FileChannel channel) throws IOException {
    this.directory = directory;
    this.channel = channel;
    this.fileKey = readFileKey(directory.resolve(FILE));
  }

  /**
   * Locks a storage directory for exclusive use, without waiting.
   *
   * @param directory must exist
   * @throws StorageException when another process or ActorSystem holds it
   */
  static DirectoryLock acquire(Path directory) throws IOException {
    Path realPath = directory.toRealPath();
    if (!claim(realPath)) {
      throw inUseException(directory);
    }
    FileChannel channel = null;
    try {
      channel = DurableFiles.openOrCreate(directory.resolve(FILE));
      if (!tryLock(channel, /* shared= */ false)) {
        throw inUseException(directory);
      }
      return new DirectoryLock(realPath, channel);
    } catch (IOException | RuntimeException e) {
      if (channel != null) {
        channel.close();
      }
      releaseClaim(realPath);
      throw e;
    }
  }

  /**
   * Finds out whether a node uses the directory by locking it for a moment. A node that starts in
   * that moment fails, so use this only where the kernel does not list its locks.
   */
  public static boolean isHeld(Path directory) throws IOException {
    Path realPath = directory.toRealPath();
    if (!claim(realPath)) {
      return true;
    }
    try (FileChannel channel = FileChannel.open(realPath.resolve(FILE))) {
      return !tryLock(channel, /* shared= */ true);
    } finally {
      releaseClaim(realPath);
    }
  }

  /** Claims the directory within this JVM, and returns whether it was unclaimed. */
  private static boolean claim(Path realPath) {
    return System.getProperties().putIfAbsent(claimOf(realPath), realPath.toString()) == null;
  }

  private static void releaseClaim(Path realPath) {
    System.getProperties().remove(claimOf(realPath));
  }

  /**
   * Returns the name of a directory's claim. It has no dots, because Akka's configuration reads
   * each property as a path, and it has the process ID, because a child process may inherit
   * properties.
   */
  private static String claimOf(Path realPath) {
    byte[] path = realPath.toString().getBytes(StandardCharsets.UTF_8);
    return CLAIM_PREFIX + ProcessHandle.current().pid() + ":" + UUID.nameUUIDFromBytes(path);
  }

  private static boolean tryLock(FileChannel channel, boolean shared) throws IOException {
    try {
      // Lock a byte beyond the content, because Windows lets no other process read locked bytes.
      FileLock lock = channel.tryLock(MAX_BYTES, 1, shared);
      return lock != null;
    } catch (OverlappingFileLockException lockedUnderAnotherPath) {
      return false;
    }
  }

  private static StorageException inUseException(Path path) {
    return new StorageException(
        "Storage directory "
            + path
            + " is in use by another process or ActorSystem. Stop that process, or give this"
            + " node its own directory (tidemark.storage.directory).");
  }

  /**
   * Returns the file system's identifier for a file, such as its inode, or null if there is none.
   */
  private static @Nullable Object readFileKey(Path file) throws IOException {
    return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
  }

  /** Returns the path of the locked directory, with symbolic links resolved. */
  Path directory() {
    return directory;
  }

  /** Reads the text in the lock file, which is empty if no process has stored any. */
  String read() throws IOException {
    ByteBuffer content = ByteBuffer.allocate(MAX_BYTES);
    DurableFiles.readFully(channel, content, 0);
    return new String(content.array(), 0, content.position(), StandardCharsets.UTF_8);
  }

  /**
   * Stores the text and flushes it. It overwrites the file, because a new file would not be locked.
   */
  void write(ByteBuffer text) throws IOException {
    int length = text.remaining();
    DurableFiles.writeFully(channel, text, 0);
    channel.truncate(length);
    channel.force(true);
  }

  /**
   * Returns whether the directory was removed or replaced. Data that is written after that is lost.
   */
  boolean isRemovedOrReplaced() {
    try {
      return !Objects.equals(fileKey, readFileKey(directory.resolve(FILE)));
    } catch (NoSuchFileException e) {
      return true;
    } catch (IOException e) {
      LOG.debug("Cannot read the status of storage directory {}", directory, e);
      return false;
    }
  }

  @Override
  public synchronized void close() throws IOException {
    if (isClosed) {
      // The claim may belong to the directory's next owner.
      return;
    }
    isClosed = true;
    try {
      channel.close();
    } finally {
      releaseClaim(directory);
    }
  }
}
