package io.tidemark.internal.backup.catalog;

/**
 * Thrown when a backup was written by a build before the first release, in a format that no release
 * reads. It lets callers tell such a backup from a corrupt one.
 */
public final class OlderBackupFormatException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  OlderBackupFormatException(int version) {
    super(
        "the backup has format version %s, from a build before the first release, so this version of Tidemark cannot read it. Restore it with the build that wrote it"
            .formatted(version));
  }

  private OlderBackupFormatException(String message, Throwable cause) {
    super(message, cause);
  }

  /** Adds which backup it is, because a store can also hold readable backups of other clusters. */
  OlderBackupFormatException withLocation(String url) {
    return new OlderBackupFormatException(
        "%s: %s. To use the backups of other clusters in this store, move this cluster's folder out of the store"
            .formatted(url, getMessage()),
        this);
  }
}
