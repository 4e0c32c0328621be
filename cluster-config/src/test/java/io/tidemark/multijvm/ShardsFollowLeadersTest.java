package io.tidemark.multijvm;

import java.time.Duration;
import org.junit.jupiter.api.Tag;

@Tag("long")
@Tag("partition-sharding")
class ShardsFollowLeadersTest extends MultiJvm {
  ShardsFollowLeadersTest() {
    super(ShardsFollowLeaders.class, 1);
  }

  /** The spec waits for about three minutes of Akka's and the controller's default delays. */
  @Override
  Duration timeLimit() {
    return Duration.ofMinutes(10);
  }
}
