package io.tidemark.cluster.internal.join;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import io.tidemark.cluster.internal.TidemarkSettings;
import io.tidemark.common.StorageException;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.quorum.ClusterIdentityCheck;
import io.tidemark.internal.storage.directory.DirectoryIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Tells a starting node which Tidemark cluster it belongs to, before the node has read its copy of
 * the cluster metadata. It takes the cluster ID and the ID of the storage directory from that
 * directory's files, and the broker ID and voters from the settings. Nodes compare these values, so
 * that even a node that is still starting rejects peers from another cluster.
 */
public final class StartupIdentity {
  private StartupIdentity() {}

  /**
   * Creates the check with which a node that has no metadata yet accepts or rejects its peers.
   *
   * @param storedIdentity the storage directory's identity, or null if it has none yet
   * @param startsAfterJoin whether the application seems to start its node only after joining the
   *     Akka cluster, in which case the join cannot wait for the quorum's metadata
   */
  public static ClusterIdentityCheck createCheck(
      TidemarkSettings settings,
      String address,
      @Nullable DirectoryIdentity storedIdentity,
      boolean startsAfterJoin) {
    long generation = storedIdentity == null ? 0 : storedIdentity.generation();
    var self =
        new NodeIdentity(
            storedIdentity == null ? null : storedIdentity.clusterId().orElse(null),
            startsAfterJoin ? NodeIdentity.ANY_GENERATION : generation,
            null,
            settings.brokerId(),
            storedIdentity == null ? null : storedIdentity.directoryId(),
            address,
            NodeIdentity.hashesOf(settings.voters()),
            Long.MAX_VALUE,
            /* registered= */ null);
    return new ClusterIdentityCheck(self, MetadataImage.EMPTY, Map.of(), false, startsAfterJoin);
  }

  /**
   * Reads the identity without opening the node's storage. Returns empty if the settings are
   * invalid or the directory is unreadable.
   */
  static Optional<ClusterIdentityCheck> read(
      Config config, String address, boolean startsAfterJoin) {
    try {
      TidemarkSettings settings = TidemarkSettings.from(config);
      Path directory = Path.of(config.getString("tidemark.storage.directory").trim());
      boolean exists =
          settings.hasStorage() && Files.exists(directory.resolve(DirectoryIdentity.FILE_NAME));
      return Optional.of(
          createCheck(
              settings,
              address,
              exists ? DirectoryIdentity.read(directory) : null,
              startsAfterJoin));
    } catch (IOException | StorageException | ConfigException | IllegalArgumentException e) {
      // No need to report this: either this member runs no node, or Tidemark.get will fail with the
      // same error.
      return Optional.empty();
    }
  }
}
