package io.tidemark.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.common.Acl;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.Header;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Bob may read the topics whose names begin with "open". Node 1 serves his dashboard. */
@Tag("long")
class RecordsApiTest {
  private static final String KINDS = "topic=open-kinds&partition=0";
  private static final byte[] LARGE = new byte[1_000_000];
  private static final String LONG_KEY = "k".repeat(3_000);

  @RegisterExtension
  private static final TidemarkTestKit NODES =
      TidemarkTestKit.threeNodes()
          .withSettings(
              """
              tidemark.security { authorization = on, super-users = ["User:ANONYMOUS"] }
              akka.management.http { hostname = "127.0.0.1", port = 0 }
              """);

  private static DashboardClient bob;

  @BeforeAll
  static void fill() {
    new Random(1).nextBytes(LARGE);
    List<Header> headers = new ArrayList<>();
    headers.add(new Header("none", null));
    headers.add(new Header("n".repeat(1_500), ByteBuffer.wrap(LARGE, 0, 5_000)));
    IntStream.range(2, 1_000)
        .forEach(it -> headers.add(new Header("h" + it, UTF_8.encode("null"))));
    write(
        NewTopic.of("open-kinds", 1, 3),
        Stream.of(
            kind(null, null),
            kind(new byte[0], new byte[0]),
            kind(hex("0000002a"), hex("0001fffe")),
            kind(utf8("0x0000002a"), utf8("0x0001fffe")),
            kind(utf8("*"), utf8("\033[1m" + "日本語😀".repeat(1_000))),
            kind(utf8(LONG_KEY), utf8("a".repeat(5_000) + "\0")),
            new ProducerRecord<>("open-kinds", 0, 6, utf8("large"), LARGE, headers)));
    write(NewTopic.of("secret", 1, 3), Stream.of(new ProducerRecord<>("secret", utf8("x"))));

    var acls = new ArrayList<Acl>();
    acls.add(Acl.allow("User:bob", Operation.DESCRIBE, Acl.Resource.CLUSTER, Acl.CLUSTER));
    acls.add(Acl.allow("User:bob", Operation.DESCRIBE, Acl.Resource.TOPIC, "secret"));
    for (String name :
        List.of("mixed", "ordered", "wide", "gaps", "split", "silent", "heavy", "none", "kinds")) {
      acls.add(Acl.allow("User:bob", Operation.READ, Acl.Resource.TOPIC, "open-" + name));
    }
    join(NODES.client().admin().acls().create(acls));
    bob =
        DashboardClient.of(NODES.node(1), new TidemarkDashboard(NODES.node(1)).routes("bob", true));
    bob.await("record?" + KINDS + "&offset=6", it -> it.has("value"));
  }

  @Test
  void null_empty_text_and_binary_are_told_apart_by_the_whole_content() {
    List<JsonNode> records = readAll("topic=open-kinds&offset=0");

    assertThat(records)
        .extracting(it -> it.at("/value/kind").asText())
        .containsExactly("NULL", "EMPTY", "BINARY", "TEXT", "TEXT", "BINARY", "BINARY");
    assertArrayEquals(hex("0001fffe"), bytesOf(records.get(2).get("value")));
    assertArrayEquals(Arrays.copyOf(LARGE, 2_000), bytesOf(records.get(6).get("value")));
    assertEquals(LARGE.length, records.get(6).at("/value/size").asInt());
    assertEquals(1_000, records.get(6).get("headerCount").asInt());
  }

  @Test
  void a_search_in_one_partition_formats_the_records_and_says_what_it_leaves_out() {
    JsonNode records =
        bob.await("records?" + KINDS, it -> it.path("next").asInt() == 7).get("records");

    assertEquals(records.at("/2/value"), records.at("/3/value"));
    assertEquals("BINARY", records.at("/2/valueKind").asText());
    assertEquals("TEXT", records.at("/3/valueKind").asText());
    assertEquals(20, records.at("/6/headers").size());
    assertEquals(1_000, records.at("/6/headerCount").asInt());
  }

