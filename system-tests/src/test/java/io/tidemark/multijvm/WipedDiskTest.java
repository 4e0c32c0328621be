package io.tidemark.multijvm;

class WipedDiskTest extends MultiJvm {
  WipedDiskTest() {
    super(WipedDisk.class, 2);
  }
}
