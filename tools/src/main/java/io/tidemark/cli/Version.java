package io.tidemark.cli;

import io.tidemark.version.Build;
import picocli.CommandLine.IVersionProvider;

/** The answer to {@code --version}. */
final class Version implements IVersionProvider {
  @Override
  public String[] getVersion() {
    return new String[] {Build.CURRENT.toString()};
  }
}
