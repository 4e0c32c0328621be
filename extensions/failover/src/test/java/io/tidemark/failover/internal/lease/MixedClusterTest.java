package io.tidemark.failover.internal.lease;

import static io.tidemark.failover.internal.lease.MixedClusterModel.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.failover.internal.lease.ClusterMembershipView.MembershipPhase;
import io.tidemark.failover.internal.lease.MixedClusterModel.Phase;
import io.tidemark.failover.internal.lease.MixedClusterModel.Scenario;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MixedClusterTest {

  @Test
  void
      no_entity_runs_twice_in_a_network_partition_of_a_cluster_with_a_member_that_lacks_fast_failover() {
    for (Scenario scenario : scenarios()) {
      MixedClusterModel model = new MixedClusterModel(scenario);

      assertThat(model.runsTwice()).as("%s", scenario).isFalse();
      if (scenario.providerAgrees() && 2 * scenario.withQuorum() > scenario.nodes()) {
        assertThat(model.hasTakenOver(1)).as("%s", scenario).isTrue();
      } else if (scenario.quorumSees() == Phase.UP
          && scenario.othersSee() == Phase.UP
          && scenario.plainWithQuorum() == scenario.providerAgrees()) {
        assertThat(model.hasTakenOver(scenario.providerAgrees() ? 1 : scenario.nodes()))
            .as("%s", scenario)
            .isTrue();
      }
    }
  }

  @Test
  void
      the_quorum_takes_over_downing_only_after_the_removal_margin_of_the_last_member_without_fast_failover() {
    DowningRuleSelector selector = new DowningRuleSelector(20 * SECOND);
    var plain = List.of(LeaseFixtures.member(2));
    var alone = new ClusterMembershipView(true, List.of(), Set.of(), Map.of());
    selector.update(
        new ClusterMembershipView(true, plain, Set.of(), Map.of(2L, MembershipPhase.UP)), 0);
    assertThat(selector.rule()).isEqualTo(DowningRule.PROVIDER);

    selector.update(alone, 20 * SECOND);
    assertThat(selector.rule()).isEqualTo(DowningRule.TRANSITION);
    selector.update(alone, 21 * SECOND);
    assertThat(selector.rule()).isEqualTo(DowningRule.QUORUM);
  }

  /** The controller's side is the majority, exactly half, or the minority. */
  private static List<Scenario> scenarios() {
    List<Scenario> all = new ArrayList<>();
    for (int nodes = 3; nodes <= 5; nodes++) {
      for (Phase one : Phase.values()) {
        for (Phase other : Phase.values()) {
          for (int flags = 0; flags < 4 && Math.abs(one.compareTo(other)) <= 1; flags++) {
            all.add(new Scenario(nodes, 2, one, other, flags < 2, flags % 2 == 0));
          }
        }
      }
    }
    return all;
  }
}
