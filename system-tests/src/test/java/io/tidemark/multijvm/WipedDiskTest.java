package io.tidemark.multijvm;

import org.junit.jupiter.api.Tag;

@Tag("long")
class WipedDiskTest extends MultiJvm {
  WipedDiskTest() {
    super(WipedDisk.class, 2);
  }
}
