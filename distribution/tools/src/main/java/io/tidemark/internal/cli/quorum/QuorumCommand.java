package io.tidemark.internal.cli.quorum;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.quorum.EpochLimits;
import io.tidemark.internal.text.EscapingPrinter;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/**
 * Implements {@code tidemark quorum}, whose subcommands edit the controller quorum's log in the
 * storage directory of a stopped node. This class contains {@code repair}, which replaces a
 * corrupt, impossibly high election epoch that keeps the node out of the quorum. The other
 * subcommands rebuild a quorum that has lost most of its voters ({@link QuorumRecoverCommand}), and
 * turn copied disks into an independent cluster ({@link QuorumForkCommand}).
 */
@Command(
    name = "quorum",
    description = "Repairs a node's part in the controller quorum while the node is stopped.",
    subcommands = {QuorumCommand.Repair.class, QuorumRecoverCommand.class, QuorumForkCommand.class})
public final class QuorumCommand implements Runnable {
  @CommandLine.Spec private CommandSpec spec;

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "repair, recover or fork is missing");
  }

  @Command(
      name = "repair",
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
    @CommandLine.Mixin private StoppedNodeDirectory node;

    @Override
    public Integer call() throws Exception {
      try (StoredQuorumLog log = node.openQuorumLog()) {
        LogState state = log.awaitState();
        int storedEpoch = state.vote().epoch();
        if (EpochLimits.isDamaged(state)) {
          int repairedEpoch = EpochLimits.repairedEpoch(state);
          log.write(
              new LogEvent.VoteRecorded(
                  new LogEvent.QuorumVote(
                      repairedEpoch,
                      /* leaderId= */ -1,
                      /* votedFor= */ -1,
                      /* votedDirectory= */ null)));
          EscapingPrinter.out()
              .println(
                  "%s: replaced the damaged quorum epoch %s by %s; the node can be started"
                      .formatted(node.directory(), storedEpoch, repairedEpoch));
        } else {
          EscapingPrinter.out()
              .println(
                  "%s: quorum epoch %s is sound; nothing was changed"
                      .formatted(node.directory(), storedEpoch));
        }
      }
      return 0;
    }
  }
}
