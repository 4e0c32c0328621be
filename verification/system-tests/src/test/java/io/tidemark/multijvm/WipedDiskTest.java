package io.tidemark.multijvm;

import org.junit.jupiter.api.Tag;

@Tag("long")
@Tag("multi-jvm")
class WipedDiskTest extends MultiJvmWithClassArchive {
  WipedDiskTest() {
    super(WipedDisk.class, 2);
  }
}
