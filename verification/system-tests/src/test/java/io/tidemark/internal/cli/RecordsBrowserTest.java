package io.tidemark.internal.cli;

import static io.tidemark.internal.cli.local.BlockingRequests.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.openqa.selenium.Keys.ENTER;

import akka.http.javadsl.Http;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.common.Acl;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.Header;
import io.tidemark.management.TidemarkDashboard;
import io.tidemark.processes.Polling;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Bob reads records in the dashboard of node 1. He may read every topic except "secret". The tests
 * leave their screenshots in {@code target}.
 */
@Tag("long")
@Tag("dashboard")
class RecordsBrowserTest {
  private static final String HTML = "<img src=x onerror=alert(1)><script>alert(2)</script>";
  private static final String LARGE = "日本語 and text ".repeat(50_000) + "the end";

  @RegisterExtension
  private static final TidemarkTestKit NODES =
      TidemarkTestKit.threeNodes()
          .onStart((_, system) -> new TidemarkDashboard(system))
          .withSettings(
              "tidemark.security { authorization = on, super-users = [\"User:ANONYMOUS\"] }");

  private static Chromium page;
  private static String dashboard;

  @BeforeAll
  static void start() throws Exception {
    List<Header> headers = new ArrayList<>();
    headers.add(new Header("absent", null));
    headers.add(new Header(HTML, UTF_8.encode("null")));
    headers.add(new Header("long", UTF_8.encode("x".repeat(3_000) + "header's end")));
    IntStream.range(3, 25).forEach(it -> headers.add(new Header("h" + it, UTF_8.encode("\0"))));
    write(
        NewTopic.of("kinds", 1, 3),
        Stream.of(
            kind(null, null),
            kind(new byte[0], new byte[0]),
            kind(utf8("‹null›"), utf8("‹tombstone›")),
            kind(hex("0000002a"), hex("0001fffe")),
            kind(utf8("text"), utf8("0x0001fffe")),
            kind(utf8(" a\nb "), hex("090a0d20")),
            kind(utf8("\ufeffpay\u202egpj.exe"), utf8("\033[1mbold\u200b")),
            kind(hex("c3a9ff80e282"), hex("0a03416461")),
            kind(utf8("語".repeat(2_000)), utf8(HTML)),
            new ProducerRecord<>("kinds", 0, 9, utf8("large"), utf8(LARGE), headers)));
    write(NewTopic.of("secret", 1, 3), Stream.of(new ProducerRecord<>("secret", utf8("salary"))));

    var acls = new ArrayList<Acl>();
    for (String topic : List.of("kinds", "wide", "split", "controls")) {
      acls.add(Acl.allow("User:bob", Operation.READ, Acl.Resource.TOPIC, topic));
    }
    acls.add(Acl.allow("User:bob", Operation.DESCRIBE, Acl.Resource.CLUSTER, Acl.CLUSTER));
    await(NODES.client().admin().acls().create(acls));
    var routes = new TidemarkDashboard(NODES.node(1)).routes("bob", true);
    var server = await(Http.get(NODES.node(1)).newServerAt("127.0.0.1", 0).bind(routes));
    dashboard = "http://127.0.0.1:" + server.localAddress().getPort() + "/tidemark/";
    page = new Chromium();
    page.screen(1280, 900, "light");
  }

  @AfterAll
  static void stop() {
    page.close();
  }

  @Test
  void different_contents_look_different_and_nothing_in_them_is_hidden_or_rendered()
      throws Exception {
    search("topic=kinds&offset=0", "10 found");

    assertThat(texts(".record-list .value > code").subList(0, 9))
        .containsExactly(
            "‹tombstone›",
            "‹empty›",
            "‹U+2039›tombstone›",
            "0x0001fffe",
            "0x0001fffe",
            "‹TAB›‹LF›\n‹CR›‹SP›",
            "‹ESC›[1mbold‹U+200B›",
            "0x0a03416461",
            HTML);
    assertThat(texts(".record-list .value > .caption").subList(3, 5))
        .containsExactly("Value: binary, 4 bytes", "Value: text, 10 bytes");
    assertThat(texts(".key code")).contains("‹U+FEFF›pay‹U+202E›gpj.exe");
    assertThat(texts(".header code")).startsWith("absent", "‹null›", HTML, "null");
    assertEquals(List.of(), texts("#records img, #records script"));
    screenshots("dashboard-records");

    page.type("#record-notation", "Text");
    assertThat(texts("#records code")).contains("‹LF›\n‹U+0003›Ada", "é‹0xff›‹0x80›‹0xe2›‹0x82›");
    chooseNotation("hex");
    assertThat(texts("#records code")).contains("0x090a0d20");
  }

