package io.tidemark.internal.version;

/**
 * Thrown when the cluster's metadata has a {@link FeatureLevel} (format version) that this release
 * of Tidemark does not support. The data is intact, so the remedy is to run a suitable release
 * instead of repairing the log.
 */
public final class UnsupportedFeatureLevelException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  public UnsupportedFeatureLevelException(String message) {
    super(message);
  }
}
