package io.tidemark.multijvm;

import org.junit.jupiter.api.Tag;

@Tag("long")
@Tag("multi-jvm")
class SlowFollowerTest extends MultiJvmWithClassArchive {
  SlowFollowerTest() {
    super(SlowFollower.class, 0);
  }
}
