package io.tidemark.cluster.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerFenced;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerUnfenced;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class NodeMetadataCacheTest {
  private static final UUID INCARNATION = new UUID(1, 1);
  private static final MetadataImage IN_SERVICE =
      MetadataImage.EMPTY
          .apply(0, BrokerRegistrations.of(1, INCARNATION, "a:1"))
          .apply(1, new BrokerUnfenced(1, 0));

  private final NodeMetadataCache cache = new NodeMetadataCache(1, INCARNATION);

  @Test
  void a_node_stays_ready_while_the_voters_elect_a_new_controller() {
    cache.setControllerAddress("b:1");
    cache.handleMetadataChange(IN_SERVICE);

    cache.setControllerAddress(null);

    assertThat(cache.isReady()).isTrue();
  }

  @Test
  void a_fenced_node_is_not_ready() {
    cache.setControllerAddress("b:1");

    cache.handleMetadataChange(IN_SERVICE.apply(2, new BrokerFenced(1, 0, false)));

    assertThat(cache.isReady()).isFalse();
  }
}
