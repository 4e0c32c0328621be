package io.tidemark.multijvm;

class SlowFollowerTest extends MultiJvm {
  SlowFollowerTest() {
    super(SlowFollower.class, 0);
  }
}