  @Test
  void every_key_is_found_as_it_is_shown_in_each_notation() {
    for (String notation : List.of("auto", "text", "hex")) {
      search("topic=kinds&offset=0", "10 found");
      chooseNotation(notation);
      List<String> keys = texts(".key code");
      for (int offset = 0; offset < keys.size(); offset++) {
        page.evaluate(
            "(search.key.value = decodeURIComponent('%s'), search.requestSubmit())"
                .formatted(HexFormat.of().withPrefix("%").formatHex(utf8(keys.get(offset)))));
        page.await("#record-note", "This is the end");
        assertEquals(List.of("Partition 0, offset " + offset), texts(".position a"), notation);
      }
    }
  }

  @Test
  void a_record_opens_with_all_headers_and_loads_its_whole_value_on_demand() throws Exception {
    search("topic=kinds&offset=9", "1 found");
    page.errors();
    page.type(".value .caption a", ENTER);
    page.await("#records", "Headers: 25");
    assertEquals(25, texts(".header").size());
    screenshots("dashboard-record");

    showWholeValue();
    assertEquals(List.of(LARGE), texts(".value code"));
    page.type(".header .more", ENTER);
    page.await(".headers", "header's end");
    assertThat(page.evaluate("document.querySelector('.value a[download]').href"))
        .isEqualTo(dashboard + "api/record-bytes?topic=kinds&partition=0&offset=9&part=value");
    assertEquals(List.of(), page.errors());
  }

  @Test
  void a_value_full_of_control_characters_is_shown_with_a_limited_number_of_elements()
      throws Exception {
    write(
        NewTopic.of("controls", 1, 3),
        Stream.of(new ProducerRecord<>("controls", utf8("a\033".repeat(200_000) + "the end"))));
    search("topic=controls", "1 found");
    page.type(".position a", ENTER);
    showWholeValue();

    assertEquals(List.of("a‹ESC›".repeat(200_000) + "the end"), texts(".value code"));
    assertThat(texts(".value mark")).hasSize(500);
  }

  @Test
  void the_newest_records_of_many_partitions_are_paged_in_both_directions() throws Exception {
    write(NewTopic.of("wide", 35, 1), numbered("wide", 130, 35));
    search("topic=wide", "50 found, newest first");
    assertEquals(numbers(80, 130).reversed(), values());
    assertEquals(List.of("Next"), texts("#record-paging button"));

    turnPage("next", numbers(30, 80).reversed());
    page.type(".position a", ENTER);
    page.await("#records", "Headers: 0");
    page.evaluate("history.back()");
    page.await("#record-note", "50 found");
    assertEquals(numbers(30, 80).reversed(), values());
    turnPage("next", numbers(0, 30).reversed());
    page.await("#record-note", "This is the end");
    turnPage("previous", numbers(30, 80).reversed());

    search("topic=wide&offset=2", "50 found, oldest first");
    assertEquals(numbers(70, 120), values());
    turnPage("previous", numbers(20, 70));
    turnPage("previous", numbers(0, 20));
    assertEquals(List.of("Next"), texts("#record-paging button"));
  }

