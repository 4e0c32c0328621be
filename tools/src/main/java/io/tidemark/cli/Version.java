package io.tidemark.cli;

/** The answer to {@code --version}. */
final class Version {
  static final String TEXT = "Tidemark 0.1.0";

  private Version() {}
}
