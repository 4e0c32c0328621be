package io.tidemark.internal.cli.quorum;

import io.tidemark.internal.inspect.StorageInspection;
import io.tidemark.internal.storage.check.ReadOnlyStorage.UsageState;
import io.tidemark.internal.storage.directory.DirectoryIdentity;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine;

/**
 * The {@code DIR} argument of the {@code tidemark quorum} commands, which edit a node's cluster
 * metadata offline. Before it opens the metadata log, it checks that the path is a storage
 * directory, that it contains such a log, and that no running node is using it.
 */
final class StoppedNodeDirectory {
  @CommandLine.Spec(CommandLine.Spec.Target.MIXEE)
  private CommandLine.Model.CommandSpec spec;

  @CommandLine.Parameters(
      paramLabel = "DIR",
      description = "The node's storage directory (tidemark.storage.directory).")
  private Path directory;

  /**
   * Creates an instance for a command that takes several directories, and so cannot use this class
   * as a mixin.
   */
  static StoppedNodeDirectory of(CommandLine.Model.CommandSpec spec, Path directory) {
    StoppedNodeDirectory node = new StoppedNodeDirectory();
    node.spec = spec;
    node.directory = directory;
    return node;
  }

  Path directory() {
    return directory;
  }

  /**
   * Opens the node's metadata log, which the caller must close. Fails with a usage error if the
   * directory is in use or has no such log.
   */
  StoredQuorumLog openQuorumLog() throws IOException {
    check(StorageInspection.isStorageDirectory(directory), "not a storage directory of a node");
    StorageInspection storage = StorageInspection.open(directory);
    check(storage.usageState() != UsageState.IN_USE, "in use; stop its node first");
    int brokerId = DirectoryIdentity.read(directory).brokerId().orElse(-1);
    check(
        storage.persistenceIds().contains(StoredQuorumLog.persistenceIdOf(brokerId)),
        "its node was never part of a quorum");
    return new StoredQuorumLog(directory, brokerId);
  }

  /** Fails the command with a usage error that names this directory, unless the condition holds. */
  void check(boolean condition, String message) {
    if (!condition) {
      throw new CommandLine.ParameterException(spec.commandLine(), directory + ": " + message);
    }
  }
}
