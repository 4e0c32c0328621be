package io.tidemark.internal.storage.directory;

import io.tidemark.common.StorageException;
import io.tidemark.internal.storage.files.DurableFiles;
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
 * @param rejectedGeneration the generation of a forced recovery that this node refuses to join,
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
    long rejectedGeneration,
    FeatureLevel level) {
  public static final String FILE_NAME = "meta.properties";

  /**
   * The highest format version that this release reads. A directory keeps the version that it has,
   * so that the release which wrote it can still open it after a rollback.
   */
  static final int FORMAT_VERSION = 12;

  /** The format version of the first release, which every later release must open. */
  private static final int OLDEST_FORMAT_VERSION = 12;

  private static final String FORMAT = "format.version";
  private static final String DIRECTORY = "directory.id";
  private static final String BROKER = "broker.id";
  private static final String CLUSTER = "cluster.id";
  private static final String GENERATION = "generation";
  private static final String REJECTED_GENERATION = "generation.refused";
  private static final String LEVEL = "feature.level";
  private static final String LEVEL_SINCE = "feature.level.since";
  private static final String CHECKSUM = "checksum";

  /**
   * Reads and checks the identity, or creates it. Records the broker ID if there was none.
   *
   * @throws StorageException when the directory belongs to another broker
   */
  static DirectoryIdentity readOrCreate(Path directory, OptionalInt brokerId) throws IOException {
    if (!DurableFiles.exists(directory.resolve(FILE_NAME))) {
      UUID newDirectoryId = UUID.randomUUID();
      DirectoryIdentity created =
          new DirectoryIdentity(
              FORMAT_VERSION, newDirectoryId, brokerId, Optional.empty(), 0, 0, FeatureLevel.NONE);
      created.write(directory);
      return created;
    }
    DirectoryIdentity stored = read(directory);
    if (brokerId.isEmpty() || brokerId.equals(stored.brokerId)) {
      return stored;
    }
    if (stored.brokerId.isPresent()) {
      throw new StorageException(
          ("Storage directory %s belongs to broker %s, but this node is broker %s. Correct"
                  + " tidemark.broker.id or tidemark.storage.directory.")
              .formatted(directory, stored.brokerId.getAsInt(), brokerId.getAsInt()));
    }
    DirectoryIdentity withBroker =
        new DirectoryIdentity(
            stored.formatVersion,
            stored.directoryId,
            brokerId,
            stored.clusterId,
            stored.generation,
            stored.rejectedGeneration,
            stored.level);
    withBroker.write(directory);
    return withBroker;
  }

  /**
   * Returns the identity with the cluster ID, and records the cluster ID if there was none.
   *
   * @throws StorageException when the directory belongs to another cluster
   */
  DirectoryIdentity storeClusterId(Path directory, UUID cluster) throws IOException {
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
            rejectedGeneration,
            level);
    joined.write(directory);
    return joined;
  }

  /**
   * Stores and returns a copy of this identity with the given directory ID and quorum generation.
   */
  DirectoryIdentity storeIdAndGeneration(Path directory, UUID newDirectoryId, long newGeneration)
      throws IOException {
    DirectoryIdentity updated =
        new DirectoryIdentity(
            formatVersion,
            newDirectoryId,
            brokerId,
            clusterId,
            newGeneration,
            rejectedGeneration,
            level);
    updated.write(directory);
    return updated;
  }

  /**
   * Stores and returns a copy of this identity that names a forced quorum recovery which this node
   * must not join.
   */
  DirectoryIdentity storeRejectedGeneration(Path directory, long rejected) throws IOException {
    var updated =
        new DirectoryIdentity(
            formatVersion, directoryId, brokerId, clusterId, generation, rejected, level);
    updated.write(directory);
    return updated;
  }

  /** Stores and returns a new identity that assigns the directory to another cluster. */
  DirectoryIdentity storeFork(Path directory, UUID newDirectoryId, UUID cluster, long newGeneration)
      throws IOException {
    var updated =
        new DirectoryIdentity(
            formatVersion, newDirectoryId, brokerId, Optional.of(cluster), newGeneration, 0, level);
    updated.write(directory);
    return updated;
  }

  /** Stores and returns a copy of this identity with the given feature level. */
  DirectoryIdentity storeFeatureLevel(Path directory, FeatureLevel newLevel) throws IOException {
    DirectoryIdentity updated =
        new DirectoryIdentity(
            formatVersion,
            directoryId,
            brokerId,
            clusterId,
            generation,
            rejectedGeneration,
            newLevel);
    updated.write(directory);
    return updated;
  }

  /**
   * Reads the identity without changing it.
   *
   * @throws StorageException when this build does not support its format or its feature level, or
   *     it cannot be read
   */
  public static DirectoryIdentity read(Path directory) throws IOException {
    DirectoryIdentity stored = parse(directory);
    Optional<String> error = stored.featureLevelError(directory);
    if (error.isPresent()) {
      throw new StorageException(error.get());
    }
    return stored;
  }

  /**
   * Returns an error message if this release does not support the directory's feature level, and
   * otherwise empty.
   *
   * @throws StorageException when this build does not support its format, or it cannot be read
   */
  public static Optional<String> findFeatureLevelError(Path directory) throws IOException {
    return parse(directory).featureLevelError(directory);
  }

  private Optional<String> featureLevelError(Path directory) {
    return BuildVersion.CURRENT
        .describeIncompatibility("the storage directory " + directory, level)
        .map(incompatibility -> incompatibility + ". No file was changed.");
  }

  /**
   * Returns an error message if this release does not read the directory's format version, and
   * otherwise empty. Such a directory is not damaged.
   *
   * @throws StorageException when the format version cannot be read, or the checksum is wrong
   */
  public static Optional<String> findFormatError(Path directory) throws IOException {
    return findFormatError(directory, loadMetaFile(directory.resolve(FILE_NAME)));
  }

  private static Optional<String> findFormatError(Path directory, MetaFile metaFile) {
    Path file = directory.resolve(FILE_NAME);
    int version = parseInt(file, metaFile.properties(), FORMAT);
    if (version > FORMAT_VERSION) {
      return Optional.of(
          ("Storage directory %s has format version %s, but this version of Tidemark reads versions up to %s."
                  + " Run the version that wrote the directory, or a newer one.")
              .formatted(directory, version, FORMAT_VERSION));
    }
    // Verify the checksum first, or a damaged digit would pass for an older format.
    String text = metaFile.text();
    int checksumStart = text.indexOf(CHECKSUM + "=");
    if (checksumStart >= 0
        && !checksum(text.substring(0, checksumStart))
            .equals(metaFile.properties().getProperty(CHECKSUM))) {
      throw invalidProperty(file, CHECKSUM);
    }
    if (version < OLDEST_FORMAT_VERSION) {
      return Optional.of(
          ("Storage directory %s has format version %s, from a build before the first release. This version of Tidemark reads versions from %s on."
                  + " Run the build that wrote the directory, or start with an empty one. No file was changed.")
              .formatted(directory, version, OLDEST_FORMAT_VERSION));
    }
    return Optional.empty();
  }

  private record MetaFile(String text, Properties properties) {}

  private static MetaFile loadMetaFile(Path file) throws IOException {
    try {
      String text = Files.readString(file);
      Properties properties = new Properties();
      properties.load(new StringReader(text));
      return new MetaFile(text, properties);
    } catch (IllegalArgumentException | java.nio.charset.CharacterCodingException e) {
      throw invalidProperty(file, "text in it");
    }
  }

  /** Reads the file and verifies its format version and checksum, but not its feature level. */
  private static DirectoryIdentity parse(Path directory) throws IOException {
    Path file = directory.resolve(FILE_NAME);
    MetaFile metaFile = loadMetaFile(file);
    Optional<String> formatError = findFormatError(directory, metaFile);
    if (formatError.isPresent()) {
      throw new StorageException(formatError.get());
    }
    Properties properties = metaFile.properties();
    OptionalInt broker =
        properties.getProperty(BROKER) == null
            ? OptionalInt.empty()
            : OptionalInt.of(parseInt(file, properties, BROKER));
    Optional<UUID> cluster =
        properties.getProperty(CLUSTER) == null
            ? Optional.empty()
            : Optional.of(parseUuid(file, properties, CLUSTER));

    return new DirectoryIdentity(
        parseInt(file, properties, FORMAT),
        parseUuid(file, properties, DIRECTORY),
        broker,
        cluster,
        parseGeneration(file, properties, GENERATION),
        parseGeneration(file, properties, REJECTED_GENERATION),
        parseFeatureLevel(file, properties));
  }

  private static long parseGeneration(Path file, Properties properties, String key) {
    String digits = properties.getProperty(key, "0").trim();
    if (!digits.matches("[0-9]{1,18}")) {
      throw invalidProperty(file, key);
    }
    return Long.parseLong(digits);
  }

  private static FeatureLevel parseFeatureLevel(Path file, Properties properties) {
    if (properties.getProperty(LEVEL) == null) {
      return FeatureLevel.NONE;
    }
    return new FeatureLevel(
        parseInt(file, properties, LEVEL), properties.getProperty(LEVEL_SINCE, ""));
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
    if (rejectedGeneration > 0) {
      text.append(REJECTED_GENERATION).append('=').append(rejectedGeneration).append('\n');
    }
    String checksum = checksum(text.toString());
    text.append(CHECKSUM).append('=').append(checksum).append('\n');
    DurableFiles.replace(
        directory.resolve(FILE_NAME),
        ByteBuffer.wrap(text.toString().getBytes(StandardCharsets.UTF_8)));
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

  private static int parseInt(Path file, Properties properties, String key) {
    try {
      return Integer.parseInt(properties.getProperty(key, "").trim());
    } catch (NumberFormatException e) {
      throw invalidProperty(file, key);
    }
  }

  private static UUID parseUuid(Path file, Properties properties, String key) {
    try {
      return UUID.fromString(properties.getProperty(key, "").trim());
    } catch (IllegalArgumentException e) {
      throw invalidProperty(file, key);
    }
  }

  /** Creates the exception for a property that is missing or invalid. */
  private static StorageException invalidProperty(Path file, String key) {
    return new StorageException(
        file + " has no valid " + key + ". Restore this file from a backup of the directory.");
  }
}
