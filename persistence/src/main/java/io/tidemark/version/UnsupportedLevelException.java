package io.tidemark.version;

/** The metadata has a feature level that this build does not support. It is not damaged. */
public final class UnsupportedLevelException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  public UnsupportedLevelException(String message) {
    super(message);
  }
}
