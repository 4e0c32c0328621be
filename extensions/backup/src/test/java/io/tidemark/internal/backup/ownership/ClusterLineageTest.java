package io.tidemark.internal.backup.ownership;

import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.tidemark.common.Backup;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.protocol.metadata.RestoreOrigin;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ClusterLineageTest {
  @Test
  void a_cluster_that_claims_to_be_its_own_ancestor_is_reported_as_damaged() {
    UUID cluster = new UUID(1, 1);
    var origin = new RestoreOrigin(cluster, cluster, 2_000, List.of(), RestoreOrder.NONE, false);
    var lineage =
        new ClusterLineage(
            List.of(new ClusterLineage.Member(new Backup(cluster, 1, 3_000), origin)));
    var order = new RestoreOrder("backups", RestoreOrder.NO_CLUSTER, 1_000, false);

    assertThatIllegalArgumentException()
        .isThrownBy(() -> lineage.chooseCluster(order, lineage))
        .withMessageContainingAll("damaged", cluster.toString());
  }
}
