package io.tidemark.internal.backup.archive.store;

import static java.util.concurrent.TimeUnit.DAYS;

import io.tidemark.internal.storage.files.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * An {@link ObjectStore} that keeps each object as a file below a directory that all nodes share,
 * for example through NFS. A file is written under a temporary name, flushed and then renamed, so
 * readers never see a partial object.
 *
 * <p>Others may be able to write to the directory, so only regular files count as objects, and no
 * symbolic link below the root is followed (see {@link StoreDirectory}).
 */
final class DirectoryObjectStore implements ObjectStore {
  /** The name prefix of files that are still being written. */
  private static final String TEMPORARY_PREFIX = ".unfinished-";

  /** The age from which a temporary file is assumed to be left over from a crash. */
  private static final long ABANDONED_AFTER_MS = DAYS.toMillis(1);

  /**
   * The maximum number of bytes to read or write in one call, because the JDK keeps a native buffer
   * for each thread that is as large as that thread's largest transfer.
   */
  private static final int MAX_TRANSFER_BYTES = 256 << 10;

  private static final int WRITE_ATTEMPTS = 5;

  private final Path root;

  DirectoryObjectStore(Path root) {
    this.root = root.toAbsolutePath().normalize();
  }

  @Override
  public void put(String name, List<ByteBuffer> content) {
    for (int attempt = 1; ; attempt++) {
      try (StoreDirectory directory = openFolderOf(name, /* forWriting= */ true)) {
        writeAtomically(directory, fileNameOf(name), content);
        return;
      } catch (IOException e) {
        // Retry if the folder has vanished. When two nodes create the same folder, one may replace
        // the other's while it is still empty.
        if (!(e instanceof NoSuchFileException) || attempt == WRITE_ATTEMPTS) {
          throw wrapFailure("write", name, e);
        }
      }
    }
  }

  /** Writes a file under a temporary name, flushes it, and renames it to its final name. */
  private static void writeAtomically(
      StoreDirectory directory, String file, List<ByteBuffer> content) throws IOException {
    // Use a unique temporary name, because two nodes may write the same object at once.
    String temporary = TEMPORARY_PREFIX + UUID.randomUUID();
    try {
      try (FileChannel out = directory.createFile(temporary)) {
        for (ByteBuffer part : content) {
          for (int position = part.position(); position < part.limit(); ) {
            position +=
                out.write(
                    part.slice(position, Math.min(MAX_TRANSFER_BYTES, part.limit() - position)));
          }
        }
        out.force(true);
      }
      directory.move(temporary, directory, file);
    } catch (IOException e) {
      deleteQuietly(directory, temporary);
      throw e;
    }
    directory.flush();
  }

  private static void deleteQuietly(StoreDirectory directory, String temporary) {
    try {
      directory.deleteFile(temporary);
    } catch (IOException ignored) {
      // The store may be read-only. A later listing tries again.
    }
  }

  @Override
  public ByteBuffer get(String name, long position, int maxBytes) {
    try (StoreDirectory directory = openFolderOf(name, /* forWriting= */ false)) {
      if (!directory.attributesOf(fileNameOf(name)).isRegularFile()) {
        throw ObjectStoreException.damaged(
            urlOf(name), "it is a symbolic link, a directory or a special file");
      }
      try (FileChannel in = directory.openForReading(fileNameOf(name))) {
        long available = Math.max(0, Math.min(maxBytes, in.size() - position));
        int size = StoreLimits.requireReadable(available, urlOf(name));
        ByteBuffer bytes = ByteBuffer.allocate(size);
        for (int bytesRead = 0; bytesRead < size; bytesRead += MAX_TRANSFER_BYTES) {
          DurableFiles.readFully(
              in,
              bytes.slice(bytesRead, Math.min(MAX_TRANSFER_BYTES, size - bytesRead)),
              position + bytesRead);
        }
        return bytes;
      }
    } catch (NoSuchFileException e) {
      throw ObjectStoreException.missing(urlOf(name));
    } catch (IOException e) {
      throw wrapFailure("read", name, e);
    }
  }

  @Override
  public List<String> list(String folder, String startAfter, int limit) {
    return list(
        folder, /* wantsFolders= */ false, new BoundedListing(this, folder, startAfter, limit));
  }

