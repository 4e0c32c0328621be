package io.tidemark.internal.cli.console;

import io.tidemark.internal.version.BuildVersion;
import picocli.CommandLine.IVersionProvider;

/** The answer to {@code --version}. */
public final class VersionProvider implements IVersionProvider {
  @Override
  public String[] getVersion() {
    return new String[] {BuildVersion.CURRENT.toString()};
  }
}
