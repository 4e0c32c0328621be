package io.tidemark.multijvm;

class OneWayCutTest extends MultiJvm {
  OneWayCutTest() {
    super(OneWayCut.class, 0);
  }
}
