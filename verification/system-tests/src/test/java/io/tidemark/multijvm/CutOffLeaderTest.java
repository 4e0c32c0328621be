package io.tidemark.multijvm;

import org.junit.jupiter.api.Tag;

@Tag("long")
@Tag("multi-jvm")
class CutOffLeaderTest extends MultiJvmWithClassArchive {
  CutOffLeaderTest() {
    super(CutOffLeader.class, 0);
  }
}
