package io.tidemark.internal.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.StartPosition;
import io.tidemark.client.Subscriptions;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.common.Header;
import io.tidemark.processes.Polling;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the commands topics, groups, produce and consume in this JVM, against one node. */
@Tag("long")
class RecordCommandsTest {
  @RegisterExtension static final TidemarkTestKit CLUSTER = TidemarkTestKit.singleNode();

  private static final String THREE_DAYS =
      """
      {"value":"a","timestamp":"2020-01-01T00:00:00Z"}
      {"value":"b","timestamp":"2020-01-02T00:00:00Z"}
      {"value":"c","timestamp":"2020-01-03T00:00:00Z"}
      """;

  @TempDir private Path dir;

  @Test
  void a_copy_through_json_has_the_same_keys_values_headers_times_and_tombstones()
      throws IOException {
    CLUSTER.createTopic("original", 1);
    CLUSTER.createTopic("copy", 1);
    List<ByteBuffer> contents =
        Arrays.asList(
            null,
            ByteBuffer.allocate(0),
            ByteBuffer.wrap("Tür\r\n\u001b[2J".getBytes(UTF_8)),
            ByteBuffer.wrap(new byte[] {0, -1, -128}),
            // JSON needs six characters for each of these bytes.
            ByteBuffer.allocate(250_000));
    var producer =
        Producer.create(
            ProducerSettings.create(
                CLUSTER.client(), Serializer.byteBuffer(), Serializer.byteBuffer()));
    List<ProducerRecord<ByteBuffer, ByteBuffer>> expected = new ArrayList<>();
    for (ByteBuffer key : contents) {
      for (ByteBuffer value : contents) {
        var headers = List.of(new Header("h", key), new Header("h", value));
        producer.send(new ProducerRecord<>("original", 0, expected.size(), key, value, headers));
        expected.add(new ProducerRecord<>("copy", 0, expected.size(), key, value, headers));
      }
    }
    producer.close().toCompletableFuture().join();

    succeed("produce copy --json " + fileOf(succeed("consume original --json --to-end")));

    assertThat(
            Consumer.replaySource(consumerSettings(), "copy", new StartPosition.Earliest())
                .map(
                    it ->
                        new ProducerRecord<>(
                            "copy", 0, it.timestamp(), it.key(), it.value(), it.headers()))
                .runWith(Sink.seq(), CLUSTER.system())
                .toCompletableFuture()
                .join())
        .isEqualTo(expected);
  }

  @Test
  void consume_starts_and_stops_where_its_options_say() throws IOException {
    CLUSTER.createTopic("days", 1);
    succeed("produce days --json " + fileOf(THREE_DAYS));

    Map.of(
            "--to-end", "a\nb\nc\n",
            "--from beginning --count 2", "a\nb\n",
            "--from 1 --to-end", "b\nc\n",
            "--from 1 --partition 0 --count 1", "b\n",
            "--from 3 --partition 0 --to-end", "",
            "--from end --to-end", "",
            "--from 2020-01-02T02:00+02:00 --to-end", "b\nc\n",
            "--from 2021-01-01T00:00:00Z --to-end", "",
            "--to-end --count 9", "a\nb\nc\n",
            "--count 0", "")
        .forEach(
            (options, lines) ->
                assertThat(succeed("consume days " + options)).as(options).isEqualTo(lines));
  }

  @Test
  void records_are_keyed_by_a_json_field_and_keep_their_order_for_each_key() throws IOException {
    succeed("topics create readings --partitions 3");
    String input = "\uFEFF{\"van\":\"a\",\"n\":1}\r\n\r\n{\"van\":7}\r\n{\"van\":\"a\",\"n\":2}";

    CommandResult load = run("produce readings --key-field van " + fileOf(input));

    assertThat(load)
        .isEqualTo(new CommandResult(0, "", "Stored 3 records in topic 'readings': lines 1-4.\n"));
    assertThat(succeed("consume readings --to-end --key-separator \\t").lines())
        .hasSize(3)
        .contains("7\t{\"van\":7}")
        .containsSubsequence("a\t{\"van\":\"a\",\"n\":1}", "a\t{\"van\":\"a\",\"n\":2}");
  }

  @Test
  void a_load_stops_at_invalid_bytes_and_reads_them_with_the_right_encoding() throws IOException {
    CLUSTER.createTopic("doors", 1);
    Path file = Files.write(dir.resolve("latin"), "a\nb\nTür\nc\n".getBytes(ISO_8859_1));

    assertThat(fail("produce doors " + file))
        .contains(
            "line 3: the byte 0xFC",
            "2 records in topic 'doors': lines 1-2.",
            "Not stored: everything from line 3 on.");
    succeed("produce doors --encoding windows-1252 " + file);
    assertThat(succeed("consume doors --to-end")).isEqualTo("a\nb\na\nb\nTür\nc\n");
  }

  @Test
  void a_load_stops_at_a_record_that_exceeds_the_size_limit() throws IOException {
    CLUSTER.createTopic("sizes", 1);

    assertThat(fail("produce sizes " + fileOf("a\n" + "x".repeat(1_500_000) + "\nb\n")))
        .contains(
            "line 2: MESSAGE_TOO_LARGE",
            "'sizes': line 1.",
            "Not stored: line 2, and everything from line 3 on.");
    assertThat(succeed("consume sizes --to-end")).isEqualTo("a\n");
  }

