package io.tidemark.internal.cli;

import static io.tidemark.internal.cli.local.BlockingRequests.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.openqa.selenium.Keys.ENTER;

import akka.actor.typed.ActorSystem;
import akka.http.javadsl.Http;
import akka.stream.javadsl.Sink;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.cluster.Tidemark;
import io.tidemark.common.Acl;
import io.tidemark.common.Acl.Operation;
import io.tidemark.machines.Machines;
import io.tidemark.management.TidemarkDashboard;
import io.tidemark.serialization.Deserializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * An operator looks for something among more rows than a page has. Ada may do everything. Bob may
 * see the cluster, the topic "orders" and the group "zebra".
 */
@Tag("long")
@Tag("dashboard")
class FindingBrowserTest {
  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.singleNode()
          .withSettings(
              """
              tidemark.security { authorization = on, super-users = ["User:ada", "User:ANONYMOUS"] }
              tidemark.management.group-stalled-after = 1 ms
              """);

  private static ActorSystem<Void> node;
  private static DashboardData data;
  private static Chromium page;
  private static String ada;
  private static String bob;

  @BeforeAll
  static void fill() throws Exception {
    node = TIDEMARK.node(1);
    data = new DashboardData(Tidemark.get(node).client());
    await(data.client().createTopic("orders", 60, 1, Map.of()));
    await(data.client().createTopic("Invoices", 1, 1, Map.of("cleanup-policy", "compact")));
    await(data.client().createTopic("salaries", 1, 1, Map.of()));
    data.write("orders", 700);
    data.write("salaries", 9);
    for (int i = 10; i < 70; i++) {
      data.commit("group-" + i, "orders", 700);
    }
    data.commit("zebra", "orders", 100);
    data.commit("group-69", "salaries", 2);
    List<Acl> rules =
        List.of(
            Acl.allow("User:bob", Operation.DESCRIBE, Acl.Resource.CLUSTER, Acl.CLUSTER),
            Acl.allow("User:bob", Operation.DESCRIBE, Acl.Resource.TOPIC, "orders"),
            Acl.allow("User:bob", Operation.DESCRIBE, Acl.Resource.GROUP, "zebra"));
    await(data.client().admin().acls().create(rules));
    ada = serveDashboardFor("ada");
    bob = serveDashboardFor("bob");
    page = new Chromium();
    page.screen(1280, 900, "light");
  }

  @AfterAll
  static void closeBrowser() {
    page.close();
  }

  private static String serveDashboardFor(String user) throws Exception {
    var routes = new TidemarkDashboard(node).routes(user, false);
    var binding = await(Http.get(node).newServerAt("127.0.0.1", 0).bind(routes));
    return "http://127.0.0.1:" + binding.localAddress().getPort() + "/tidemark/";
  }

  @Test
  void the_filter_matches_names_and_labels_in_any_letter_case_and_ignores_outer_spaces() {
    page.open(ada + "#partitions");
    page.replaceText("#filter", "ORDERS-37");
    page.awaitRows("#table", "orders-37");
    page.replaceText("#filter", "invoices ");
    page.awaitRows("#table", "Invoices-0");
    page.replaceText("#filter", "lead");
    page.await("#note", "None found");

    page.open(ada + "#topics");
    page.replaceText("#filter", "cleanup-policy = compact");
    page.awaitFirstRows("#table", "Invoices");

    page.open(ada + "#group?id=group-69");
    page.replaceText("#filter", "Up to date");
    page.awaitRows("#table", "orders-0");
    page.replaceText("#filter", "salaries-0");
    page.awaitRows("#table", "salaries-0");
  }

  @Test
  void the_filter_the_order_and_the_page_survive_back() {
    page.open(ada + "#partitions");
    page.replaceText("#filter", "orders");
    page.await("#note", "1 to 50 of 60");
    page.type("[data-sort=name]", ENTER);
    page.type("[data-sort=name]", ENTER);
    page.awaitFirstRows("#table", "orders-59", "orders-58");
    page.type("#next", ENTER);
    page.awaitFirstRows("#table", "orders-9", "orders-8");

    page.type("#table a", ENTER);
    page.await("#title", "Partition orders-9");
    page.back();

    page.await("#note", "51 to 60 of 60");
    page.awaitFirstRows("#table", "orders-9", "orders-8");
    assertThat(page.evaluate("document.querySelector('#filter').value")).isEqualTo("orders");
  }

  @Test
  void the_groups_that_lag_most_come_first_and_a_column_sorts_all_pages() {
    page.open(ada + "#groups");
    page.awaitFirstRows("#table", "zebra", "group-69", "group-10");

    page.type("[data-sort=name]", ENTER);
    page.awaitFirstRows("#table", "group-10", "group-11");
    page.type("[data-sort=name]", ENTER);
    page.awaitFirstRows("#table", "zebra", "group-69", "group-68");
    page.type("[data-sort=name]", ENTER);
    page.awaitFirstRows("#table", "zebra", "group-69", "group-10");
  }

