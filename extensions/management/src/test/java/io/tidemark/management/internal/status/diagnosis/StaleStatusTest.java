package io.tidemark.management.internal.status.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.management.internal.status.Figure;
import io.tidemark.management.internal.status.NodeObservation.Contact;
import io.tidemark.management.internal.status.PartitionRow;
import io.tidemark.management.internal.status.TopicRow;
import org.junit.jupiter.api.Test;

/** The quorum is lost, so the metadata still lists nodes 2 and 3 as leaders, and as in sync. */
class StaleStatusTest {
  private final ReportedCluster cluster = new ReportedCluster();

  StaleStatusTest() {
    cluster.controller = -1;
    cluster.silentNodes.put(2, Contact.EXITED);
    cluster.silentNodes.put(3, Contact.UNRESPONSIVE);
  }

  @Test
  void the_counts_of_failures_and_records_are_unknown() {
    ClusterStatusReport status = cluster.status();

    assertThat(status.stale()).isTrue();
    assertThat(status.records()).isEqualTo(Figure.unknown());
    assertThat(status.counts())
        .isEqualTo(
            new ClusterStatusReport.Counts(
                3, Figure.unknown(), 2, Figure.unknown(), Figure.unknown(), Figure.unknown()));
    assertThat(TopicRow.of(cluster.view(), "orders", false).offsets()).isEqualTo(-1);
  }

  @Test
  void a_dead_node_leads_nothing_and_what_an_unreachable_node_leads_is_unknown() {
    assertThat(cluster.status().nodes())
        .extracting(ClusterStatusReport.Node::leaders)
        .containsExactly(Figure.of(0), Figure.of(0), Figure.unknown());
    assertThat(cluster.status().nodes())
        .extracting(ClusterStatusReport.Node::inSync)
        .containsExactly(Figure.of(2), Figure.of(0), Figure.unknown());
  }

  @Test
  void the_partition_of_a_dead_leader_has_no_leader_and_is_marked_as_stale() {
    PartitionRow row = PartitionRow.of(cluster.view(), ReportedCluster.ORDERS);

    assertThat(row.leader()).isEqualTo(-1);
    assertThat(row.stale()).isTrue();
    assertThat(row.replicas())
        .extracting(PartitionRow.Replica::inSync)
        .containsExactly(true, false, true);
  }

  @Test
  void a_problem_gives_the_recorded_number_of_offline_partitions_as_a_lower_bound() {
    cluster.elect(ReportedCluster.ORDERS, -1);

    assertThat(cluster.status().problems())
        .anyMatch(it -> it.text().contains("fail in at least 1 partition"));
  }

  @Test
  void a_controller_whose_process_has_exited_counts_as_no_controller() {
    cluster.controller = 2;

    assertThat(cluster.status().stale()).isTrue();
  }

  @Test
  void the_lag_of_a_follower_that_does_not_respond_is_unknown() {
    cluster.elect(ReportedCluster.ORDERS, 1);
    assertThat(cluster.view().maxFollowerLag()).isEqualTo(Figure.unknown());

    cluster.silentNodes.clear();
    assertThat(cluster.view().maxFollowerLag()).isEqualTo(Figure.of(0));
  }

  @Test
  void an_unknown_figure_is_null_in_json_and_is_read_back_as_unknown()
      throws JsonProcessingException {
    ObjectMapper json = new ObjectMapper();
    String text = json.writeValueAsString(cluster.status());

    assertThat(text).contains("\"offline\":null", "\"leaders\":0");
    assertThat(json.readValue(text, ClusterStatusReport.class)).isEqualTo(cluster.status());
  }
}
