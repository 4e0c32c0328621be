package io.tidemark.multijvm;

import org.junit.jupiter.api.Tag;

@Tag("long")
@Tag("multi-jvm")
class ControllerExitTest extends MultiJvmWithClassArchive {
  ControllerExitTest() {
    super(ControllerExit.class, 1);
  }
}
