package io.tidemark.multijvm;

import org.junit.jupiter.api.Tag;

@Tag("long")
@Tag("multi-jvm")
class OneWayCutTest extends MultiJvmWithClassArchive {
  OneWayCutTest() {
    super(OneWayCut.class, 0);
  }
}
