package io.tidemark.internal.backup.archive.store;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.WindowsFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.util.Set;

/**
 * An open directory of an object store on a shared file system ({@link DirectoryObjectStore}). Its
 * operations do not follow symbolic links, which could lead a node to files outside of the store.
 *
 * <p>Checking a path before using it is not enough, because somebody can replace one of its
 * directories with a link in between. Operations are therefore relative to the directory's file
 * descriptor. On platforms where the JDK has no {@link SecureDirectoryStream}, only the checks
 * remain.
 *
 * @param entries the open directory's listing, which can be iterated only once
 */
record StoreDirectory(Path path, DirectoryStream<Path> entries) implements Closeable {

  /** Opens the store's root. Links are followed here, because the operator configured this path. */
  @SuppressWarnings("StreamResourceLeak") // Closing the result closes the stream.
  static StoreDirectory openRoot(Path root) throws IOException {
    return new StoreDirectory(root, Files.newDirectoryStream(root.resolve(".")));
  }

  /** Opens a subdirectory. Fails if the entry is anything else, such as a symbolic link. */
  StoreDirectory openDirectory(String name) throws IOException {
    if (!attributesOf(name).isDirectory()) {
      throw new FileSystemException(
          path.resolve(name).toString(),
          null,
          "it is a symbolic link or a file where a directory is expected; remove it");
    }
    if (!(entries instanceof SecureDirectoryStream<Path> secure)) {
      return openRoot(path.resolve(name));
    }
    // If the entry has just become a named pipe, opening "name" would block forever, whereas
    // "name/." fails. That form follows links, so the directory's identity is checked afterwards.
    SecureDirectoryStream<Path> opened = secure.newDirectoryStream(relativePath(name + "/."));
    try {
      Object identity =
          opened.getFileAttributeView(BasicFileAttributeView.class).readAttributes().fileKey();
      if (!identity.equals(attributesOf(name).fileKey())) {
        throw new NoSuchFileException(path.resolve(name).toString(), null, "it was replaced");
      }
      return new StoreDirectory(path.resolve(name), opened);
    } catch (IOException e) {
      opened.close();
      throw e;
    }
  }

  /** Reads the attributes of an entry, without following a symbolic link. */
  BasicFileAttributes attributesOf(String name) throws IOException {
    if (entries instanceof SecureDirectoryStream<Path> secure) {
      return secure
          .getFileAttributeView(relativePath(name), BasicFileAttributeView.class, NOFOLLOW_LINKS)
          .readAttributes();
    }
    return Files.readAttributes(path.resolve(name), BasicFileAttributes.class, NOFOLLOW_LINKS);
  }

  boolean exists(String name) throws IOException {
    try {
      attributesOf(name);
      return true;
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  FileChannel openForReading(String name) throws IOException {
    try {
      // Open for writing as well. If somebody has just replaced the file with a named pipe, a
      // read-only open would block forever.
      return open(name, Set.of(READ, WRITE, NOFOLLOW_LINKS));
    } catch (FileSystemException e) {
      if (e instanceof NoSuchFileException || !attributesOf(name).isRegularFile()) {
        throw e;
      }
      // The store from which a cluster is restored may be read-only.
      return open(name, Set.of(READ, NOFOLLOW_LINKS));
    }
  }

  /** Creates a file. It fails on an existing one, which could be a hard link out of the store. */
  FileChannel createFile(String name) throws IOException {
    return open(name, Set.of(WRITE, CREATE_NEW), DurableFiles.permissions(path, "rw-------"));
  }

  private FileChannel open(String name, Set<OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    return entries instanceof SecureDirectoryStream<Path> secure
        ? (FileChannel) secure.newByteChannel(relativePath(name), options, attributes)
        : FileChannel.open(path.resolve(name), options, attributes);
  }

  /** Renames an entry atomically. */
  void move(String name, StoreDirectory target, String newName) throws IOException {
    if (entries instanceof SecureDirectoryStream<Path> from
        && target.entries instanceof SecureDirectoryStream<Path> to) {
      from.move(relativePath(name), to, relativePath(newName));
    } else {
      DurableFiles.rename(path.resolve(name), target.path.resolve(newName));
    }
  }

  void deleteFile(String name) throws IOException {
    if (entries instanceof SecureDirectoryStream<Path> secure) {
      secure.deleteFile(relativePath(name));
    } else {
      Files.delete(path.resolve(name));
    }
  }

  /** Makes the directory's entries durable, except on Windows, where Java cannot do that. */
  void flush() throws IOException {
    if (WindowsFiles.isWindows(path)) {
      return;
    }
    try (FileChannel channel = open(".", Set.of(READ))) {
      channel.force(true);
    }
  }

  private Path relativePath(String name) {
    return path.getFileSystem().getPath(name);
  }

  @Override
  public void close() throws IOException {
    entries.close();
  }
}