  @Test
  void a_record_has_all_its_headers_and_each_part_can_be_downloaded_whole() throws Exception {
    JsonNode headers = bob.get("record?" + KINDS + "&offset=6").get("headers");

    assertEquals(1_000, headers.size());
    assertEquals("NULL", headers.at("/0/value/kind").asText());
    assertArrayEquals(utf8("null"), bytesOf(headers.at("/999/value")));
    assertArrayEquals(LARGE, download("offset=6").body());
    assertArrayEquals(utf8(LONG_KEY), download("offset=5&part=key").body());
    assertArrayEquals(utf8("n".repeat(1_500)), download("offset=6&part=header-1-name").body());
    assertArrayEquals(Arrays.copyOf(LARGE, 5_000), download("offset=6&part=header-1-value").body());
    assertEquals(200, download("offset=1").statusCode());
    assertEquals(0, download("offset=1").body().length);
  }

  @Test
  void a_large_value_passes_the_limits_of_the_management_port() throws Exception {
    TidemarkManagement management = join(TidemarkManagement.start(NODES.node(1)));
    String url = "http://127.0.0.1:%s/tidemark/api/record-bytes?%s&offset=6";

    var response =
        send(HttpRequest.newBuilder(URI.create(url.formatted(management.port(), KINDS))));

    assertArrayEquals(LARGE, response.body());
    join(management.stop());
  }

  @Test
  void a_browser_may_only_save_a_download() throws Exception {
    assertThat(download("offset=3").headers().map())
        .containsEntry("content-type", List.of("application/octet-stream"))
        .containsEntry(
            "content-disposition", List.of("attachment; filename=\"open-kinds-0-3-value.bin\""))
        .containsEntry("x-content-type-options", List.of("nosniff"))
        .containsEntry("content-security-policy", List.of("default-src 'none'; sandbox"))
        .containsEntry("cache-control", List.of("no-store"));
  }

  @Test
  void finished_and_rejected_requests_do_not_use_up_the_limit_of_concurrent_reads()
      throws Exception {
    for (int i = 0; i < 20; i++) {
      assertEquals(200, download("offset=3").statusCode());
      assertEquals(404, download("offset=0").statusCode());
      assertEquals(400, status("records?topic=open-kinds&time=noon"));
    }
  }

  @Test
  void a_key_is_found_as_text_as_it_is_shown_and_by_its_bytes() throws Exception {
    String truncated = bob.get("records?" + KINDS + "&offset=5").at("/records/0/key").asText();
    HttpRequest.Builder longKey =
        requestTo("records?" + KINDS)
            .header(
                "Tidemark-Parameter-1",
                Base64.getEncoder().encodeToString(utf8("key=" + truncated)));

    assertThat(new String(send(longKey).body(), UTF_8)).contains("\"offset\":5");
    assertEquals(List.of("0-2", "0-3"), positions("topic=open-kinds&key=0x0000002a"));
    assertEquals(List.of(), positions("topic=open-kinds&key=0x2a"));
    assertEquals(List.of("0-2"), positions("topic=open-kinds&keyBytes=0x0000002A"));
    assertEquals(List.of("0-0"), positions("topic=open-kinds&keyBytes=null"));
    assertEquals(List.of("0-1"), positions("topic=open-kinds&keyBytes=0x"));
    assertEquals(List.of("0-5"), positions("topic=open-kinds&keyBytes=0x6b6b&keySize=3000"));
  }

  @Test
  void the_newest_records_of_all_partitions_come_first_and_previous_leads_back() {
    write(
        NewTopic.of("open-ordered", 3, 3),
        numbered("open-ordered", 400, it -> it % 7 % 3, it -> it));
    List<Integer> all = IntStream.range(0, 400).boxed().toList();

    assertEquals(all.reversed(), times(readAll("topic=open-ordered")));
    String fromTheMiddle = "topic=open-ordered&time=1970-01-01T00:00:00.300Z";
    assertEquals(all.subList(300, 400), times(readAll(fromTheMiddle)));
    String previous = page(fromTheMiddle).get("previous").asText();
    assertEquals(
        all.subList(0, 300).reversed(), times(readAll("topic=open-ordered&cursor=" + previous)));
  }

  @Test
  void paging_neither_skips_nor_repeats_records_whose_timestamps_are_equal_or_out_of_order() {
    Random random = new Random(2);
    write(
        NewTopic.of("open-mixed", 4, 3),
        numbered("open-mixed", 700, _ -> random.nextInt(3), _ -> random.nextInt(5)));

    assertThat(positions("topic=open-mixed")).hasSize(700).doesNotHaveDuplicates();
    assertThat(positions("topic=open-mixed&offset=0")).hasSize(700).doesNotHaveDuplicates();
    assertThat(positions("topic=open-mixed&key=k")).hasSize(700).doesNotHaveDuplicates();
  }

