package io.tidemark.multijvm;

class ControllerExitTest extends MultiJvm {
  ControllerExitTest() {
    super(ControllerExit.class, 1);
  }
}
