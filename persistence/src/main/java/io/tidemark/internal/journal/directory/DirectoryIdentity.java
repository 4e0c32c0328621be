package io.tidemark.internal.journal.directory;

import io.tidemark.common.StorageException;
import io.tidemark.internal.journal.files.DurableFiles;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.internal.version.FeatureLevel;
import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Properties;
import java.util.UUID;
import java.util.zip.CRC32C;

/**
 * The content of a storage directory's {@code meta.properties} file. It prevents a node from
 * starting with the data of another broker or cluster, or with formats that it cannot read, and
 * lets the cluster recognize a replaced disk.
 *
 * @param formatVersion format version of the whole directory
 * @param directoryId random ID, created with the directory
 * @param brokerId the directory's broker; empty until a broker opens it
 * @param clusterId the data's cluster; empty until the broker joins one
 * @param generation increases when an operator forcibly recovers the controller quorum after the
 *     loss of its majority; initially 0
 * @param refusedGeneration the generation of a forced recovery that this node refuses to join,
 *     because the node's own quorum still had its majority; 0 for none
 * @param level the highest feature level (version of the data formats) that the node has seen in
 *     its cluster
 */
public record DirectoryIdentity(
    int formatVersion,
    UUID directoryId,
    OptionalInt brokerId,
    Optional<UUID> clusterId,
    long generation,
    long refusedGeneration,
    FeatureLevel level) {
  public static final String META = "meta.properties";

  /** The format version that this release writes and reads. */
  static final int FORMAT_VERSION = 6;

  private static final String FORMAT = "format.version";
  private static final String DIRECTORY = "directory.id";
  private static final String BROKER = "broker.id";
  private static final String CLUSTER = "cluster.id";
  private static final String GENERATION = "generation";
  private static final String REFUSED = "generation.refused";
  private static final String LEVEL = "feature.level";
  private static final String LEVEL_SINCE = "feature.level.since";
  private static final String CHECKSUM = "checksum";

  /**
   * Reads and checks the identity, or creates it. Records the broker ID if there was none.
   *
   * @throws StorageException when the directory belongs to another broker
   */
  static DirectoryIdentity establish(Path directory, OptionalInt brokerId) throws IOException {
    if (!DurableFiles.exists(directory.resolve(META))) {
      UUID random = UUID.randomUUID();
      DirectoryIdentity made =
          new DirectoryIdentity(
              FORMAT_VERSION, random, brokerId, Optional.empty(), 0, 0, FeatureLevel.NONE);
      made.write(directory);
      return made;
    }
    DirectoryIdentity found = read(directory);
    if (brokerId.isEmpty() || brokerId.equals(found.brokerId)) {
      return found;
    }
    if (found.brokerId.isPresent()) {
      throw new StorageException(
          ("Storage directory %s belongs to broker %s, but this node is broker %s. Correct"
                  + " tidemark.broker.id or tidemark.storage.directory.")
              .formatted(directory, found.brokerId.getAsInt(), brokerId.getAsInt()));
    }
    DirectoryIdentity owned =
        new DirectoryIdentity(
            found.formatVersion,
            found.directoryId,
            brokerId,
            found.clusterId,
            found.generation,
            found.refusedGeneration,
            found.level);
    owned.write(directory);
    return owned;
  }

  /**
   * Returns the identity with the cluster ID, and records the cluster ID if there was none.
   *
   * @throws StorageException when the directory belongs to another cluster
   */
  DirectoryIdentity withCluster(Path directory, UUID cluster) throws IOException {
    if (clusterId.isPresent()) {
      if (!clusterId.get().equals(cluster)) {
        throw new StorageException(
            ("Storage directory %s belongs to cluster %s, but this node joined cluster %s. Either set"
                    + " tidemark.storage.directory to another directory, or correct the addresses of the"
                    + " cluster.")
                .formatted(directory, clusterId.get(), cluster));
      }
      return this;
    }
    DirectoryIdentity joined =
        new DirectoryIdentity(
            formatVersion,
            directoryId,
            brokerId,
            Optional.of(cluster),
            generation,
            refusedGeneration,
            level);
    joined.write(directory);
    return joined;
  }

  /** Stores and returns a copy of this identity with the given directory ID and quorum generation. */
  DirectoryIdentity with(Path directory, UUID id, long newGeneration) throws IOException {
    DirectoryIdentity next =
        new DirectoryIdentity(
            formatVersion, id, brokerId, clusterId, newGeneration, refusedGeneration, level);
    next.write(directory);
    return next;
  }

  /** Stores and returns a copy of this identity that names a forced quorum recovery which this node must not join. */
  DirectoryIdentity refusing(Path directory, long refused) throws IOException {
    var next =
        new DirectoryIdentity(
            formatVersion, directoryId, brokerId, clusterId, generation, refused, level);
    next.write(directory);
    return next;
  }

  /** Stores and returns a new identity that assigns the directory to another cluster. */
  DirectoryIdentity forked(Path directory, UUID id, UUID cluster, long newGeneration)
      throws IOException {
    var next =
        new DirectoryIdentity(
            formatVersion, id, brokerId, Optional.of(cluster), newGeneration, 0, level);
    next.write(directory);
    return next;
  }

  /** Stores and returns a copy of this identity with the given feature level. */
  DirectoryIdentity with(Path directory, FeatureLevel newLevel) throws IOException {
    DirectoryIdentity next =
        new DirectoryIdentity(
            formatVersion,
            directoryId,
            brokerId,
            clusterId,
            generation,
            refusedGeneration,
            newLevel);
    next.write(directory);
    return next;
  }

  /**
   * Reads the identity without changing it.
   *
   * @throws StorageException when this build does not support its format or its feature level, or
   *     it cannot be read
   */
  public static DirectoryIdentity read(Path directory) throws IOException {
    DirectoryIdentity found = parse(directory);
    Optional<String> refusal = found.refusal(directory);
    if (refusal.isPresent()) {
      throw new StorageException(refusal.get());
    }
    return found;
  }

  /**
   * Returns an error message if this release does not support the directory's feature level, and otherwise empty.
   *
   * @throws StorageException when this build does not support its format, or it cannot be read
   */
  public static Optional<String> levelRefusal(Path directory) throws IOException {
    return parse(directory).refusal(directory);
  }

  private Optional<String> refusal(Path directory) {
    return BuildVersion.CURRENT
        .misfit("the storage directory " + directory, level)
        .map(misfit -> misfit + ". No file was changed.");
  }

  /**
 * Returns an error message if a later release wrote the directory in a newer format, and otherwise empty.
 *
 * @throws StorageException when the format version cannot be read
 */
public static Optional<String> findNewerFormatError(Path directory) throws IOException {
Path file = directory.resolve(META);
return findNewerFormatError(directory, number(file, loadMetaFile(file).properties(), FORMAT));
}

private static Optional<String> findNewerFormatError(Path directory, int version) {
if (version <= FORMAT_VERSION) { return Optional.empty(); }
return Optional.of(("Storage directory %s has format version %s, but this version of Tidemark reads versions up to %s."
 + " Run the version that wrote the directory, or a newer one.").formatted(directory, version, FORMAT_VERSION));
}

private record MetaFile(String text, Properties properties) {}

private static MetaFile loadMetaFile(Path file) throws IOException {
try {
String text = Files.readString(file);
Properties properties = new Properties();
properties.load(new StringReader(text));
return new MetaFile(text, properties);
} catch (IllegalArgumentException | java.nio.charset.CharacterCodingException e) { throw unreadable(file, "text in it"); }
}

/** Reads the file and verifies its format version and checksum, but not its feature level. */
private static DirectoryIdentity parse(Path directory) throws IOException {
Path file = directory.resolve(META);
MetaFile metaFile = loadMetaFile(file);
Properties meta = metaFile.properties();
String text = metaFile.text();
int version = number(file, meta, FORMAT);
Optional<String> newerFormat = findNewerFormatError(directory, version);
if (newerFormat.isPresent()) { throw new StorageException(newerFormat.get()); }
    int end = text.indexOf(CHECKSUM + "=");
    if (end >= 0 && !checksum(text.substring(0, end)).equals(meta.getProperty(CHECKSUM))) {
      throw unreadable(file, CHECKSUM);
    }
    if (version < FORMAT_VERSION) {
      throw new StorageException(
          ("Storage directory %s has format version %s, from a build before the first release. This version of Tidemark needs version %s."
                  + " Run the build that wrote the directory, or start with an empty one. No file was changed.")
              .formatted(directory, version, FORMAT_VERSION));
    }
    OptionalInt broker =
        meta.getProperty(BROKER) == null
            ? OptionalInt.empty()
            : OptionalInt.of(number(file, meta, BROKER));
    Optional<UUID> cluster =
        meta.getProperty(CLUSTER) == null
            ? Optional.empty()
            : Optional.of(uuid(file, meta, CLUSTER));

    return new DirectoryIdentity(
        version,
        uuid(file, meta, DIRECTORY),
        broker,
        cluster,
        generation(file, meta, GENERATION),
        generation(file, meta, REFUSED),
        level(file, meta));
  }

  private static long generation(Path file, Properties meta, String key) {
    String digits = meta.getProperty(key, "0").trim();
    if (!digits.matches("[0-9]{1,18}")) {
      throw unreadable(file, key);
    }
    return Long.parseLong(digits);
  }

  private static FeatureLevel level(Path file, Properties meta) {
    return meta.getProperty(LEVEL) == null
        ? FeatureLevel.NONE
        : new FeatureLevel(number(file, meta, LEVEL), meta.getProperty(LEVEL_SINCE, ""));
  }

  private void write(Path directory) throws IOException {
    StringBuilder text = new StringBuilder();
    brokerId.ifPresent(id -> text.append(BROKER).append('=').append(id).append('\n'));
    clusterId.ifPresent(id -> text.append(CLUSTER).append('=').append(id).append('\n'));
    text.append(DIRECTORY).append('=').append(directoryId).append('\n');
    if (level.number() > 0) {
      text.append(LEVEL).append('=').append(level.number()).append('\n');
      text.append(LEVEL_SINCE).append('=').append(level.since()).append('\n');
    }
    text.append(FORMAT).append('=').append(formatVersion).append('\n');
    if (generation > 0) {
      text.append(GENERATION).append('=').append(generation).append('\n');
    }
    if (refusedGeneration > 0) {
      text.append(REFUSED).append('=').append(refusedGeneration).append('\n');
    }
    String checksum = checksum(text.toString());
    text.append(CHECKSUM).append('=').append(checksum).append('\n');
    DurableFiles.replace(
        directory.resolve(META), ByteBuffer.wrap(text.toString().getBytes(StandardCharsets.UTF_8)));
  }

  /**
   * Computes the file's checksum, without which a damaged directory ID would be mistaken for a
   * replaced disk.
   */
  private static String checksum(String lines) {
    CRC32C crc = new CRC32C();
    crc.update(lines.getBytes(StandardCharsets.UTF_8));
    return HexFormat.of().toHexDigits((int) crc.getValue());
  }

  private static int number(Path file, Properties meta, String key) {
    try {
      return Integer.parseInt(meta.getProperty(key, "").trim());
    } catch (NumberFormatException e) {
      throw unreadable(file, key);
    }
  }

  private static UUID uuid(Path file, Properties meta, String key) {
    try {
      return UUID.fromString(meta.getProperty(key, "").trim());
    } catch (IllegalArgumentException e) {
      throw unreadable(file, key);
    }
  }

  /** Creates the exception for a property that is missing or invalid. */
  private static StorageException unreadable(Path file, String key) {
    return new StorageException(
        file + " has no valid " + key + ". Restore this file from a backup of the directory.");
  }
}
