package io.tidemark.multijvm;

import io.tidemark.processes.ForkedJava;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

@Tag("long")
@Tag("share-multi-jvm")
class WipedDiskTest extends MultiJvmWithClassArchive {
  WipedDiskTest() {
    super(WipedDisk.class, 2);
  }

  /**
   * Restarted nodes use the class archive. Creating it can take minutes on a busy host, which must
   * not happen while the other nodes wait at a barrier.
   */
  @BeforeAll
  static void createClassArchive() throws Exception {
    ForkedJava.production();
  }
}
