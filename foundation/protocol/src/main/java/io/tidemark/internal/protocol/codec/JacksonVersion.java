package io.tidemark.internal.protocol.codec;

import com.fasterxml.jackson.core.json.PackageVersion;

/**
 * Tells which features the Jackson on the class path has. The application chooses that version, and
 * it may be as old as 2.13. Code that uses a later feature must check here first, and must read and
 * write the same bytes without the feature.
 */
public final class JacksonVersion {
  private static final int MINOR = PackageVersion.VERSION.getMinorVersion();

  /** Whether parsers limit the length of strings and numbers. */
  public static final boolean LIMITS_VALUES = MINOR >= 15;

  /** Whether parsers limit the length of field names, and generators limit nesting. */
  public static final boolean LIMITS_STRUCTURE = MINOR >= 16;

  private JacksonVersion() {}

  /**
   * Checks that Jackson is new enough. Maven selects an older version if one of the application's
   * own dependencies brings it, and Tidemark's messages would then fail only when they are sent.
   *
   * @throws IllegalStateException if the version is older than 2.13
   */
  public static void requireSupported() {
    if (MINOR < 13) {
      throw new IllegalStateException(
          "Tidemark needs Jackson 2.13 or later, but the class path has Jackson %s. Import tidemark-bom or jackson-bom in your build, so that all of Jackson's modules get a newer version"
              .formatted(PackageVersion.VERSION));
    }
  }
}
