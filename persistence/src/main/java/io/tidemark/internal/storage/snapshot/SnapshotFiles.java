package io.tidemark.internal.storage.snapshot;

import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.storage.files.DiskOperation;
import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.files.LogFolderNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * Saves, lists, reads and deletes the snapshot files of persistent actors on the node's disk. Each
 * persistence ID has a folder, with one checksummed file per snapshot that is named by sequence
 * number and timestamp. A file is written under a temporary name and then renamed, so that readers
 * do not see a snapshot in progress.
 */
public final class SnapshotFiles {
  /** Identifies a snapshot; the timestamp is in milliseconds since the epoch. */
  public record Key(long sequenceNr, long timestamp) {
    String fileName() {
      return String.format(Locale.ROOT, "%019d-%019d.snap", sequenceNr, timestamp);
    }
  }

  /** A snapshot as serialized. */
  public record Content(int serializerId, String manifest, byte[] payload) {}

  private static final Pattern FILE_NAME_PATTERN = Pattern.compile("(\\d{19})-(\\d{19})\\.snap");
  private static final int MAGIC = 0x544d534e;
  private static final int VERSION = 1;

  /** The version of the first release, which every later release must read. */
  private static final int OLDEST_VERSION = 1;

  private static final int HEADER_SIZE = 40;
  private static final int CRC_POSITION = 36;

  private final Path parent;

  public SnapshotFiles(Path parent) {
    this.parent = parent;
  }

  private Path folder(String persistenceId) {
    return parent.resolve(LogFolderNames.encode(persistenceId));
  }

  /** Lists the snapshots of a persistence ID, newest first. */
  public List<Key> list(String persistenceId) throws IOException {
    List<Key> keys = new ArrayList<>();
    for (Path file : DurableFiles.list(folder(persistenceId))) {
      Matcher name = FILE_NAME_PATTERN.matcher(file.getFileName().toString());
      if (name.matches()) {
        keys.add(new Key(Long.parseLong(name.group(1)), Long.parseLong(name.group(2))));
      }
    }
    keys.sort(
        Comparator.comparingLong(Key::sequenceNr).thenComparingLong(Key::timestamp).reversed());
    return keys;
  }

  /**
   * Stores and flushes a snapshot.
   *
   * @param beforeVisible runs when the content is on disk but not visible yet
   */
  public void save(String persistenceId, Key key, Content content, DiskOperation beforeVisible)
      throws IOException {
    Path temporaryFile = writeTemporaryFile(persistenceId, key, content, /* flush= */ true);
    try {
      beforeVisible.run();
      DurableFiles.moveIntoPlace(temporaryFile, file(persistenceId, key));
    } catch (IOException e) {
      DurableFiles.discard(temporaryFile, e);
      throw e;
    }
  }

  /** Stores a snapshot without flushing it, so a power loss can damage or remove it. */
  public void saveWithoutFlush(String persistenceId, Key key, Content content) throws IOException {
    Path temporaryFile = writeTemporaryFile(persistenceId, key, content, /* flush= */ false);
    DurableFiles.rename(temporaryFile, file(persistenceId, key));
  }

  /** Writes a snapshot to a temporary file, and returns that file for the caller to rename. */
  private Path writeTemporaryFile(String persistenceId, Key key, Content content, boolean flush)
      throws IOException {
    Path folder = folder(persistenceId);
    LogFolderNames.createFolder(folder, persistenceId);
    removeUnfinished(folder);
    Path temporaryFile = DurableFiles.temporaryPathFor(folder.resolve(key.fileName()));
    try (FileChannel channel = DurableFiles.openOrCreate(temporaryFile)) {
      channel.truncate(0);
      DurableFiles.writeFully(channel, encode(key, content), 0);
      if (flush) {
        channel.force(true);
      }
    } catch (IOException e) {
      DurableFiles.discard(temporaryFile, e);
      throw e;
    }
    return temporaryFile;
  }

  /** Deletes files of snapshots that a crash interrupted. */
  private static void removeUnfinished(Path folder) throws IOException {
    for (Path file : DurableFiles.list(folder)) {
      if (file.toString().endsWith(".snap.next")) {
        Files.delete(file);
      }
    }
  }

