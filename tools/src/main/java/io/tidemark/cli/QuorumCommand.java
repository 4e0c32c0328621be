package io.tidemark.cli;

import io.tidemark.inspect.StorageInspection;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** Mends the part that a node's directory has in the controller quorum. */
@Command(
    name = "quorum",
    mixinStandardHelpOptions = true,
    version = Version.TEXT,
    description = "Repairs a node's part in the controller quorum while the node is stopped.",
    subcommands = QuorumCommand.Repair.class)
final class QuorumCommand implements Runnable {
  @CommandLine.Spec private CommandSpec spec;

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "repair is missing");
  }

  @Command(
      name = "repair",
      mixinStandardHelpOptions = true,
      version = Version.TEXT,
      description = {
        "Replaces a damaged quorum epoch in the storage directory of a stopped node.",
        "",
        "A damaged message can leave a node with an epoch that no election can have reached. The"
            + " node then warns that its quorum epoch is damaged, and takes no part in the quorum."
            + " This command gives it an epoch that the other voters accept, and in which it has"
            + " not voted. Records, voters and topics stay as they are. A sound epoch is not"
            + " changed.",
        "",
        "Repair each node that gives this warning. They need not be stopped at the same time."
      })
  static final class Repair implements Callable<Integer> {
    @CommandLine.Spec private CommandSpec spec;

    @Parameters(
        paramLabel = "DIR",
        description = "The node's storage directory (tidemark.storage.directory).")
    private Path directory;

    @Override
    public Integer call() throws Exception {
      check(StorageInspection.isStorage(directory), "not a storage directory of a node");
      StorageInspection storage = StorageInspection.open(directory);
      check(!storage.use().equals("in use"), "in use; stop its node first");
      Object broker = storage.identity().get("brokerId");
      String log = QuorumRepair.logOf(broker == null ? -1 : (Integer) broker);
      check(storage.persistenceIds().contains(log), "its node was never part of a quorum");
      QuorumRepair.Outcome outcome = QuorumRepair.run(directory, log);
      System.out.println(
          outcome.after() == outcome.before()
              ? "%s: quorum epoch %d is sound; nothing was changed"
                  .formatted(directory, outcome.before())
              : "%s: replaced the damaged quorum epoch %d by %d; the node can be started"
                  .formatted(directory, outcome.before(), outcome.after()));
      return 0;
    }

    private void check(boolean holds, String message) {
      if (!holds) {
        throw new ParameterException(spec.commandLine(), directory + ": " + message);
      }
    }
  }
}
