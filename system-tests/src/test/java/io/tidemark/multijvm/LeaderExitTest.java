package io.tidemark.multijvm;

class LeaderExitTest extends MultiJvm {
  LeaderExitTest() {
    super(LeaderExit.class, 1);
  }
}