  @Test
  void the_summary_counts_exactly_the_stored_lines_after_the_broker_rejects_one()
      throws IOException {
    CLUSTER.createTopic("latest", 2, Map.of("cleanup-policy", "compact"));
    String keyed = "{\"key\":\"k\",\"value\":\"v\"}\n".repeat(100);

    String error = fail("produce latest --json " + fileOf(keyed + "{\"value\":\"v\"}\n" + keyed));

    long stored = succeed("consume latest --to-end").lines().count();
    assertThat(error)
        .contains(
            "line 101: INVALID_RECORD", "Stored " + stored + " records", "Not stored: line 101");
  }

  @Test
  void a_topic_is_created_altered_and_deleted_only_with_confirmation() {
    succeed(
        "topics create life --partitions 2 --set cleanup-policy=compact,delete --set max-message-bytes=5000");
    assertThat(succeed("topics describe life"))
        .containsPattern("(?m)^1 +1 +1 +1 +0 +0$")
        .contains("5000");

    fail("topics alter life --partitions 9 --set nonsense=1");
    succeed(
        "topics alter life --partitions 3 --set cleanup-policy=delete --reset max-message-bytes");
    assertThat(succeed("topics describe life"))
        .containsPattern("(?m)^2 .*\n\n")
        .containsPattern("cleanup-policy +delete")
        .doesNotContainPattern("max-message-bytes +5000");

    assertThat(fail("topics delete life")).contains("Nothing was deleted", "--yes");
    assertThat(succeed("topics list").lines())
        .contains("life")
        .noneMatch(name -> name.startsWith("__"));
    succeed("topics delete life --yes");
    assertThat(succeed("topics list").lines()).doesNotContain("life");
  }

  @Test
  void a_group_is_reset_only_with_confirmation_and_without_members() throws IOException {
    CLUSTER.createTopic("bills", 1);
    succeed("produce bills --json " + fileOf(THREE_DAYS));
    succeed("groups reset billing --topic bills --to 1 --yes");

    CommandResult preview = run("groups reset billing --topic bills --to end");
    assertThat(preview.exitCode()).isEqualTo(1);
    assertThat(preview.output()).containsPattern("bills +0 +1 +3");
    assertThat(fail("groups reset billing --topic bills --to 4 --yes")).contains("ends at 3");
    assertThat(succeed("groups describe billing")).containsPattern("bills +0 +1 +3 +2 +-");
    assertThat(succeed("groups list")).containsPattern("billing +EMPTY");

    succeed("groups reset billing --topic bills --to 2020-01-03T00:00:00Z --yes");
    var member =
        Consumer.plainSource(
                consumerSettings().withGroupId("billing"), Subscriptions.topics("bills"))
            .toMat(Sink.ignore(), Keep.left())
            .run(CLUSTER.system());
    Polling.until(
        "a member", () -> succeed("groups describe billing"), it -> it.contains("members 1"));
    assertThat(fail("groups reset billing --topic bills --to beginning --yes"))
        .contains("has members");
    assertThat(succeed("groups describe billing")).containsPattern("bills +0 +2 +3 +1 ");
    member.shutdown().toCompletableFuture().join();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          produce missing                            | topic 'missing': this topic does not exist
          consume missing                            | topic 'missing': this topic does not exist
          topics describe missing                    | topic 'missing': this topic does not exist
          topics delete missing --yes                | topic 'missing': this topic does not exist
          topics create two                          | TOPIC_ALREADY_EXISTS
          topics alter two                           | --set, --reset or --partitions is missing
          groups describe missing                    | group 'missing' has neither members nor offsets
          groups reset g --topic two --to 0 --yes    | add --partition
          consume two --from 0                       | add --partition
          consume two --from 5 --partition 1         | starts at 0 and ends at 0
          consume two --partition 2                  | the partitions 0 to 1
          consume two --from 2020-01-01T00:00        | a time with its zone
          produce two no-such-file                   | no-such-file: no such file
          produce two --json --key-field id          | choose one of
          """)
  void a_mistake_gets_one_line_that_names_it(String command, String message) {
    CLUSTER.client().ensureTopic(NewTopic.of("two", 2)).toCompletableFuture().join();

    assertThat(fail(command)).contains(message).hasLineCount(1);
  }

  @Test
  void one_reachable_address_suffices_and_none_is_an_error() throws IOException {
    String closed = "127.0.0.1:" + FreePorts.find(1).getFirst();

    assertThat(CommandResult.of("topics", "list", "--bootstrap", closed).error())
        .contains("no connection to the broker at " + closed, "tidemark.ports.client");
    assertThat(run("topics list --bootstrap " + closed).exitCode()).isZero();
  }

  private static ConsumerSettings<ByteBuffer, ByteBuffer> consumerSettings() {
    return ConsumerSettings.create(
        CLUSTER.client(), Deserializer.byteBuffer(), Deserializer.byteBuffer());
  }

  private Path fileOf(String text) throws IOException {
    return Files.writeString(Files.createTempFile(dir, "input", ".txt"), text);
  }

  private static CommandResult run(String command) {
    return CommandResult.of(
        (command + " --bootstrap " + CLUSTER.addresses().getFirst()).split(" "));
  }

  private static String succeed(String command) {
    CommandResult result = run(command);
    assertThat(result.exitCode()).as("%s: %s", command, result.error()).isZero();
    return result.output();
  }

  private static String fail(String command) {
    CommandResult result = run(command);
    assertThat(result.exitCode()).as("%s: %s", command, result.output()).isNotZero();
    return result.error();
  }
}
