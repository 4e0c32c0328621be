package io.tidemark.multijvm;

/** The one multi-JVM test that a plain build runs: the process of a leader exits under load. */
class LeaderExitTest extends MultiJvm {
  LeaderExitTest() {
    super(LeaderExit.class, 1);
  }
}
