package io.tidemark.internal.cli.client;

import static io.tidemark.internal.cli.client.ClusterConnection.await;
import static java.util.stream.Collectors.joining;

import io.tidemark.client.NewTopic;
import io.tidemark.client.StartPosition;
import io.tidemark.client.TidemarkAdmin;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicDescription;
import io.tidemark.client.TopicPartition;
import io.tidemark.common.PartitionDescription;
import io.tidemark.internal.cli.console.Columns;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.text.EscapingPrinter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Implements {@code tidemark topics}. Settings go to the admin API as they were typed, so that the
 * controller alone decides which names and values are valid.
 */
@Command(
    name = "topics",
    description = "Lists, describes, creates, alters and deletes topics.",
    subcommands = {
      TopicsCommand.ListTopics.class,
      TopicsCommand.Describe.class,
      TopicsCommand.Create.class,
      TopicsCommand.Alter.class,
      TopicsCommand.Delete.class
    })
public final class TopicsCommand {
  @Command(name = "list", description = "Prints the name of each topic.")
  static final class ListTopics implements Callable<Integer> {
    @Mixin private ConnectionOptions options;

    @Option(names = "--internal", description = "Includes Tidemark's own topics.")
    private boolean includesInternal;

    @Override
    public Integer call() throws IOException {
      try (ClusterConnection cluster = options.connect()) {
        await(cluster.client().admin().listTopics()).keySet().stream()
            .filter(name -> includesInternal || !TopicName.isInternal(name))
            .forEach(EscapingPrinter.out()::println);
      }
      return 0;
    }
  }

  @Command(name = "describe", description = "Prints a topic's partitions and settings.")
  static final class Describe implements Callable<Integer> {
    @Mixin private ConnectionOptions options;

    @Parameters(paramLabel = "TOPIC", description = "The topic's name.")
    private String topic;

    @Override
    public Integer call() throws IOException {
      try (ClusterConnection cluster = options.connect()) {
        TopicDescription described = await(cluster.client().describeTopic(topic));
        EscapingPrinter.out().printf("Topic '%s', ID %s%n%n", topic, described.topicId());
        printPartitions(cluster.client(), described.partitions());
        Columns settings = new Columns("SETTING", "VALUE");
        new TreeMap<>(await(cluster.client().admin().describeTopicConfigs(topic)))
            .forEach(settings::add);
        EscapingPrinter.out().println();
        settings.print();
      }
      return 0;
    }

    private void printPartitions(TidemarkClient client, List<PartitionDescription> partitions) {
      Columns table = new Columns("PARTITION", "LEADER", "REPLICAS", "IN-SYNC", "START", "END");
      for (int number = 0; number < partitions.size(); number++) {
        PartitionDescription state = partitions.get(number);
        TopicPartition partition = new TopicPartition(topic, number);
        if (state.leader() == PartitionDescription.NO_LEADER) {
          table.add(number, "none", ids(state.replicas()), ids(state.isr()), "-", "-");
        } else {
          table.add(
              number,
              state.leader(),
              ids(state.replicas()),
              ids(state.isr()),
              PartitionOffsets.resolve(client, partition, new StartPosition.Earliest()),
              PartitionOffsets.resolve(client, partition, new StartPosition.Latest()));
        }
      }
      table.print();
    }

    private static String ids(List<Integer> brokers) {
      return brokers.isEmpty() ? "-" : brokers.stream().map(String::valueOf).collect(joining(","));
    }
  }

  @Command(name = "create", description = "Creates a topic.")
  static final class Create implements Callable<Integer> {
    @Mixin private ConnectionOptions options;

    @Parameters(paramLabel = "TOPIC", description = "The topic's name.")
    private String topic;

    @Option(
        names = "--partitions",
        paramLabel = "COUNT",
        description = "The number of partitions (default: ${DEFAULT-VALUE}).")
    private int partitions = 1;

    @Option(
        names = "--replicas",
        paramLabel = "COUNT",
        description = "The replicas of each partition (default: 3, or one on each node).")
    private int replicas = NewTopic.DEFAULT_REPLICAS;

    @Option(
        names = "--set",
        paramLabel = "NAME=VALUE",
        description = "A setting, such as retention-time=7d; repeatable.")
    private Map<String, String> settings = new LinkedHashMap<>();

    @Override
    public Integer call() throws IOException {
      NewTopic wanted = NewTopic.of(topic, partitions, replicas).withConfigs(settings);
      try (ClusterConnection cluster = options.connect()) {
        await(cluster.client().admin().createTopic(wanted));
      }
      EscapingPrinter.out().printf("Created topic '%s'.%n", topic);
      return 0;
    }
  }

  @Command(name = "alter", description = "Changes a topic's settings, or adds partitions.")
  static final class Alter implements Callable<Integer> {
    @Spec private CommandSpec spec;
    @Mixin private ConnectionOptions options;

    @Parameters(paramLabel = "TOPIC", description = "The topic's name.")
    private String topic;

    @Option(
        names = "--partitions",
        paramLabel = "COUNT",
        description = "The new number of partitions. Keys then map to other partitions.")
    private @Nullable Integer partitions;

    @Option(names = "--set", paramLabel = "NAME=VALUE", description = "A setting; repeatable.")
    private Map<String, String> settings = new LinkedHashMap<>();

    @Option(
        names = "--reset",
        paramLabel = "NAME",
        description = "A setting that returns to its default; repeatable.")
    private List<String> resets = new ArrayList<>();

    @Override
    public Integer call() throws IOException {
      boolean changesSettings = !settings.isEmpty() || !resets.isEmpty();
      if (!changesSettings && partitions == null) {
        throw new ParameterException(
            spec.commandLine(), "--set, --reset or --partitions is missing");
      }
      try (ClusterConnection cluster = options.connect()) {
        TidemarkAdmin admin = cluster.client().admin();
        // The settings come first, so that a mistyped one prevents the change that is permanent.
        if (changesSettings) {
          await(admin.alterTopicConfigs(topic, settings, resets));
          EscapingPrinter.out().printf("Changed the settings of topic '%s'.%n", topic);
        }
        if (partitions != null) {
          await(admin.createPartitions(topic, partitions, List.of()));
          EscapingPrinter.out().printf("Topic '%s' has %s partitions.%n", topic, partitions);
        }
      }
      return 0;
    }
  }

  @Command(name = "delete", description = "Deletes a topic with all its records.")
  static final class Delete implements Callable<Integer> {
    @Mixin private ConnectionOptions options;

    @Parameters(paramLabel = "TOPIC", description = "The topic's exact name.")
    private String topic;

    @Option(names = "--yes", description = "Confirms the deletion, which cannot be undone.")
    private boolean isConfirmed;

    @Override
    public Integer call() throws IOException {
      try (ClusterConnection cluster = options.connect()) {
        if (!isConfirmed) {
          await(cluster.client().describeTopic(topic));
          EscapingPrinter.err()
              .printf(
                  "Nothing was deleted. To delete topic '%s' with all its records, add --yes.%n",
                  topic);
          return 1;
        }
        await(cluster.client().admin().deleteTopic(topic));
      }
      EscapingPrinter.out().printf("Deleted topic '%s'.%n", topic);
      return 0;
    }
  }
}
