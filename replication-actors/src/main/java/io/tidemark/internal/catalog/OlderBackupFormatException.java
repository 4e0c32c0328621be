package io.tidemark.internal.catalog;

/**
 * An older build wrote this backup in a format that is no longer read. The backup is not damaged.
 */
final class OlderBackupFormatException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  OlderBackupFormatException(String difference) {
    super(
        "the backup has %s, from a build before the first release, so this version of Tidemark cannot read it. Restore it with the build that wrote it"
            .formatted(difference));
  }
}
