package io.tidemark.internal.cli;

import picocli.CommandLine;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * Lists the commands in {@code tidemark --help}, grouped by task and with one line for each.
 * Picocli's own list has no groups, and lacks the commands that only the start script knows.
 */
final class CommandOverview {
  private static final String TEXT =
      """

      Get started:
        demo                 Start a local cluster, kill a node, and check the data.
        node                 Run one node in the foreground.
        status               Show whether a cluster is healthy, and what to do if not.

      Work with topics:
        topics               List, describe, create, alter or delete topics.
        groups               List or describe consumer groups, or reset their offsets.
        produce              Write the lines of a file to a topic.
        consume              Print the records of a topic.

      Inspect data:
        partition            Draw the logs of a partition's replicas, with their lag.
        machine              Show a state machine, or retry or discard a failed timer.
        history              Print the events and the durable state of an entity.
        log                  List, dump or verify the logs in a storage directory.

      Back up and restore:
        backup               Take a backup now, or list or verify the backups.
        restore              Restore a cluster or one topic from a backup.

      Repair:
        release-lock         Take a lock from its holder.
        quorum               Repair, recover or fork the quorum of stopped nodes.

      Finish an upgrade:
        raise-feature-level  Enable a new release's features, which prevents rollback.
        remove-machine-type  Permanently delete all state machines of an unused type.

      Get help:
        help                 Show a command's options, as in 'tidemark help node'.
        completion           Print a script for tab completion in Bash and Zsh.

      Run Apache Kafka's own tools against the Kafka port, for example:
        kafka-topics         Create, describe, change or delete topics.

      Measure and test Tidemark (only with the sources):
        bench                Run benchmarks on a local cluster.
        chaos                Inject faults into real nodes under load.
        simulate             Run clusters with random faults in virtual time.
      """;

  private CommandOverview() {}

  /** Replaces the list in the help of the top-level command. Subcommands keep picocli's list. */
  static void install(CommandLine root) {
    root.getCommandSpec().usageMessage().commandListHeading("");
    root.getHelpSectionMap()
        .put(
            UsageMessageSpec.SECTION_KEY_COMMAND_LIST,
            help -> TEXT.replace("\n", System.lineSeparator()));
  }
}
