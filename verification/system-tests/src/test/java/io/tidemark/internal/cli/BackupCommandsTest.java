package io.tidemark.internal.cli;

import static io.tidemark.internal.cli.local.BlockingRequests.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.typesafe.config.ConfigFactory;
import io.tidemark.backups.TestStore;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStores;
import io.tidemark.management.TidemarkManagement;
import io.tidemark.processes.Polling;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** The commands of the page on backups, against nodes with management ports. */
@Tag("long")
@Timeout(600)
class BackupCommandsTest {
  @TempDir private Path dir;
  private final List<TidemarkTestKit> started = new ArrayList<>();

  private record Site(TidemarkTestKit node, int port) {
    /** Returns standard output, followed by standard error. */
    String run(int exitCode, String command, String expected) {
      CommandResult result = execute(command);
      String text = result.output() + result.error();
      assertEquals(exitCode, result.exitCode(), text);
      assertTrue(text.contains(expected), text);
      return text;
    }

    /** Returns the backup's time. The output also has the log lines of the nodes. */
    String take() {
      return run(0, "backup", " is complete")
          .replaceFirst("(?s).*The backup of (\\S+) is complete.*", "$1");
    }

    CommandResult execute(String command) {
      return CommandResult.of((command + " --at 127.0.0.1:" + port).split(" "));
    }

    void write(String order) throws Exception {
      Producer<String, String> producer =
          Producer.create(
              ProducerSettings.create(node.client(), Serializer.string(), Serializer.string()));
      await(producer.send(new ProducerRecord<>("orders", 0, null, order)));
    }

    List<String> read(String topic) {
      return node.read(topic, Deserializer.string(), IsolationLevel.READ_COMMITTED);
    }
  }

  private Site start(String url, boolean allowsChanges) throws Exception {
    TidemarkTestKit node =
        TidemarkTestKit.singleNode()
            .withSettings(
                """
                tidemark.backup.url = "%s"
                akka.management.http { hostname = "127.0.0.1", port = 0, route-providers-read-only = %s }
                """
                    .formatted(url, !allowsChanges))
            .start();
    started.add(node);
    return new Site(node, await(TidemarkManagement.start(node.node(1))).port());
  }

  @AfterEach
  void stop() {
    started.forEach(TidemarkTestKit::close);
  }

  @Test
  void
      restore_recovers_a_deleted_topic_and_a_lost_cluster_and_verify_reports_corrupt_or_missing_objects()
          throws Exception {
    String url = TestStore.url(dir);
    Site old = start(url, true);
    old.node().createTopic("orders", 1);
    UUID orders = await(old.node().client().describeTopic("orders")).topicId();
    old.write("tea");
    String first = takeWithOneAuditLine(old);
    old.write("cocoa");
    String second = old.take();
    old.run(0, "backup list", first);
    old.run(0, "backup verify", "all can be restored");
    Polling.untilContains(() -> old.execute("status").output(), "Last complete backup: ");

    await(old.node().client().admin().deleteTopic("orders"));
    old.run(0, "restore --topic orders --as old-orders --time " + first, "as it was at " + first);
    assertEquals(List.of("tea"), old.read("old-orders"));
    old.run(1, "restore --topic orders --as old-orders --time " + second, "already exists");
    old.run(1, "restore --from " + url + " --time " + second, "Nothing was changed");
    assertEquals(List.of("tea"), old.read("old-orders"));
    old.node().close();

    Site fresh = start("", true);
    Polling.untilContains(() -> fresh.execute("status").output(), "Backups are off");
    fresh.run(1, "backup", "tidemark.backup.url");
    fresh.run(1, "backup verify --from " + url + "-mistyped", "no backup");
    fresh.run(1, "restore --from " + url + " --time 2001-01-01T00:00Z", "2001-01-01");
    fresh.run(0, "backup list --from " + url, second);
    for (int repeated = 0; repeated < 2; repeated++) {
      fresh.run(0, "restore --from " + url + " --time " + second, "as it was at " + second);
    }
    assertEquals(List.of("tea", "cocoa"), fresh.read("orders"));
    Polling.untilContains(() -> fresh.execute("status").output(), "paused until you confirm");
    fresh.run(0, "restore --finish", "run again");

    try (ObjectStore store = ObjectStores.open(url, ConfigFactory.empty())) {
      String folder = store.listFolders("").get(0) + orders + "-0/";
      String object = store.list(folder, "", 1).get(0);
      ByteBuffer bytes = store.get(object, 0, Integer.MAX_VALUE);
      store.put(
          object, List.of(bytes.put(bytes.limit() / 3, (byte) ~bytes.get(bytes.limit() / 3))));
      fresh.run(1, "backup verify --from " + url, store.urlOf(object) + " is damaged");
      store.delete(object);
      fresh.run(1, "backup verify --from " + url, store.urlOf(folder));
    }
  }

  @Test
  void a_partition_that_lost_its_only_log_accepts_writes_again_after_restore_with_accept_loss()
      throws Exception {
    TidemarkTestKit node = start("", true).node();
    node.createTopic("orders", 1);
    new Site(node, 0).write("tea");
    String orders = await(node.client().describeTopic("orders")).topicId().toString();
    Path disk = Path.of(node.node(1).settings().config().getString("tidemark.storage.directory"));
    node.stop(1);
    try (Stream<Path> all = Files.walk(disk)) {
      for (Path it :
          all.filter(path -> path.toString().contains(orders))
              .sorted(Comparator.reverseOrder())
              .toList()) {
        Files.delete(it);
      }
    }
    node.restart(1);
    node.awaitReady(1);
    Site site = new Site(node, await(TidemarkManagement.start(node.node(1))).port());

    Polling.untilContains(() -> site.execute("status").output(), "--accept-loss");
    site.run(0, "restore --accept-loss", "  partition 0 of topic 'orders'");
    site.write("cocoa");

    assertEquals(List.of("cocoa"), site.read("orders"));
  }

  private static String takeWithOneAuditLine(Site site) {
    Logger audit = (Logger) LoggerFactory.getLogger("io.tidemark.audit");
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    Level usual = audit.getLevel();
    lines.start();
    audit.setLevel(Level.INFO);
    audit.addAppender(lines);
    try {
      String time = site.take();
      assertEquals(
          1,
          List.copyOf(lines.list).stream()
              .filter(it -> it.getFormattedMessage().matches("(?i).*: done.*backup.*|.*PUT.*"))
              .count(),
          lines.list::toString);
      return time;
    } finally {
      audit.detachAppender(lines);
      audit.setLevel(usual);
    }
  }

  @Test
  void a_read_only_management_port_allows_only_listing_the_backups_in_the_configured_store()
      throws Exception {
    Site site = start(TestStore.url(dir), false);

    site.run(0, "backup list", "");
    for (String command :
        List.of(
            "backup",
            "backup list --from /",
            "backup verify",
            "restore --from /",
            "restore --finish")) {
      site.run(1, command, "read-only");
    }
  }
}