  @Test
  void every_sortable_heading_is_known_to_the_server_and_another_column_is_an_error() {
    for (String view : List.of("topics?", "partitions?", "groups?", "group?id=zebra&")) {
      page.open(ada + "#" + view);
      page.await("#note", "1 to ");
      String columns =
          page.evaluate(
              "[...document.querySelectorAll('[data-sort]')].map(it => it.dataset.sort).sort().join(', ')");

      page.open(ada + "#" + view + "sort=colour");

      page.await("#error", "sort = 'colour'; allowed: " + columns);
    }
  }

  @Test
  void a_page_beyond_the_end_of_a_table_shows_the_last_page() {
    page.open(ada + "#topic?id=orders&from=500");

    page.await("#note", "51 to 60 of 60");
  }

  @Test
  void a_topics_page_shows_its_partitions_their_leaders_and_the_lag_of_its_groups_in_it() {
    page.open(ada + "#topic?id=salaries");
    page.awaitRows("#table", "salaries-0");
    page.await("#table", "leader");
    page.await("#topic-summary", "group-69\t0\t7\t");

    page.open(ada + "#topic?id=orders");
    page.await("#topic-summary", "zebra\t0\t600\t");
    page.type("#topic-summary [href^='#groups']", ENTER);
    page.await("#note", "1 to 50 of 61");
    page.replaceText("#filter", "group-69");
    page.await("#table", "group-69\t0\t0\tup to date");
  }

  @Test
  void a_group_that_hangs_or_has_an_offset_outside_the_log_is_not_green() throws Exception {
    await(data.client().createTopic("tickets", 1, 1, Map.of()));
    data.write("tickets", 200);
    data.commit("group-40-ahead", "tickets", 5_000);
    var settings =
        ConsumerSettings.create(data.client(), Deserializer.string(), Deserializer.string())
            .withGroupId("group-40-hangs")
            .withOffsetReset(ConsumerSettings.OffsetReset.EARLIEST);
    Consumer.Control consumer =
        Consumer.committableSource(settings, Subscriptions.topics("tickets"))
            .to(Sink.ignore())
            .run(node);
    try {
      page.open(ada + "#groups?topic=tickets");
      page.await("#table", "group-40-hangs\t1\t200\tstalled");
      page.await("#table", "beyond end");
      assertThat(page.greenTexts("#table")).isEmpty();

      page.replaceText("#filter", "stalled");
      page.awaitRows("#table", "group-40-hangs");
      page.type("#table a", ENTER);
      page.await("#table", "never\t200\t200\tstalled");
    } finally {
      await(consumer.shutdown());
      await(data.client().admin().deleteGroup("group-40-ahead"));
      await(data.client().admin().deleteTopic("tickets"));
    }
  }

  @Test
  void the_reset_form_forgets_the_choices_for_the_previous_group() {
    page.open(ada + "#group?id=zebra");
    page.type("#reset [name=topic]", "orders");
    page.type("#reset [name=to]", "a time");

    page.open(ada + "#group?id=group-10");

    page.await("#title", "Group group-10");
    assertThat(page.evaluate("new URLSearchParams(new FormData(reset)).toString()"))
        .isEqualTo("to=earliest&topic=");
  }

  @Test
  void the_pages_of_parked_timers_list_each_timer_once() throws Exception {
    var orders = Machines.get(node).init(ShopOrders.TYPE);
    for (int i = 0; i < 60; i++) {
      await(orders.refFor("order-" + i).ask(new ShopOrders.Place("Ada", "lear")));
    }
    page.open(ada + "#machine?type=order");
    page.await("#note", "Parked timers listed: 50 of 60 (page 1)");
    List<String> firstPage = page.rows("#table");

    page.type("#next", ENTER);
    page.await("#note", "Parked timers listed: 10 of 60 (page 2)");
    Set<String> listed = new HashSet<>(firstPage);
    listed.addAll(page.rows("#table"));
    assertThat(listed).hasSize(60);

    page.type("#previous", ENTER);
    page.awaitRows("#table", firstPage.toArray(String[]::new));
  }

  @Test
  void a_visitor_finds_only_what_the_acls_allow_and_gets_no_buttons() {
    page.open(bob + "#topics");
    page.awaitRows("#table", "orders");
    page.type("#table a", ENTER);
    page.await("#note", "1 to 50 of 60");
    page.await("#topic-settings", "need DESCRIBE_CONFIGS");
    assertThat(page.evaluate("document.querySelector('#topic-summary').innerText"))
        .contains("zebra")
        .doesNotContain("group-");

    for (String view : List.of("topic?id=", "groups?topic=", "partitions?topic=")) {
      page.open(bob + "#topics?filter=salaries");
      page.await("#note", "None found");
      page.open(bob + "#" + view + "salaries");
      page.await("#error", "is not authorized");
      assertThat(page.rows("main")).doesNotContain("salaries-0", "group-69");
    }

    page.open(bob + "#group?id=zebra");
    page.awaitRows("#table", "orders-0");
    assertThat(page.evaluate("reset.checkVisibility()")).isEqualTo("false");
  }
}
