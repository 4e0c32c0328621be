package io.tidemark.cli;

import io.tidemark.wire.BuildVersion;
import picocli.CommandLine.IVersionProvider;

/** The answer to {@code --version}. */
final class Version implements IVersionProvider {
  @Override
  public String[] getVersion() {
    return new String[] {"Tidemark " + BuildVersion.TEXT};
  }
}
