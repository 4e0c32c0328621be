package io.tidemark.internal.cli.client;

import static io.tidemark.internal.cli.client.ClusterConnection.await;

import io.tidemark.client.GroupDescription;
import io.tidemark.client.GroupDescription.Progress;
import io.tidemark.client.StartPosition;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.internal.cli.console.Columns;
import io.tidemark.internal.text.EscapingPrinter;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code tidemark groups}, which shows consumer groups and moves their offsets. */
@Command(
    name = "groups",
    description = "Lists and describes consumer groups, and resets their offsets.",
    subcommands = {
      GroupsCommand.ListGroups.class,
      GroupsCommand.Describe.class,
      GroupsCommand.Reset.class
    })
public final class GroupsCommand {
  @Command(name = "list", description = "Prints each group with its state.")
  static final class ListGroups implements Callable<Integer> {
    @Mixin private ConnectionOptions options;

    @Override
    public Integer call() throws IOException {
      Columns table = new Columns("GROUP", "STATE");
      try (ClusterConnection cluster = options.connect()) {
        await(cluster.client().admin().listGroups()).forEach(table::add);
      }
      table.print();
      return 0;
    }
  }

  @Command(name = "describe", description = "Prints a group's offsets, lag and members.")
  static final class Describe implements Callable<Integer> {
    @Mixin private ConnectionOptions options;

    @Parameters(paramLabel = "GROUP", description = "The group's ID.")
    private String groupId;

    @Override
    public Integer call() throws IOException {
      try (ClusterConnection cluster = options.connect()) {
        print(await(cluster.client().admin().describeGroup(groupId)));
      }
      return 0;
    }

    private void print(GroupDescription group) {
      SortedMap<TopicPartition, Progress> partitions = new TreeMap<>(group.partitions());
      partitions.putAll(group.uncommittedPartitions());
      if (partitions.isEmpty() && group.members().isEmpty()) {
        throw new IllegalArgumentException(
            "group '%s' has neither members nor offsets; 'groups list' shows the groups"
                .formatted(groupId));
      }
      Map<TopicPartition, String> owners = new HashMap<>();
      group.members().forEach((member, owned) -> owned.forEach(it -> owners.put(it, member)));
      Columns table = new Columns("TOPIC", "PARTITION", "OFFSET", "END", "LAG", "MEMBER");
      partitions.forEach(
          (partition, progress) ->
              table.add(
                  partition.topic(),
                  partition.partition(),
                  offsetOf(progress),
                  progress.latest(),
                  progress.lag(),
                  owners.getOrDefault(partition, "-")));
      EscapingPrinter.out()
          .printf(
              "Group '%s': state %s, members %s, lag %s%n%n",
              groupId, group.state(), group.members().size(), group.lag());
      table.print();
    }
  }

  @Command(
      name = "reset",
      description = {
        "Sets the offsets from which a group continues in a topic. Stop its members first.",
        "Without --yes, it only prints the old and the new offsets."
      })
  static final class Reset implements Callable<Integer> {
    @Mixin private ConnectionOptions options;
    @Mixin private PartitionOption partitions;

    @Parameters(paramLabel = "GROUP", description = "The group's ID.")
    private String groupId;

    @Option(names = "--topic", required = true, paramLabel = "TOPIC", description = "The topic.")
    private String topic;

    @Option(
        names = "--to",
        required = true,
        paramLabel = "POSITION",
        converter = PositionConverter.class,
        description = "Where to continue: " + PositionConverter.ALLOWED + ".")
    private StartPosition position;

    @Option(names = "--yes", description = "Confirms that the group skips or repeats records.")
    private boolean isConfirmed;

    @Override
    public Integer call() throws IOException {
      try (ClusterConnection cluster = options.connect()) {
        return reset(cluster.client());
      }
    }

    private int reset(TidemarkClient client) {
      GroupDescription group = await(client.admin().describeGroup(groupId));
      if (!group.members().isEmpty()) {
        throw new IllegalStateException(
            "group '%s' has members, which would overwrite the offsets; stop its consumers first"
                .formatted(groupId));
      }
      Map<TopicPartition, Long> offsets = new HashMap<>();
      Columns table = new Columns("TOPIC", "PARTITION", "OLD", "NEW");
      for (var partition : partitions.select(await(client.describeTopic(topic)), position)) {
        long offset = PartitionOffsets.resolve(client, partition, position);
        offsets.put(partition, offset);
        table.add(
            topic, partition.partition(), offsetOf(group.partitions().get(partition)), offset);
      }
      table.print();
      if (!isConfirmed) {
        EscapingPrinter.err().println("Nothing was changed. To set these offsets, add --yes.");
        return 1;
      }
      await(client.admin().setGroupOffsets(groupId, offsets));
      EscapingPrinter.out().printf("Reset group '%s'.%n", groupId);
      return 0;
    }
  }

  private static String offsetOf(@Nullable Progress progress) {
    if (progress == null || progress.committed() < 0) {
      return "-";
    }
    return progress.committed() + (progress.isOutOfRange() ? " (out of range)" : "");
  }
}
