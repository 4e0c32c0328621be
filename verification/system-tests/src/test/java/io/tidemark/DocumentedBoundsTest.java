package io.tidemark;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.Tidemark;
import io.tidemark.jvm.ProjectTree;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Users copy defaults and bounds from the reference of the settings, so a node must read each. */
class DocumentedBoundsTest {
  private static final Pattern ROW =
      Pattern.compile("(?m)^\\| `(tidemark\\.[^`]+)` \\| (?:`([^`]*)`)?[^|]*\\|(.*)$");

  private static final String QUANTITY = "(\\d+(?: (?!to |or )[a-zA-Z]+)?)";

  /** Matches "1 s to 5 minutes", "2 or more", and the lower bound of "0 ms to `linger`". */
  private static final Pattern RANGE =
      Pattern.compile(
          "Allowed values:\\* (?:`[a-z-]+`, )*(?:or )?%1$s(?: \\([a-z ]+\\))? (?:to %1$s?|or more)"
              .formatted(QUANTITY));

  private static final String NUMBER_WITH_KNOWN_UNIT =
      "\\d+( (ms|s|minutes?|h|d|days?|bytes|[KMGTP]iB))?";

  private static final Config NODE =
      ConfigFactory.parseString(
          """
          include required(classpath("tidemark-node.conf"))
          akka.remote.artery.canonical { hostname = "127.0.0.1", port = 25520 }
          tidemark.broker.id = 1
          tidemark.storage.directory = "target/never-opened"
          tidemark.controller.voters = ["127.0.0.1:25520"]
          """);

  private record Documented(String path, String value) {
    /** Returns why a node rejects the value, or an empty string if the node accepts it. */
    String rejection() {
      try {
        check(path, value);
        return "";
      } catch (IllegalArgumentException e) {
        return e.getMessage();
      }
    }
  }

  private static void check(String path, String value) {
    Tidemark.checkSettings(
        ConfigFactory.load(ConfigFactory.parseMap(Map.of(path, value)).withFallback(NODE)));
  }

  private static Stream<MatchResult> rows() {
    return ROW.matcher(ProjectTree.read(ProjectTree.path("docs/settings.md"))).results();
  }

  private static Stream<Documented> boundsOf(MatchResult row) {
    return RANGE
        .matcher(row.group(3))
        .results()
        // Such a range counts the characters of a text.
        .filter(range -> !range.group().matches(".*(letters|characters).*"))
        .flatMap(
            range -> Stream.concat(Stream.of(range.group(1)), Stream.ofNullable(range.group(2))))
        .map(bound -> new Documented(row.group(1), bound));
  }

  @Test
  void a_node_accepts_every_documented_default() {
    List<Documented> defaults =
        rows()
            .filter(row -> row.group(2) != null && row.group(2).matches("\\w.*"))
            .map(row -> new Documented(row.group(1), row.group(2)))
            .toList();

    assertThat(defaults)
        .hasSizeGreaterThan(100)
        .allSatisfy(it -> assertThat(it.rejection()).isEmpty());
  }

  @Test
  void a_node_accepts_every_documented_bound_unless_it_conflicts_with_another_setting() {
    List<Documented> bounds = rows().flatMap(DocumentedBoundsTest::boundsOf).toList();

    assertThat(bounds)
        .hasSizeGreaterThan(150)
        // Some settings are read only when their feature is first used.
        .allSatisfy(it -> assertThat(it.value()).matches(NUMBER_WITH_KNOWN_UNIT))
        // The proxy for Artery needs TLS.
        .filteredOn(it -> !it.path().equals("tidemark.ports.artery"))
        .allSatisfy(it -> assertThat(it.rejection()).doesNotStartWith(it.path() + " is "));
  }

  @Test
  void an_unknown_unit_is_named_as_the_reason_for_rejecting_a_value() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> check("tidemark.producer.request-timeout", "1 min"))
        .withMessageContainingAll("request-timeout is 1 min", "time unit 'min'");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> check("tidemark.producer.buffer-memory", "64 megs"))
        .withMessageContainingAll("buffer-memory is 64 megs", "unit 'megs'");
  }
}
