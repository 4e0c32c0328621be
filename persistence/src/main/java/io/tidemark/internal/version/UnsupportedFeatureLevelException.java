package io.tidemark.internal.version;

/** The metadata has a feature level that this build does not support. It is not damaged. */
public final class UnsupportedFeatureLevelException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  public UnsupportedFeatureLevelException(String message) {
    super(message);
  }
}
