package io.tidemark.multijvm;

class CutOffLeaderTest extends MultiJvm {
  CutOffLeaderTest() {
    super(CutOffLeader.class, 0);
  }
}
