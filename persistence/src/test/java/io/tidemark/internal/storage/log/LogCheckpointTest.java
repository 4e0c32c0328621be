package io.tidemark.internal.storage.log;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogCheckpointTest {
  @Test
  void an_oversized_checkpoint_file_is_reported_as_damaged_without_being_read_into_memory(
      @TempDir Path folder) throws IOException {
    try (var file = new RandomAccessFile(folder.resolve(LogCheckpoint.FILE).toFile(), "rw")) {
      file.setLength(3L << 30);
    }

    assertThatThrownBy(() -> LogCheckpoint.read("orders", folder))
        .isInstanceOf(DamagedLogException.class);
  }
}