  @Test
  void a_request_reads_a_limited_number_of_partitions_and_names_the_rest() {
    write(NewTopic.of("open-wide", 34, 1), numbered("open-wide", 34, it -> it, it -> it));
    assertEquals(32, positions("topic=open-wide").size());

    assertEquals("32-33", page("topic=open-wide").get("morePartitions").asText());
    assertEquals(List.of("33-0", "32-0"), positions("topic=open-wide&partitions=32-33"));
  }

  @Test
  void the_newest_records_are_found_behind_an_aborted_transaction_which_stays_hidden()
      throws Exception {
    write(NewTopic.of("open-gaps", 1, 3), numbered("open-gaps", 3, _ -> 0, it -> it));
    var producer = Producer.create(producerSettings().withTransactionalId("gaps"));
    join(
        producer
            .transactAsync(
                transaction ->
                    CompletableFuture.allOf(
                            numbered("open-gaps", 600, _ -> 0, it -> it)
                                .map(it -> transaction.send(it).toCompletableFuture())
                                .toArray(CompletableFuture<?>[]::new))
                        .thenCompose(
                            _ -> CompletableFuture.failedFuture(new ArithmeticException())))
            .exceptionally(_ -> null));
    bob.await("records?topic=open-gaps&partition=0", it -> it.path("end").asInt() == 604);
    join(producer.close());

    assertEquals(List.of("0-2", "0-1", "0-0"), positions("topic=open-gaps"));
    assertEquals(404, status("record?topic=open-gaps&partition=0&offset=3"));
    assertEquals(404, status("record-bytes?topic=open-gaps&partition=0&offset=603"));
  }

  @Test
  void an_offline_partition_is_named_and_the_others_are_still_searched() throws Exception {
    write(
        NewTopic.assigned("open-split", List.of(List.of(3), List.of(1), List.of(2))),
        numbered("open-split", 3, it -> it, it -> it));
    NODES.kill(3);
    try {
      JsonNode found =
          bob.await("records?topic=open-split&key=k", it -> it.path("records").size() == 2);
      assertEquals(List.of("0"), found.get("unavailable").findValuesAsText("partition"));

      bob.await("records?topic=open-split", it -> it.toString().contains("it has no leader"));
      assertThat(bob.send("GET", "record?topic=open-split&partition=0&offset=0"))
          .returns(503, HttpResponse::statusCode)
          .returns(true, it -> it.body().contains("open-split-0 cannot be read"));
    } finally {
      NODES.restart(3);
      NODES.awaitReady(3);
      NODES.awaitInSync("open-kinds");
    }
  }

  @Test
  void a_dead_leader_that_no_controller_can_replace_is_named_after_a_timeout() {
    write(
        NewTopic.assigned("open-silent", List.of(List.of(3), List.of(3))),
        numbered("open-silent", 2, it -> it, it -> it));
    page("topic=open-silent");
    List.of(2, 3).forEach(NODES::kill);
    try {
      JsonNode found = bob.await("records?topic=open-silent", it -> it.has("unavailable"));

      assertThat(found.get("unavailable").findValuesAsText("reason"))
          .hasSize(2)
          .containsOnly("its leader has not answered in time");
    } finally {
      List.of(2, 3).forEach(NODES::restart);
      List.of(2, 3).forEach(NODES::awaitReady);
      NODES.awaitInSync("open-kinds");
    }
  }

  @Test
  void large_records_are_paged_in_small_responses() {
    // All at once would not fit into the producer's buffer.
    for (int i = 0; i < 11; i++) {
      write(
          NewTopic.of("open-heavy", 1, 1),
          Stream.generate(() -> new ProducerRecord<byte[], byte[]>("open-heavy", LARGE)).limit(5));
    }

    assertThat(page("topic=open-heavy").toString().length()).isLessThan(200_000);
    assertEquals(
        IntStream.range(0, 55).mapToObj(it -> "0-" + it).toList().reversed(),
        positions("topic=open-heavy"));
  }

