package io.tidemark.record;

/**
 * A later release wrote this data in a format that this release cannot read. The data is not
 * damaged.
 */
public final class NewerVersionException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  private NewerVersionException(String what) {
    super(
        what
            + ". A later release of Tidemark wrote this data. It is not damaged; run that release to read it");
  }

  /**
   * @param what the name of the format, as in "log event"
   * @param known the latest version that this release can read
   * @throws NewerVersionException when the version is above the latest known one
   */
  public static void check(String what, int version, int known) {
    if (version > known) {
      throw new NewerVersionException(
          "%s has version %s, but this release reads versions up to %s"
              .formatted(what, version, known));
    }
  }

  /**
   * @param what the name of what has an unknown kind
   */
  public static NewerVersionException ofKind(String what, Object kind) {
    return new NewerVersionException("%s of unknown kind %s".formatted(what, kind));
  }
}
