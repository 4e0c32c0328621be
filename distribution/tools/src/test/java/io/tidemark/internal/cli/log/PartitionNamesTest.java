package io.tidemark.internal.cli.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.common.Compression;
import io.tidemark.internal.cli.console.ProgressBar;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.LeaderEpochStarted;
import io.tidemark.internal.metadata.MetadataRecordCodec;
import io.tidemark.internal.partition.actor.PartitionReplica;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicCreated;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.testkit.StoppedNodeLog;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PartitionNamesTest {
  private static final UUID ORDERS = new UUID(7, 7);

  @TempDir private Path dir;

  @Test
  void the_logs_of_a_node_are_listed_with_topic_and_partition() throws Exception {
    String metadata = PartitionReplica.persistenceId(PartitionId.METADATA, 1);
    String replica = PartitionReplica.persistenceId(new PartitionId(ORDERS, 3), 1);
    StoppedNodeLog log = new StoppedNodeLog(dir);
    log.change(metadata, state -> new BatchesAppended(topicCreated(), 0));
    log.change(replica, state -> new LeaderEpochStarted(0, 0));

    String text = list(TextInspectionOutput::new, new LogFilter(List.of(), List.of()));

    assertTrue(text.contains("cluster metadata (\"" + metadata + "\")\n"), text);
    assertTrue(text.contains("orders-3 (\"" + replica + "\")\n"), text);
    List<String> json =
        list(JsonInspectionOutput::new, new LogFilter(List.of(), List.of())).lines().toList();
    assertEquals(
        "orders-3",
        new ObjectMapper().readTree(json.get(json.size() - 1)).get("partition").asText());
  }

  @Test
  void a_topic_name_selects_only_the_partitions_of_that_topic() throws Exception {
    StoppedNodeLog log = new StoppedNodeLog(dir);
    log.change(
        PartitionReplica.persistenceId(PartitionId.METADATA, 1),
        state -> new BatchesAppended(topicCreated(), 0));
    for (PartitionId id :
        List.of(
            new PartitionId(ORDERS, 0),
            new PartitionId(ORDERS, 3),
            new PartitionId(new UUID(8, 8), 0))) {
      log.change(PartitionReplica.persistenceId(id, 1), state -> new LeaderEpochStarted(0, 0));
    }
    LogFilter filter = new LogFilter(List.of(), List.of("orders", "order"));

    String text = list(TextInspectionOutput::new, filter);

    assertThat(text)
        .contains("orders-0", "orders-3")
        .doesNotContain("cluster metadata", new UUID(8, 8).toString());
    assertThat(filter.hasFoundTopic("orders")).isTrue();
    assertThat(filter.hasFoundTopic("order")).isFalse();
  }

  private static ByteBuffer topicCreated() {
    byte[] record = MetadataRecordCodec.encode(new TopicCreated("orders", ORDERS, Map.of()));
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
    builder.append(0, null, ByteBuffer.wrap(record), List.of());
    return builder.build(0, 0);
  }

  private String list(Function<PrintStream, InspectionOutput> output, LogFilter filter)
      throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    InspectionOutput out = output.apply(new PrintStream(bytes, true, StandardCharsets.UTF_8));
    ProgressBar progress = new ProgressBar(new PrintStream(OutputStream.nullOutputStream()), false);
    new LogInspectionRun(
            InspectionOutput.Task.LIST, InspectionOutput.Range.ALL, filter, out, progress)
        .inspect(List.of(dir));
    return bytes.toString(StandardCharsets.UTF_8);
  }
}
