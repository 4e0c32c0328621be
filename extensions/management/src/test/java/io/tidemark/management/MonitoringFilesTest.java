package io.tidemark.management;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The alerts and the Grafana dashboard must not mix clusters that share a Prometheus server. */
class MonitoringFilesTest {
  @Test
  void every_aggregation_in_the_alerts_keeps_the_labels_of_the_cluster() throws IOException {
    assertThat(
            find("distribution/prometheus/alerts.yml", "\\b(sum|max|min|avg|count)( by )?\\([^)]*"))
        .isNotEmpty()
        .allMatch(aggregation -> aggregation.contains(" by (namespace, job"));
  }

  @Test
  void every_query_of_the_grafana_dashboard_selects_one_cluster() throws IOException {
    assertThat(
            find(
                "distribution/grafana/tidemark.json",
                "(?<!label_values\\()tidemark_\\w+(\\{[^}]*)?"))
        .isNotEmpty()
        .allMatch(metric -> metric.contains("{namespace=\\\"$namespace\\\", job=\\\"$job\\\""));
  }

  private static List<String> find(String file, String regex) throws IOException {
    return Pattern.compile(regex)
        .matcher(ProjectTree.read(file))
        .results()
        .map(MatchResult::group)
        .toList();
  }
}