  private static ByteBuffer encode(Key key, Content content) {
    byte[] manifest = content.manifest().getBytes(StandardCharsets.UTF_8);
    byte[] payload = content.payload();
    ByteBuffer file = ByteBuffer.allocate(HEADER_SIZE + manifest.length + payload.length);
    file.putInt(MAGIC).putInt(VERSION).putLong(key.sequenceNr()).putLong(key.timestamp());
    file.putInt(content.serializerId()).putInt(manifest.length).putInt(payload.length);
    file.putInt(0).put(manifest).put(payload);
    return file.putInt(CRC_POSITION, crc(file.array())).flip();
  }

  private static int crc(byte[] file) {
    CRC32C crc = new CRC32C();
    crc.update(file, 0, CRC_POSITION);
    crc.update(file, HEADER_SIZE, file.length - HEADER_SIZE);
    return (int) crc.getValue();
  }

  /**
   * Reads a snapshot for a recovery, or returns empty if the file is damaged. Unlike {@link #read},
   * it also flushes the folder, and throws if a newer release wrote the file.
   */
  public Optional<Content> load(String persistenceId, Key key) throws IOException {
    Path file = file(persistenceId, key);
    byte[] bytes = DurableFiles.read(file);
    checkFormatVersion(file, bytes);
    // The caller may delete the events that this snapshot covers, so a power loss must not be able
    // to remove the file.
    DurableFiles.flushDirectory(folder(persistenceId));
    return decode(bytes, key);
  }

  /**
   * Reads a snapshot without changing anything on disk. Returns empty if the file is damaged or has
   * an unsupported version.
   */
  public Optional<Content> read(String persistenceId, Key key) throws IOException {
    return decode(DurableFiles.read(file(persistenceId, key)), key);
  }

  /** Returns whether the file is undamaged, in whatever version it was written. */
  public boolean isIntact(String persistenceId, Key key) throws IOException {
    return isIntact(DurableFiles.read(file(persistenceId, key)));
  }

  /**
   * Checks that a snapshot file was not written in a newer format. A damaged file passes this
   * check.
   *
   * @throws NewerFormatException when only a later release can read the file
   */
  public static void checkFormatVersion(Path file) throws IOException {
    checkFormatVersion(file, DurableFiles.read(file));
  }

  private static void checkFormatVersion(Path file, byte[] bytes) {
    if (isIntact(bytes)) {
      NewerFormatException.checkVersion(
          "snapshot " + file, ByteBuffer.wrap(bytes).getInt(4), VERSION);
    }
  }

  private static boolean isSupported(int version) {
    return version >= OLDEST_VERSION && version <= VERSION;
  }

  private static boolean isIntact(byte[] bytes) {
    ByteBuffer file = ByteBuffer.wrap(bytes);
    return bytes.length >= HEADER_SIZE
        && file.getInt(CRC_POSITION) == crc(bytes)
        && file.getInt() == MAGIC;
  }

  /**
   * Decodes a snapshot file, or returns empty if it is damaged, has an unsupported version, or does
   * not match the key.
   */
  private static Optional<Content> decode(byte[] bytes, Key key) {
    ByteBuffer file = ByteBuffer.wrap(bytes);
    if (!isIntact(bytes) || file.getInt() != MAGIC || !isSupported(file.getInt())) {
      return Optional.empty();
    }
    long sequenceNr = file.getLong();
    long timestamp = file.getLong();
    boolean sameKey = sequenceNr == key.sequenceNr() && timestamp == key.timestamp();
    int serializerId = file.getInt();
    int manifestLength = file.getInt();
    int payloadLength = file.getInt();
    if (!sameKey
        || manifestLength < 0
        || payloadLength < 0
        || (long) HEADER_SIZE + manifestLength + payloadLength != bytes.length) {
      return Optional.empty();
    }
    byte[] manifest = new byte[manifestLength];
    byte[] payload = new byte[payloadLength];
    file.position(HEADER_SIZE).get(manifest).get(payload);
    return Optional.of(
        new Content(serializerId, new String(manifest, StandardCharsets.UTF_8), payload));
  }

  public Path file(String persistenceId, Key key) {
    return folder(persistenceId).resolve(key.fileName());
  }

  /**
   * Deletes the snapshots permanently, including those that an earlier call removed without a
   * successful flush.
   */
  public void delete(String persistenceId, List<Key> keys) throws IOException {
    for (Key key : keys) {
      Files.deleteIfExists(file(persistenceId, key));
    }
    if (DurableFiles.exists(folder(persistenceId))) {
      DurableFiles.flushDirectory(folder(persistenceId));
    }
  }
}
