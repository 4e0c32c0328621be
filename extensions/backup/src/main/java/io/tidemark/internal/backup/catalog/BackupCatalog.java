package io.tidemark.internal.backup.catalog;

import io.tidemark.common.Backup;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.archive.store.StoreLimits;
import io.tidemark.internal.metadata.MetadataBatchCodec;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.version.UnsupportedFeatureLevelException;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists, reads, writes and deletes the backups in one object store. Each backup is represented by a
 * {@link BackupManifest}, which says which of the separately uploaded records belong to it. Methods
 * that access the store block.
 *
 * <p>Invariant: a manifest is written only when all of its records are in the store, so each object
 * {@code <cluster id>/cuts/<id>-<time>} is a complete backup. Manifests in {@code partial/} omit
 * topics that could not be backed up, and can only be used to restore individual topics.
 *
 * @param decoder decodes the metadata records in manifests; only the simulator replaces it
 */
public record BackupCatalog(ObjectStore store, Function<byte[], MetadataRecord> decoder) {

  private static final String COMPLETE = "/cuts/";
  private static final String PARTIAL = "/partial/";
  private static final String ID = "(\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{12})";
  private static final Pattern CLUSTER = Pattern.compile(ID + "/");
  private static final Pattern MANIFEST =
      Pattern.compile(ID + "/\\w+/(\\d{18})-(0|[1-9]\\d{0,17})");
  private static final Pattern PARTITION = Pattern.compile(ID + "/" + ID + "-(\\d{1,9})/");

  /**
   * The size of the first read of a manifest. The rest of a larger manifest is read only after
   * checking the size limit, so that it cannot exhaust the heap.
   */
  private static final int USUAL_MANIFEST_BYTES = 1 << 20;

  private static final String TOO_LARGE =
      "it exceeds the %s bytes that this node's heap allows for a backup manifest"
          .formatted(StoreLimits.MAX_METADATA_BYTES);

  public BackupCatalog(ObjectStore store) {
    this(store, MetadataBatchCodec::decodeIfSupported);
  }

  /**
   * Lists the complete backups of all clusters in the store, from the oldest timestamp to the
   * newest.
   */
  public List<Backup> list() {
    return clusters().stream()
        .flatMap(it -> list(it).stream())
        .sorted(Comparator.comparingLong(Backup::timeMs))
        .toList();
  }

  /** Lists the clusters that have a folder in the store. */
  public List<UUID> clusters() {
    return matching(CLUSTER, store.listFolders(""))
        .map(it -> UUID.fromString(it.group(1)))
        .toList();
  }

  /**
   * Lists one cluster's complete backups in the order in which they were taken, even if a wrong
   * clock has given them timestamps in another order.
   */
  public List<Backup> list(UUID cluster) {
    return list(cluster, COMPLETE);
  }

  /** Lists one cluster's backups that omit some topics, in the order in which they were taken. */
  public List<Backup> listPartial(UUID cluster) {
    return list(cluster, PARTIAL);
  }

  private List<Backup> list(UUID cluster, String subfolder) {
    return matching(MANIFEST, store.list(cluster + subfolder, "", Integer.MAX_VALUE))
        .map(it -> new Backup(cluster, Long.parseLong(it.group(2)), Long.parseLong(it.group(3))))
        .toList();
  }

  /**
   * Lists a cluster's partitions that have a folder in the store, including those of deleted
   * topics.
   */
  public List<PartitionId> partitions(UUID cluster) {
    return matching(PARTITION, store.listFolders(cluster + "/"))
        .map(it -> new PartitionId(UUID.fromString(it.group(2)), Integer.parseInt(it.group(3))))
        .toList();
  }

  private static Stream<Matcher> matching(Pattern pattern, List<String> names) {
    return names.stream().map(pattern::matcher).filter(Matcher::matches);
  }

  public PartitionFolder folder(UUID cluster, PartitionId partition) {
    return PartitionFolder.of(store, cluster, partition.topicId(), partition.partition());
  }

  /** Reads the manifest of a complete or a partial backup. */
  public BackupManifest read(Backup backup) {
    try {
      return read(backup, COMPLETE);
    } catch (ObjectStoreException e) {
      if (e.isMissingOrDamaged() && listPartial(backup.clusterId()).contains(backup)) {
        return read(backup, PARTIAL);
      }
      throw e;
    }
  }

  /** Reads a backup's manifest, or returns null if it is missing or corrupt. */
  public @Nullable BackupManifest readIfIntact(Backup backup) {
    try {
      return read(backup);
    } catch (ObjectStoreException e) {
      if (e.isMissingOrDamaged()) {
        return null;
      }
      throw e;
    }
  }

  private BackupManifest read(Backup backup, String subfolder) {
    BackupManifest manifest = downloadManifest(nameOf(backup, subfolder));
    if (manifest == null || !manifest.backup().equals(backup)) {
      throw ObjectStoreException.damaged(
          store.urlOf(nameOf(backup, subfolder)),
          manifest == null ? "it has a wrong checksum" : "it has the content of another backup");
    }
    return manifest;
  }

  /** Downloads and decodes a manifest. Returns null if its checksum is wrong. */
  private @Nullable BackupManifest downloadManifest(String name) {
    ByteBuffer bytes = store.get(name, 0, USUAL_MANIFEST_BYTES);
    if (bytes.remaining() == USUAL_MANIFEST_BYTES) {
      if (store.get(name, StoreLimits.MAX_METADATA_BYTES, 1).hasRemaining()) {
        throw ObjectStoreException.damaged(store.urlOf(name), TOO_LARGE);
      }
      bytes = store.get(name, 0, StoreLimits.MAX_METADATA_BYTES);
    }
    try {
      return BackupManifest.decode(bytes, decoder);
    } catch (NewerFormatException | UnsupportedFeatureLevelException e) {
      throw e;
    } catch (OlderBackupFormatException e) {
      throw e.withLocation(store.urlOf(name));
    } catch (RuntimeException e) {
      // Anybody can compute a checksum, so a manifest with a correct one may still be malformed.
      throw ObjectStoreException.damaged(
          store.urlOf(name), "it is malformed (%.300s)".formatted(e));
    }
  }

  private void put(BackupManifest manifest, String subfolder) {
    String name = nameOf(manifest.backup(), subfolder);
    ByteBuffer bytes = manifest.encode();
    if (bytes.remaining() > StoreLimits.MAX_METADATA_BYTES) {
      throw new ObjectStoreException(
          "cannot write %s: %s. Give the nodes a larger heap"
              .formatted(store.urlOf(name), TOO_LARGE),
          null);
    }
    store.put(name, List.of(bytes));
  }

  public void write(BackupManifest manifest) {
    put(manifest, COMPLETE);
  }

  public void delete(Backup backup) {
    store.delete(nameOf(backup, COMPLETE));
  }

  public void writePartial(BackupManifest manifest) {
    put(manifest, PARTIAL);
  }

  public void deletePartial(Backup backup) {
    store.delete(nameOf(backup, PARTIAL));
  }

  private static String nameOf(Backup backup, String subfolder) {
    return String.format(
        Locale.ROOT, "%s%018d-%d", backup.clusterId() + subfolder, backup.id(), backup.timeMs());
  }
}
