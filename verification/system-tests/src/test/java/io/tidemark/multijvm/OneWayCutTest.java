package io.tidemark.multijvm;

import org.junit.jupiter.api.Tag;

@Tag("long")
class OneWayCutTest extends MultiJvm {
  OneWayCutTest() {
    super(OneWayCut.class, 0);
  }
}
