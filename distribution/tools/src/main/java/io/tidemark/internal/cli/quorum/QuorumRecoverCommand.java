package io.tidemark.internal.cli.quorum;

import io.tidemark.cluster.internal.replica.ReplicaFiles;
import io.tidemark.internal.controller.recovery.ForcedQuorumRecovery;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.storage.directory.StorageDirectory;
import io.tidemark.internal.text.EscapingPrinter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;

/**
 * Implements {@code tidemark quorum recover}, the last resort when a majority of the controller
 * quorum's voters is permanently lost and no controller can be elected.
 *
 * <p>It makes one stopped node the only voter, by editing the metadata log in its storage directory
 * ({@link ForcedQuorumRecovery}). Metadata changes that this node had not received are lost, so
 * without {@code --force} the command only prints what is at risk.
 */
@CommandLine.Command(
    name = "recover",
    description = {
      "Makes a stopped node the only voter, when most voters are lost for good.",
      "",
      "Without --force, it only shows what it would do, and what may be lost. Run it so on each"
          + " node that is left. Then run it with --force on ONE node: that with the highest epoch,"
          + " and then the highest offset.",
      "",
      "Afterwards, start all nodes. Empty nodes may replace the lost ones."
    })
final class QuorumRecoverCommand implements Callable<Integer> {
  private static final int MAX_NAMES = 20;

  @CommandLine.Mixin private StoppedNodeDirectory node;

  @CommandLine.Option(
      names = "--force",
      description = "Changes the directory. This cannot be undone.")
  private boolean force;

  @Override
  public Integer call() throws Exception {
    try (StoredQuorumLog log = node.openQuorumLog()) {
      LogState state = log.awaitState();
      MetadataImage image = log.readImage();
      StorageDirectory directory = log.storage().directory();
      int brokerId = directory.identity().brokerId().orElseThrow();
      RegisteredBroker self = image.brokers().get(brokerId);
      node.check(self != null, "its node has no metadata of a cluster yet; choose another node");

      EscapingPrinter.out()
          .println(
              "Node %s has the metadata up to epoch %s, offset %s. Its voters are %s."
                  .formatted(
                      brokerId,
                      state.lastEpoch(),
                      state.endOffset(),
                      state.voters().stream().map(Voter::id).toList()));
      printRisks(brokerId, image, log.storage().persistenceIds());
      if (!force) {
        EscapingPrinter.out()
            .println(
                "Nothing was changed. With --force, node %s becomes the only voter."
                    .formatted(brokerId));
        return 0;
      }
      long generation =
          ForcedQuorumRecovery.nextGeneration(
              directory.identity().generation(), Instant.now().toEpochMilli());
      // Record the new generation before changing the log. Otherwise, a crash in between would
      // leave the recovered quorum's epochs in a directory that still belongs to the old quorum.
      directory.recordGeneration(generation);
      log.makeOnlyVoter(image);
      EscapingPrinter.out()
          .println(
              "Node %s is the only voter of generation %s. Start it, and then all other nodes."
                  .formatted(brokerId, generation));
    }
    return 0;
  }

  /** Prints which metadata and partitions may be lost if this node becomes the only voter. */
  private static void printRisks(int brokerId, MetadataImage image, List<String> persistenceIds) {
    EscapingPrinter.out()
        .println("Later changes of topics, ACLs and settings are lost, if there were any.");
    EscapingPrinter.out()
        .println("Each partition continues with the longest log that its replicas report.");
    List<String> inSync = new ArrayList<>();
    List<String> behind = new ArrayList<>();
    List<String> elsewhere = new ArrayList<>();
    image
        .partitions()
        .forEach(
            (partition, state) -> {
              String description = image.nameOf(partition) + " on nodes " + state.replicas();
              if (state.hasAllCommittedRecords(brokerId)) {
                inSync.add(description);
              } else if (state.replicas().contains(brokerId)) {
                behind.add(description);
              } else {
                elsewhere.add(description);
              }
            });
    EscapingPrinter.out()
        .println("Partitions that were in sync here, as far as this node knows: " + inSync.size());
    printNames("Partitions that were not in sync here, and may lose their last records", behind);
    printNames(
        "Partitions without a replica here, which stay offline if their nodes are lost", elsewhere);
    printNames(
        "Logs of unknown topics, which stay on the disk",
        ReplicaFiles.parsePartitions(brokerId, persistenceIds).stream()
            .filter(it -> !image.topicsById().containsKey(it.topicId()) && !image.isDeleted(it))
            .map(image::nameOf)
            .toList());
  }

  /**
   * Prints a title with the number of names, followed by the first few names in alphabetical order.
   */
  private static void printNames(String title, List<String> names) {
    EscapingPrinter.out().println(title + ": " + names.size());
    names.stream()
        .sorted()
        .limit(MAX_NAMES)
        .forEach(name -> EscapingPrinter.out().println("  " + name));
    if (names.size() > MAX_NAMES) {
      EscapingPrinter.out().println("  and %s more".formatted(names.size() - MAX_NAMES));
    }
  }
}
