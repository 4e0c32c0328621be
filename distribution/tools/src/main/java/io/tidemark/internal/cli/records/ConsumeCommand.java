package io.tidemark.internal.cli.records;

import static io.tidemark.internal.cli.client.ClusterConnection.await;

import akka.stream.javadsl.Source;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.StartPosition;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.internal.cli.client.ClusterConnection;
import io.tidemark.internal.cli.client.ConnectionOptions;
import io.tidemark.internal.cli.client.PartitionOffsets;
import io.tidemark.internal.cli.client.PartitionOption;
import io.tidemark.internal.cli.client.PositionConverter;
import io.tidemark.internal.cli.console.StandardStream;
import io.tidemark.serialization.Deserializer;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Defines the options of {@code tidemark consume}, and selects the records for a {@link
 * RecordPrinter}. It joins no group and commits nothing, so it never disturbs an application.
 */
@Command(
    name = "consume",
    description = {
      "Prints a topic's records, one on each line, and then waits for new ones.",
      "It joins no consumer group, and changes nothing."
    })
public final class ConsumeCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;
  @Mixin private ConnectionOptions options;
  @Mixin private PartitionOption partitions;

  @Parameters(paramLabel = "TOPIC", description = "The topic's name.")
  private String topic;

  @Option(
      names = "--from",
      paramLabel = "POSITION",
      defaultValue = "beginning",
      converter = PositionConverter.class,
      description = "Where to start: " + PositionConverter.ALLOWED + " (default: beginning).")
  private StartPosition start;

  @Option(names = "--to-end", description = "Stops after the records that exist at the start.")
  private boolean stopsAtEnd;

  @Option(names = "--count", paramLabel = "RECORDS", description = "Stops after so many records.")
  private long count = Long.MAX_VALUE;

  @Option(
      names = "--json",
      description = "Prints whole records as JSON Lines, which 'produce --json' reads.")
  private boolean isJson;

  @Option(
      names = "--key-separator",
      paramLabel = "TEXT",
      converter = KeySeparatorConverter.class,
      description = "Prints the key and this text before each value. \\t is a tab.")
  private @Nullable String keySeparator;

  @Override
  public Integer call() throws IOException, InterruptedException, ExecutionException {
    if (count < 0) {
      throw new ParameterException(spec.commandLine(), "--count " + count + " is below 0");
    }
    if (isJson && keySeparator != null) {
      throw new ParameterException(spec.commandLine(), "choose one of --json and --key-separator");
    }
    RecordFormatter formatter =
        isJson
            ? new RecordJsonFormatter()
            : new PlainFormatter(keySeparator, StandardStream.OUTPUT.isTerminal());
    try (ClusterConnection cluster = options.connect()) {
      // A consumer outlasts any outage, but a script that expects an end must not hang.
      Duration patience =
          stopsAtEnd ? cluster.settings().getDuration("tidemark.client.api-timeout") : null;
      return new RecordPrinter(formatter, patience)
          .print(records(cluster.client()).take(count), cluster.system());
    }
  }

  private Source<ConsumerRecord<byte[], byte[]>, ?> records(TidemarkClient client) {
    var settings = ConsumerSettings.create(client, Deserializer.bytes(), Deserializer.bytes());
    TopicPartition first = partitions.select(await(client.describeTopic(topic)), start).getFirst();
    if (start instanceof StartPosition.At) {
      // This rejects an offset outside of the log with the offsets that exist.
      PartitionOffsets.resolve(client, first, start);
    }
    if (partitions.isGiven()) {
      return stopsAtEnd
          ? Consumer.replaySource(settings, Map.of(first, start))
          : Consumer.plainSource(settings, Subscriptions.assignment(first, start));
    }
    return stopsAtEnd
        ? Consumer.replaySource(settings, topic, start)
        : Consumer.followingSource(settings, topic, start);
  }
}
