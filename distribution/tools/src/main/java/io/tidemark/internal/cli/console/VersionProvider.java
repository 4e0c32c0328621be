package io.tidemark.internal.cli.console;

import io.tidemark.internal.version.BuildVersion;
import picocli.CommandLine.IVersionProvider;

/** Supplies Tidemark's version to picocli, for the {@code --version} option of every command. */
public final class VersionProvider implements IVersionProvider {
  @Override
  public String[] getVersion() {
    return new String[] {BuildVersion.CURRENT.toString()};
  }
}
