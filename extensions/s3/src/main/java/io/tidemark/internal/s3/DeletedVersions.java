package io.tidemark.internal.s3;

import java.util.List;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.DeleteMarkerEntry;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsResponse;
import software.amazon.awssdk.services.s3.model.ObjectVersion;

/**
 * Removes what deleted objects leave behind in a versioned bucket: their old versions, and a delete
 * marker each. Listings have to step over those, so a folder in which objects come and go would get
 * slower and slower.
 *
 * <p>Invariant: no object disappears or comes back. Only versions that were listed behind a delete
 * marker are removed, and the marker goes last.
 */
record DeletedVersions(S3Client s3, String bucket) {
  /**
   * Keeps one call within about two seconds at 200 ms a request, because the owner of a backup
   * folder answers no claim meanwhile. What it leaves, such as an earlier pile, goes in later
   * calls.
   */
  private static final int MAX_ENTRIES = 8;

  /** Removes the first few deleted objects whose keys have this prefix. */
  void removeBelow(String prefix) {
    ListObjectVersionsResponse page =
        s3.listObjectVersions(it -> it.bucket(bucket).prefix(prefix).maxKeys(MAX_ENTRIES));
    List<String> deletedKeys =
        page.deleteMarkers().stream()
            .filter(it -> Boolean.TRUE.equals(it.isLatest()) && it.key().startsWith(prefix))
            .map(DeleteMarkerEntry::key)
            .toList();
    for (ObjectVersion version : page.versions()) {
      if (deletedKeys.contains(version.key())) {
        remove(version.key(), version.versionId());
      }
    }
    for (DeleteMarkerEntry marker : page.deleteMarkers()) {
      // The page's last key may have more versions, which only its latest marker hides.
      boolean mayHideVersions =
          Boolean.TRUE.equals(marker.isLatest()) && marker.key().equals(page.nextKeyMarker());
      if (deletedKeys.contains(marker.key()) && !mayHideVersions) {
        remove(marker.key(), marker.versionId());
      }
    }
  }

  private void remove(String key, String versionId) {
    s3.deleteObject(it -> it.bucket(bucket).key(key).versionId(versionId));
  }
}
