package io.tidemark.internal.record.encoding;

/**
 * A later release wrote this data in a format that this release cannot read. The data is not
 * damaged.
 */
public final class NewerFormatException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  private NewerFormatException(String description) {
    super(
        description
            + ". A later release of Tidemark wrote this data. It is not damaged; run that release to read it");
  }

  /**
   * Checks that this release can read the given version of a format.
   *
   * @param formatName the name of the format, as in "log event"
   * @param maxSupportedVersion the latest version that this release can read
   * @throws NewerFormatException when the version is above the latest known one
   */
  public static void checkVersion(String formatName, int version, int maxSupportedVersion) {
    if (version > maxSupportedVersion) {
      throw new NewerFormatException(
          "%s has version %s, but this release reads versions up to %s"
              .formatted(formatName, version, maxSupportedVersion));
    }
  }

  /**
   * Creates the exception for an entry whose type tag this release does not know.
   *
   * @param formatName the name of the format in which the unknown kind occurred, as in "log event"
   */
  public static NewerFormatException unknownKind(String formatName, Object kind) {
    return new NewerFormatException("%s of unknown kind %s".formatted(formatName, kind));
  }
}