  @Test
  void an_offline_partition_is_named_and_the_others_are_still_searched() throws Exception {
    write(
        NewTopic.assigned("split", List.of(List.of(3), List.of(1), List.of(2))),
        numbered("split", 6, 3));
    NODES.kill(3);
    try {
      search("topic=split", "4 found, newest first. Some partitions were not searched");

      page.await("#record-unavailable", "Partition 0 was not searched");
      assertEquals(List.of("5", "4", "2", "1"), values());
      screenshots("dashboard-records-offline");
    } finally {
      NODES.restart(3);
      NODES.awaitReady(3);
      NODES.awaitInSync("kinds");
    }
  }

  @Test
  void a_topic_without_read_permission_shows_the_refusal_and_no_record() {
    for (String query : List.of("topic=secret", "topic=secret&open=0-0")) {
      search("topic=kinds", "10 found");
      page.open(dashboard + "#records?" + query);

      page.await("#record-error", "is not authorized");
      assertThat(page.evaluate("records.innerText")).doesNotContain("salary", "Reading", "found");
    }
  }

  /** Loads the page again until node 1 knows the topic and the ACLs, and the note has the text. */
  private static void search(String query, String note) {
    Polling.untilContains(
        () -> {
          page.open("about:blank");
          page.open(dashboard + "#records?" + query);
          Polling.until(
              "the end of the search",
              () -> String.join("", texts("#record-note, #record-error")),
              it -> !it.isEmpty() && !it.startsWith("Reading"));
          return page.evaluate("records.innerText");
        },
        note);
  }

  private static void turnPage(String button, List<String> expected) {
    page.type("#record-" + button, ENTER);
    page.await("#record-note", "found");
    assertEquals(expected, values());
  }

  private static void showWholeValue() {
    page.type(".value .more", ENTER);
    Polling.until("the whole value", () -> texts(".value .more"), List::isEmpty);
  }

  private static void chooseNotation(String notation) {
    page.evaluate(
        "Object.assign(document.querySelector('#record-notation'), {value: '%s'}).onchange()"
            .formatted(notation));
  }

  /** Takes the screenshots, and checks that nothing is off the screen. */
  private static void screenshots(String name) throws IOException {
    for (int width : List.of(390, 1280)) {
      for (String scheme : List.of("dark", "light")) {
        page.screen(width, width == 390 ? 2000 : 1300, scheme);
        page.screenshot("%s-%s-%s".formatted(name, width, scheme));
        assertEquals(
            "0",
            page.evaluate(
                "[...records.querySelectorAll('*')].filter(it => it.getBoundingClientRect().right > records.getBoundingClientRect().right).length"));
      }
    }
  }

  private static List<String> values() {
    return texts(".record-list .value > code");
  }

  /** Returns the text of each element. The page never shows the separator U+0001 as such. */
  private static List<String> texts(String selector) {
    String joined =
        page.evaluate(
            "[...document.querySelectorAll('%s')].map(it => it.textContent).join('\\x01')"
                .formatted(selector));
    return joined.isEmpty() ? List.of() : List.of(joined.split("\1", -1));
  }

  private static List<String> numbers(int from, int until) {
    return IntStream.range(from, until).mapToObj(String::valueOf).toList();
  }

  private static Stream<ProducerRecord<byte[], byte[]>> numbered(
      String topic, int count, int partitions) {
    return IntStream.range(0, count)
        .mapToObj(
            it -> new ProducerRecord<>(topic, it % partitions, it, null, utf8("" + it), List.of()));
  }

  private static ProducerRecord<byte[], byte[]> kind(
      byte @Nullable [] key, byte @Nullable [] value) {
    return new ProducerRecord<>("kinds", 0, key, value);
  }

  private static void write(NewTopic topic, Stream<ProducerRecord<byte[], byte[]>> records)
      throws Exception {
    await(NODES.client().ensureTopic(topic));
    var settings = ProducerSettings.create(NODES.client(), Serializer.bytes(), Serializer.bytes());
    var producer = Producer.create(settings);
    for (var sent : records.map(producer::send).toList()) {
      await(sent);
    }
    await(producer.close());
  }

  private static byte[] utf8(String text) {
    return text.getBytes(UTF_8);
  }

  private static byte[] hex(String digits) {
    return HexFormat.of().parseHex(digits);
  }
}
