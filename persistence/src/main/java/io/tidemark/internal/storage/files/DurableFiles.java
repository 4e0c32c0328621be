package io.tidemark.internal.storage.files;

import io.tidemark.internal.memory.DirectMemory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/**
 * File system helpers for changes that must survive a power loss, such as creating a directory or
 * replacing a file atomically. These two operations also flush the parent directory (except on
 * Windows), because flushing a file does not make its name durable. On POSIX file systems, new
 * files and directories are accessible only to the user who runs the process.
 */
public final class DurableFiles {
  private DurableFiles() {}

  /**
   * Returns the attributes that give a new file POSIX permissions such as {@code rw-------}, or
   * none if its file system does not support them.
   */
  public static FileAttribute<?>[] permissions(Path path, String posixPermissions) {
    if (!path.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      return new FileAttribute<?>[0];
    }
    return new FileAttribute<?>[] {
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(posixPermissions))
    };
  }

  /**
   * Returns the parent of a path that is known to have one, such as a file in the storage
   * directory.
   */
  public static Path parentOf(Path path) {
    Path parent = path.getParent();
    if (parent == null) {
      throw new IllegalArgumentException(path + " has no parent directory");
    }
    return parent;
  }

  /**
   * Creates the directory and its missing parents with mode 0700, and flushes their entries. If the
   * call fails, it can only leave empty directories behind, because the caller writes nothing
   * before it returns.
   */
  public static void createDirectory(Path directory) throws IOException {
    if (exists(directory)) {
      if (isEmpty(directory)) {
        flushParentOf(directory);
      }
      return;
    }
    Path parent = directory.toAbsolutePath().getParent();
    if (parent == null) {
      // A root cannot be created. On Windows, this is a drive that does not exist.
      throw new NoSuchFileException(directory.toString());
    }
    createDirectory(parent);
    try {
      Files.createDirectory(directory, permissions(directory, "rwx------"));
    } catch (FileAlreadyExistsException e) {
      // Another thread created it, and may not have flushed it yet.
    }
    flushDirectory(parent);
  }

  /**
   * Creates the directory in an existing parent, if it does not exist. The caller flushes the
   * parent.
   */
  static void createDirectoryWithoutFlush(Path directory) throws IOException {
    if (!exists(directory)) {
      Files.createDirectory(directory, permissions(directory, "rwx------"));
    }
  }

  private static boolean isEmpty(Path directory) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      return !files.iterator().hasNext();
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
  }

  /** Flushes the entry of an existing directory in its parent. */
  public static void flushParentOf(Path directory) throws IOException {
    Path parent = directory.toAbsolutePath().getParent();
    if (parent == null) {
      return;
    }
    try {
      flushDirectory(parent);
    } catch (AccessDeniedException e) {
      // Without access to the parent, assume that somebody else created the directory beforehand.
    }
  }

  /**
   * Returns whether the file exists. Unlike {@link Files#exists}, this throws on a disk error
   * instead of reporting the file as missing.
   */
  public static boolean exists(Path file) throws IOException {
    try {
      Files.readAttributes(file, BasicFileAttributes.class);
      return true;
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  /**
   * Lists a directory in sorted order, without hidden files and others that file managers leave
   * behind ({@link StrayFiles}). The list is empty if the directory does not exist.
   */
  public static List<Path> list(Path directory) throws IOException {
    return listAll(directory).stream()
        .filter(it -> !StrayFiles.isStray(it.getFileName().toString()))
        .toList();
  }

  /**
   * Lists the subdirectories that are not hidden, in sorted order. Fails if the type of an entry
   * cannot be read.
   */
  public static List<Path> listFolders(Path directory) throws IOException {
    List<Path> folders = new ArrayList<>();
    for (Path entry : listAll(directory)) {
      try {
        if (!entry.getFileName().toString().startsWith(".")
            && Files.readAttributes(entry, BasicFileAttributes.class).isDirectory()) {
          folders.add(entry);
        }
      } catch (NoSuchFileException deletedMeanwhile) {
        // Leave out an entry that was deleted after the directory was read.
      }
    }
    return folders;
  }

  /**
   * Lists a directory in sorted order, including hidden files. The list is empty if the directory
   * does not exist.
   */
  public static List<Path> listAll(Path directory) throws IOException {
    List<Path> entries = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      files.forEach(entries::add);
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
    Collections.sort(entries);
    return entries;
  }

  /** Opens the file for reading and writing. Creates it with mode 0600 if it does not exist. */
  public static FileChannel openOrCreate(Path file) throws IOException {
    Set<OpenOption> options =
        Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.CREATE);
    return FileChannel.open(file, options, permissions(file, "rw-------"));
  }

  /**
   * Replaces the file's content atomically: after a crash, the file has either the old or the new
   * content.
   */
  public static void replace(Path file, ByteBuffer content) throws IOException {
    Path temporaryFile = temporaryPathFor(file);
    try {
      try (FileChannel channel = openOrCreate(temporaryFile)) {
        channel.truncate(0);
        writeFully(channel, content, 0);
        channel.force(true);
      }
      moveIntoPlace(temporaryFile, file);
    } catch (IOException e) {
      discard(temporaryFile, e);
      throw e;
    }
  }

  /**
   * Deletes a file whose write has failed, because it would waste space on a full disk. If the
   * deletion fails too, its exception is added to {@code failure} as suppressed.
   */
  public static void discard(Path unfinished, IOException failure) {
    try {
      Files.deleteIfExists(unfinished);
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
  }

  /**
   * Returns the temporary path at which a file's new content is written before it is renamed into
   * place. Such a file is never read if a crash leaves it behind.
   */
  public static Path temporaryPathFor(Path file) {
    return file.resolveSibling(file.getFileName() + ".next");
  }

  /** Renames atomically, and replaces an existing file. The caller flushes the directories. */
  public static void rename(Path from, Path to) throws IOException {
    DiskOperation move =
        () ->
            Files.move(
                from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    if (WindowsFiles.isWindows(from)) {
      WindowsFiles.retryWhileInUse(move);
    } else {
      move.run();
    }
  }

  /**
   * Renames a file atomically, and flushes the target directory so that the rename survives a power
   * loss.
   */
  public static void moveIntoPlace(Path from, Path to) throws IOException {
    rename(from, to);
    flushDirectory(parentOf(to.toAbsolutePath()));
  }

  /**
   * Flushes the directory, so that created, renamed and removed files in it survive a power loss.
   * Does nothing on Windows, where Java cannot open a directory.
   */
  public static void flushDirectory(Path directory) throws IOException {
    if (WindowsFiles.isWindows(directory)) {
      return;
    }
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  public static void writeFully(FileChannel channel, ByteBuffer bytes, long position)
      throws IOException {
    long nextPosition = position;
    while (bytes.hasRemaining()) {
      long start = nextPosition;
      nextPosition +=
          DirectMemory.transfer(
              bytes, (slice, transferred) -> channel.write(slice, start + transferred));
    }
  }

  /** Reads a whole file, and reports a disk error as an {@link UnreadableFileException}. */
  public static byte[] read(Path file) throws IOException {
    return UnreadableFileException.wrapReadErrors(file, 0, () -> readAllBytes(file));
  }

  /**
   * Reads a whole file. Unlike {@link Files#readAllBytes}, it does not need as much direct memory
   * as the file is long.
   */
  public static byte[] readAllBytes(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(channel.size()));
      readFully(channel, bytes, 0);
      return bytes.hasRemaining() ? Arrays.copyOf(bytes.array(), bytes.position()) : bytes.array();
    }
  }

  /** Reads from the position until the buffer is full or the file ends. */
  public static void readFully(FileChannel channel, ByteBuffer into, long position)
      throws IOException {
    long nextPosition = position;
    while (into.hasRemaining()) {
      long start = nextPosition;
      int bytesRead =
          DirectMemory.transfer(
              into, (slice, transferred) -> channel.read(slice, start + transferred));
      if (bytesRead < 0) {
        return;
      }
      nextPosition += bytesRead;
    }
  }
}
