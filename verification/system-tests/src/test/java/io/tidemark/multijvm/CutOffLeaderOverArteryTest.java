package io.tidemark.multijvm;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;

/**
 * Runs {@link CutOffLeader} without data connections. Records then travel over Artery, as they do
 * in production when a firewall blocks the data port.
 */
@Tag("long")
@Tag("multi-jvm")
class CutOffLeaderOverArteryTest extends MultiJvmWithClassArchive {
  CutOffLeaderOverArteryTest() {
    super(CutOffLeader.class, 0);
  }

  @Override
  List<String> javaCommand() throws IOException, InterruptedException {
    List<String> command = super.javaCommand();
    command.add("-D" + ConductedCluster.ARTERY_ONLY + "=true");
    return command;
  }
}
