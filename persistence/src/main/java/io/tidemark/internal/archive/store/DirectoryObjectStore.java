package io.tidemark.internal.archive.store;

import io.tidemark.internal.journal.files.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * An {@link ObjectStore} that keeps each object as a file below a directory that all nodes share,
 * for example through NFS. A file is written under a temporary name, flushed and then renamed, so
 * readers never see a partial object.
 */
final class DirectoryObjectStore implements ObjectStore {
  /** Begins the names of files that are being written. */
  private static final String UNFINISHED = ".unfinished-";

  /** An unfinished file of this age was left by a crash. */
  private static final long ABANDONED_MS = 86_400_000;

  /** The JDK keeps a native buffer for each thread, as large as its largest read or write. */
  private static final int STEP_BYTES = 256 << 10;

  private final Path root;

  DirectoryObjectStore(Path root) {
    this.root = root.toAbsolutePath().normalize();
  }

  @Override
  public void put(String name, List<ByteBuffer> content) {
    Path file = fileOf(name);
    // Two nodes may write the same object.
    Path unfinished = file.resolveSibling(UNFINISHED + UUID.randomUUID());
    try {
      DurableFiles.createDirectory(file.getParent());
      try (FileChannel out = DurableFiles.openOrCreate(unfinished)) {
        for (ByteBuffer part : content) {
          for (int at = part.position(); at < part.limit(); ) {
            at += out.write(part.slice(at, Math.min(STEP_BYTES, part.limit() - at)));
          }
        }
        out.force(true);
      }
      DurableFiles.moveIntoPlace(unfinished, file);
    } catch (IOException e) {
      DurableFiles.discard(unfinished, e);
      throw failed("write", name, e);
    }
  }

  @Override
  public ByteBuffer get(String name, long position, int maxBytes) {
    try (FileChannel in = FileChannel.open(fileOf(name))) {
      int size = (int) Math.max(0, Math.min(maxBytes, in.size() - position));
      ByteBuffer bytes = ByteBuffer.allocate(size);
      for (int at = 0; at < size; at += STEP_BYTES) {
        DurableFiles.readFully(in, bytes.slice(at, Math.min(STEP_BYTES, size - at)), position + at);
      }
      return bytes;
    } catch (NoSuchFileException e) {
      throw ObjectStoreException.missing(urlOf(name));
    } catch (IOException e) {
      throw failed("read", name, e);
    }
  }

  @Override
  public List<String> list(String folder, String after, int limit) {
    List<String> names = new ArrayList<>();
    for (String name : entriesOf(folder)) {
      if (names.size() < limit && name.endsWith("/")) {
        names.addAll(list(name, after, limit - names.size()));
      } else if (names.size() < limit && name.compareTo(after) > 0) {
        names.add(name);
      }
    }
    return names;
  }

  @Override
  public List<String> folders(String folder) {
    return entriesOf(folder).stream().filter(it -> it.endsWith("/")).toList();
  }

  /** Also deletes abandoned files, because nobody else sees them. */
  private List<String> entriesOf(String folder) {
    List<String> names = new ArrayList<>();
    try {
      for (Path file : DurableFiles.list(fileOf(folder))) {
        try {
          BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
          String name = file.getFileName().toString();
          if (!name.startsWith(".")) {
            names.add(folder + name + (attributes.isDirectory() ? "/" : ""));
          } else if (name.startsWith(UNFINISHED)
              && System.currentTimeMillis() - attributes.lastModifiedTime().toMillis()
                  > ABANDONED_MS
              && Files.isWritable(file)) {
            Files.delete(file);
          }
        } catch (NoSuchFileException deletedMeanwhile) {
          // It is not part of the listing.
        }
      }
    } catch (IOException e) {
      throw failed("list", folder, e);
    }
    return names.stream().sorted().toList();
  }

  @Override
  public void copy(String from, String to) {
    put(to, List.of(get(from, 0, Integer.MAX_VALUE)));
  }

  @Override
  public void delete(String name) {
    try {
      Files.deleteIfExists(fileOf(name));
    } catch (IOException e) {
      throw failed("delete", name, e);
    }
  }

  @Override
  public String urlOf(String name) {
    return root.resolve(name).toString();
  }

  boolean lacks(String folder) {
    return Files.notExists(fileOf(folder));
  }

  private Path fileOf(String name) {
    Path file = root.resolve(name).normalize();
    if (!file.startsWith(root)) {
      throw new IllegalArgumentException("the name " + name + " leads out of " + root);
    }
    return file;
  }

  private ObjectStoreException failed(String action, String name, IOException cause) {
    return new ObjectStoreException(
        "cannot %s %s: %s".formatted(action, urlOf(name), cause), cause);
  }
}
