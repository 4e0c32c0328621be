package io.tidemark.internal.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.cli.quorum.StoredQuorumLog;
import io.tidemark.internal.log.LogEvent.LeaderEpochStarted;
import io.tidemark.internal.log.LogEvent.QuorumVote;
import io.tidemark.internal.log.LogEvent.VoteRecorded;
import io.tidemark.internal.storage.directory.StorageDirectory;
import io.tidemark.testkit.StoppedNodeLog;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.OptionalInt;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class QuorumRepairTest {
  @TempDir private Path directory;
  private String commandOutput;

  @BeforeEach
  void writeWithADamagedEpoch() throws Exception {
    StorageDirectory.open(directory, OptionalInt.of(1)).close();
    QuorumVote damaged =
        new QuorumVote(
            /* epoch= */ Integer.MAX_VALUE - 1,
            /* leaderId= */ 2,
            /* votedFor= */ -1,
            /* votedDirectory= */ null);
    StoppedNodeLog log = new StoppedNodeLog(directory);
    log.change(StoredQuorumLog.persistenceIdOf(1), empty -> new LeaderEpochStarted(7, 0));
    log.change(StoredQuorumLog.persistenceIdOf(1), state -> new VoteRecorded(damaged));
  }

  private int repair() {
    PrintStream out = System.out;
    PrintStream err = System.err;
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream both = new PrintStream(output, true, StandardCharsets.UTF_8);
    System.setOut(both);
    System.setErr(both);
    try {
      return Main.execute("quorum", "repair", directory.toString());
    } finally {
      System.setOut(out);
      System.setErr(err);
      commandOutput = output.toString(StandardCharsets.UTF_8);
    }
  }

  @Test
  void repair_replaces_a_corrupt_quorum_epoch_and_a_second_repair_changes_nothing() {
    assertEquals(0, repair(), commandOutput);
    assertTrue(
        commandOutput.contains("replaced the damaged quorum epoch 2147483646 by 1048583"),
        commandOutput);

    assertEquals(0, repair(), commandOutput);
    assertTrue(
        commandOutput.contains("quorum epoch 1048583 is sound; nothing was changed"),
        commandOutput);
  }

  @Test
  void repair_is_rejected_while_a_node_uses_the_storage_directory() throws Exception {
    try (StorageDirectory node = StorageDirectory.open(directory, OptionalInt.of(1))) {
      assertEquals(Main.USAGE_EXIT_CODE, repair(), node + commandOutput);
      assertTrue(commandOutput.contains("in use; stop its node first"), commandOutput);
    }
  }
}
