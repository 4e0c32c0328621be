package io.tidemark.multijvm;

import org.junit.jupiter.api.Tag;

@Tag("long")
@Tag("multi-jvm")
class BrokenLinkTest extends MultiJvm {
  BrokenLinkTest() {
    super(BrokenLink.class, 0);
  }
}