  @Test
  void every_way_to_read_a_record_needs_read_permission_on_its_topic() throws Exception {
    for (String topic : List.of("secret", "unknown")) {
      assertEquals(403, status("records?topic=" + topic));
      assertEquals(403, status("records?cursor=older_0-1&topic=" + topic));
      for (String endpoint : List.of("records", "record", "record-bytes")) {
        assertEquals(403, status(endpoint + "?partition=0&offset=0&topic=" + topic));
      }
    }
    assertEquals(404, status("records?topic=open-none"));
  }

  @Test
  void invalid_parameters_and_missing_records_are_rejected() throws Exception {
    for (String parameter :
        List.of(
            "cursor=older_1-0",
            "cursor=older",
            "cursor=newer" + "_0-0".repeat(33),
            "partitions=0-1",
            "partitions=1-0",
            "partitions=x",
            "keyBytes=0x0",
            "keyBytes=zz",
            "keyBytes=0x0000&keySize=1",
            "offset=-1",
            "time=" + URLEncoder.encode("+999999999-01-01T00:00:00Z", UTF_8))) {
      assertEquals(400, status("records?topic=open-kinds&" + parameter), parameter);
    }
    assertEquals(400, status("record?" + KINDS));
    assertEquals(404, status("record?" + KINDS + "&offset=7"));
    assertEquals(400, download("offset=6&part=%22").statusCode());
    assertEquals(404, download("offset=6&part=header-1000-name").statusCode());
  }

  private static ProducerRecord<byte[], byte[]> kind(
      byte @Nullable [] key, byte @Nullable [] value) {
    return new ProducerRecord<>("open-kinds", 0, key, value);
  }

  private static Stream<ProducerRecord<byte[], byte[]>> numbered(
      String topic, int count, IntUnaryOperator partition, IntUnaryOperator time) {
    return IntStream.range(0, count)
        .mapToObj(
            it ->
                new ProducerRecord<>(
                    topic,
                    partition.applyAsInt(it),
                    time.applyAsInt(it),
                    utf8("k"),
                    utf8("v" + it),
                    List.of()));
  }

  private static ProducerSettings<byte[], byte[]> producerSettings() {
    return ProducerSettings.create(NODES.client(), Serializer.bytes(), Serializer.bytes());
  }

  private static void write(NewTopic topic, Stream<ProducerRecord<byte[], byte[]>> records) {
    join(NODES.client().ensureTopic(topic));
    var producer = Producer.create(producerSettings());
    records.map(producer::send).toList().forEach(RecordsApiTest::join);
    join(producer.close());
  }

  /** Returns a page, as soon as node 1 knows the topic and all its partitions can be read. */
  private static JsonNode page(String query) {
    return bob.await(
        "records?" + query, it -> it.has("records") && it.get("unavailable").isEmpty());
  }

  private static List<JsonNode> readAll(String query) {
    List<JsonNode> records = new ArrayList<>();
    JsonNode page = page(query);
    while (true) {
      assertThat(page.get("records").size()).isLessThanOrEqualTo(50);
      page.get("records").forEach(records::add);
      if (page.get("next").isNull()) {
        return records;
      }
      page = page(query.replaceAll("&cursor=.*", "") + "&cursor=" + page.get("next").asText());
    }
  }

  private static List<String> positions(String query) {
    return readAll(query).stream().map(it -> it.get("partition") + "-" + it.get("offset")).toList();
  }

  private static List<Integer> times(List<JsonNode> records) {
    return records.stream().map(it -> it.get("timeMs").asInt()).toList();
  }

  private static int status(String path) throws Exception {
    return bob.send("GET", path).statusCode();
  }

  private static HttpResponse<byte[]> download(String query) throws Exception {
    return send(requestTo("record-bytes?" + KINDS + "&" + query));
  }

  private static HttpRequest.Builder requestTo(String path) {
    return HttpRequest.newBuilder(
        URI.create("http://127.0.0.1:" + bob.port() + "/tidemark/api/" + path));
  }

  private static HttpResponse<byte[]> send(HttpRequest.Builder request) throws Exception {
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return http.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
    }
  }

  private static byte[] bytesOf(JsonNode part) {
    return Base64.getDecoder().decode(part.get("base64").asText());
  }

  private static byte[] utf8(String text) {
    return text.getBytes(UTF_8);
  }

  private static byte[] hex(String digits) {
    return HexFormat.of().parseHex(digits);
  }

  private static <T> T join(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }
}