  /**
   * Lists either the folder's direct subfolders, or all objects in and below it. A missing folder
   * counts as empty.
   */
  private List<String> list(String folder, boolean wantsFolders, BoundedListing listing) {
    try (StoreDirectory directory = openFolderOf(folder, /* forWriting= */ false)) {
      collect(directory, folder, wantsFolders, listing);
      return listing.names();
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (DirectoryIteratorException e) {
      throw wrapFailure("list", folder, e.getCause());
    } catch (IOException e) {
      throw wrapFailure("list", folder, e);
    }
  }

  @Override
  public List<String> listFolders(String folder) {
    return list(
        folder, /* wantsFolders= */ true, new BoundedListing(this, folder, "", Integer.MAX_VALUE));
  }

  /**
   * Adds a directory's objects or folders to the listing. It also deletes abandoned temporary
   * files, which are hidden from listings and would otherwise stay forever.
   */
  private static void collect(
      StoreDirectory directory, String folder, boolean wantsFolders, BoundedListing listing)
      throws IOException {
    for (Path entry : directory.entries()) {
      String file = entry.getFileName().toString();
      boolean isTemporary = file.startsWith(TEMPORARY_PREFIX);
      if (!StoreLimits.isValidName(isTemporary ? file.substring(1) : file)) {
        continue;
      }
      try {
        BasicFileAttributes attributes = directory.attributesOf(file);
        String name = folder + file;
        if (isTemporary) {
          if (System.currentTimeMillis() - attributes.lastModifiedTime().toMillis()
              > ABANDONED_AFTER_MS) {
            deleteQuietly(directory, file);
          }
        } else if (attributes.isRegularFile() && !wantsFolders) {
          listing.add(name);
        } else if (attributes.isDirectory() && wantsFolders) {
          listing.add(name + "/");
        } else if (attributes.isDirectory() && StoreLimits.isValidName(name + "/")) {
          // Valid names have a maximum depth, which bounds this recursion.
          try (StoreDirectory child = directory.openDirectory(file)) {
            collect(child, name + "/", false, listing);
          }
        }
      } catch (NoSuchFileException deletedMeanwhile) {
        // Leave out an entry that was deleted after the directory was read.
      }
    }
  }

  @Override
  public void delete(String name) {
    try (StoreDirectory directory = openFolderOf(name, /* forWriting= */ false)) {
      if (!directory.attributesOf(fileNameOf(name)).isDirectory()) {
        directory.deleteFile(fileNameOf(name));
      }
    } catch (NoSuchFileException alreadyDeleted) {
      // Deleting is idempotent.
    } catch (IOException e) {
      throw wrapFailure("delete", name, e);
    }
  }

  @Override
  public String urlOf(String name) {
    // Callers look for the object's name in this text, so it must keep its slashes on Windows.
    return root.resolve(name).toString().replace(root.getFileSystem().getSeparator(), "/");
  }

  boolean isFolderMissing(String folder) {
    return Files.notExists(root.resolve(folder));
  }

  private static String fileNameOf(String name) {
    return name.substring(name.lastIndexOf('/') + 1);
  }

  /** Opens the folder that contains the named object, one level at a time to avoid links. */
  private StoreDirectory openFolderOf(String name, boolean forWriting) throws IOException {
    String[] parts = StoreLimits.requireValidName(name).split("/", -1);
    if (forWriting) {
      DurableFiles.createDirectory(root);
    }
    StoreDirectory directory = StoreDirectory.openRoot(root);
    for (int i = 0; i < parts.length - 1; i++) {
      try (StoreDirectory parent = directory) {
        if (forWriting) {
          ensureDurableFolder(parent, parts[i]);
        }
        directory = parent.openDirectory(parts[i]);
      }
    }
    return directory;
  }

  /** Creates a folder if it is missing, and makes sure that it survives a power loss. */
  private void ensureDurableFolder(StoreDirectory parent, String name) throws IOException {
    if (!parent.exists(name)) {
      createFolder(parent, name);
    }
    try (StoreDirectory folder = parent.openDirectory(name)) {
      // The creator of an empty folder may not have flushed its parent yet, and a power loss would
      // then remove the folder with the new object.
      if (!folder.entries().iterator().hasNext()) {
        parent.flush();
      }
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
  }

  /**
   * Creates a folder in the root, whose path is trusted, and then moves it to its parent. Java can
   * create a directory only by its path, and somebody could have put a symbolic link into the
   * parent's path meanwhile.
   */
  private synchronized void createFolder(StoreDirectory parent, String name) throws IOException {
    Path temporary = root.resolve(TEMPORARY_PREFIX + UUID.randomUUID());
    try (StoreDirectory rootDirectory = StoreDirectory.openRoot(root)) {
      Files.createDirectory(temporary, DurableFiles.permissions(root, "rwx------"));
      if (!parent.exists(name)) {
        rootDirectory.move(temporary.getFileName().toString(), parent, name);
      }
    } catch (IOException e) {
      if (!parent.exists(name)) {
        throw e;
      }
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  private ObjectStoreException wrapFailure(
      String action, String name, @Nullable IOException cause) {
    return new ObjectStoreException(
        "cannot %s %s: %s".formatted(action, urlOf(name), cause), cause);
  }
}
