package io.tidemark.management;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.recipes.Locks;
import io.tidemark.testkit.TidemarkTestKit;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.LoggerFactory;

@Tag("long")
class DashboardAuditTest {
  @RegisterExtension private static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode();

  private final Logger audit = (Logger) LoggerFactory.getLogger("io.tidemark.audit");
  private final Logger parent = (Logger) LoggerFactory.getLogger("io.tidemark");
  private final Level parentLevel = parent.getLevel();
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
  private DashboardClient ada;

  @BeforeEach
  void listen() {
    ada =
        DashboardClient.of(
            TIDEMARK.node(1), new TidemarkDashboard(TIDEMARK.node(1)).routes("ada", false));
    lines.start();
    audit.setLevel(Level.DEBUG);
    audit.addAppender(lines);
  }

  @AfterEach
  void restoreLoggers() {
    audit.detachAppender(lines);
    audit.setLevel(null);
    parent.setLevel(parentLevel);
  }

  @Test
  void every_route_that_is_not_read_only_is_recorded_in_the_audit_log() throws Exception {
    Path source =
        Path.of("src/main/java/io/tidemark/management/internal/http/DashboardRoutes.java");
    List<String> reads =
        List.of(
            "status",
            "topics",
            "topic",
            "rights",
            "partitions",
            "partition",
            "groups",
            "group",
            "backups",
            "records",
            "entity",
            "machine",
            "parked",
            "list",
            "log-levels");
    List<String> changes =
        Pattern.compile("case \"([^\"]+)\"")
            .matcher(Files.readString(source))
            .results()
            .map(it -> it.group(1))
            .filter(it -> !reads.contains(it))
            .toList();

    assertThat(changes)
        .as("A new GET route must change nothing, and be listed above")
        .isNotEmpty()
        .allMatch(it -> it.matches("(PUT|DELETE) .*"));
    for (String route : changes) {
      String[] methodAndName = route.split(" ", 2);
      ada.send(methodAndName[0], methodAndName[1]);
      assertThat(logged())
          .containsPattern(
              "User:ada at the dashboard: " + route.replace(" ", " /tidemark/api/") + "[?:]");
    }
  }

  @Test
  void the_audit_log_cannot_be_disabled_directly_or_through_its_parent() throws Exception {
    audit.setLevel(null);
    parent.setLevel(Level.INFO);

    assertThat(ada.send("PUT", "log-levels?logger=io.tidemark&level=OFF").statusCode())
        .isEqualTo(200);
    for (String level : List.of("OFF", "WARN", "INHERIT")) {
      assertThat(ada.send("PUT", "log-levels?logger=io.tidemark.audit&level=" + level).statusCode())
          .isEqualTo(400);
    }

    assertThat(audit.isInfoEnabled()).isTrue();
    assertThat(logged()).contains("logger=io.tidemark&level=OFF: done");
  }

  @Test
  void a_refused_drain_is_recorded_as_refused() throws Exception {
    assertThat(ada.send("PUT", "drain?node=7").body()).contains("node 7 is not registered");

    assertThat(logged()).contains("drain?node=7: refused").doesNotContain("result unknown");
  }

  @Test
  void a_refused_removal_of_a_state_machine_type_is_recorded_as_refused() throws Exception {
    Locks.get(TIDEMARK.node(1)).forceRelease("import").toCompletableFuture().join();

    assertThat(ada.send("DELETE", "type?type=locks").body()).contains("cannot be removed");

    assertThat(logged()).contains("type?type=locks: refused");
  }

  @Test
  void the_forced_release_of_a_lock_is_recorded_in_the_audit_log() {
    Locks.get(TIDEMARK.node(1)).forceRelease("import").toCompletableFuture().join();

    assertThat(logged()).contains("requested: forced release of lock 'import'");
  }

  private String logged() {
    return List.copyOf(lines.list).toString();
  }
}
