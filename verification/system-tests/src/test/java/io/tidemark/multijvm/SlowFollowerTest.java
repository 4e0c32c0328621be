package io.tidemark.multijvm;

import org.junit.jupiter.api.Tag;

@Tag("long")
@Tag("share-multi-jvm")
class SlowFollowerTest extends MultiJvm {
  SlowFollowerTest() {
    super(SlowFollower.class, 0);
  }
}
