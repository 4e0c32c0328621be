package io.tidemark.bench.workload;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.bench.harness.ClusterOptions;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.common.Acks;
import io.tidemark.internal.cli.local.AcksOption;
import io.tidemark.serialization.Serializer;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Option;

/**
 * The command-line options of benchmarks that write to a topic: record size, partition count, acks,
 * batch size and linger time. It also creates the corresponding producer settings.
 */
public final class LoadOptions {
  private static final int MAX_SIZE = 1_000_000;
  private static final int MAX_PARTITIONS = 1_000;
  private static final int MAX_LINGER = 10_000;
  private static final Config DEFAULTS =
      ConfigFactory.defaultReference().getConfig(ProducerSettings.CONFIG_PATH);

  /** The limit for unacknowledged bytes. The producer's buffer is four times as large. */
  static final long MEMORY = 32L << 20;

  @Option(
      names = "--size",
      paramLabel = "BYTES",
      description = "Size of each record's value (default: ${DEFAULT-VALUE}).")
  private int size;

  @Option(
      names = "--partitions",
      paramLabel = "N",
      description =
          "Number of partitions, written to round-robin, with three replicas each (default:"
              + " ${DEFAULT-VALUE}).")
  private int partitions;

  @Option(names = "--acks", description = "all, leader or none (default: ${DEFAULT-VALUE}).")
  private String acks = "all";

  @Option(
      names = "--batch",
      paramLabel = "BYTES",
      description = "The producer's batch-size (default: ${DEFAULT-VALUE}).")
  private int batch = DEFAULTS.getBytes("batch-size").intValue();

  @Option(
      names = "--linger",
      paramLabel = "MS",
      description =
          "How long a record may wait for others, in milliseconds (default: ${DEFAULT-VALUE}).")
  private int linger = (int) DEFAULTS.getDuration("linger").toMillis();

  private Acks parsedAcks;

  /**
   * @param partitions the default
   */
  public LoadOptions(int partitions) {
    this(partitions, 1_024);
  }

  /**
   * @param partitions the default
   * @param size the same
   */
  public LoadOptions(int partitions, int size) {
    this.partitions = partitions;
    this.size = size;
  }

  /** Validates and parses the options. Call this before using them. */
  public void check(ClusterOptions cluster) {
    cluster.require("--size", size, 1, MAX_SIZE);
    cluster.require("--partitions", partitions, 1, MAX_PARTITIONS);
    cluster.require("--batch", batch, 1_024, 1 << 20);
    cluster.require("--linger", linger, 0, MAX_LINGER);
    parsedAcks = AcksOption.parse(acks, cluster::wrong);
  }

  public void addTo(Map<String, Object> parameters) {
    parameters.put("size", size);
    parameters.put("partitions", partitions);
    parameters.put("acks", parsedAcks.name().toLowerCase(Locale.ROOT));
    parameters.put("batch", batch);
    parameters.put("linger", linger);
  }

  public Acks acks() {
    return parsedAcks;
  }

  /** Creates a new producer that writes to the topic without transactions. */
  public RecordWriter.Target target(TidemarkClient client, String topic) {
    return new RecordWriter.Target(Producer.create(settings(client)), topic, size, 0);
  }

  public ProducerSettings<ByteBuffer, ByteBuffer> settings(TidemarkClient client) {
    // The load never changes a buffer that it has sent.
    Serializer<ByteBuffer> shared = (topic, data) -> data;
    return ProducerSettings.create(client, shared, shared)
        .withAcks(parsedAcks)
        .withBatchSize(batch)
        .withLinger(Duration.ofMillis(linger))
        .withBufferMemory(4 * MEMORY);
  }

  public int size() {
    return size;
  }

  public int partitions() {
    return partitions;
  }

  /** Creates the limit for one writer, given how many writers share the memory. */
  public InFlightLimit inFlightLimit(int writers) {
    return new InFlightLimit(MEMORY / writers, size);
  }
}
