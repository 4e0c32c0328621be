package io.tidemark.internal.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.Compression;
import io.tidemark.jvm.JavaCommand;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A library with native code unpacks it into the temporary folder, which fails in a container with
 * a read-only root. Akka treats the resulting error as fatal, so one batch could end a node.
 */
class NativeLibrariesTest {
  private static final String VALUE = "a value that repeats, ".repeat(10_000);

  @Test
  void every_codec_works_without_a_usable_temporary_folder(@TempDir Path folder) throws Exception {
    for (Compression compression : Compression.values()) {
      writeBatch(folder.resolve(compression.name()), compression, VALUE);
    }
    // Not even root can create a folder inside a regular file.
    Path temporaryFolder = Files.createFile(folder.resolve("file")).resolve("tmp");
    List<String> options = List.of("-Djava.io.tmpdir=" + temporaryFolder);

    Process jvm = JavaCommand.of(options, Recompress.class, folder).start();
    byte[] output = jvm.getInputStream().readAllBytes();

    assertThat(jvm.waitFor()).as(new String(output, UTF_8)).isZero();
    for (Compression compression : Compression.values()) {
      assertEquals(VALUE, readValue(folder.resolve(compression + ".again")));
    }
  }

  private static void writeBatch(Path file, Compression compression, String value)
      throws Exception {
    ByteBuffer batch = Batches.batch(compression, value);
    byte[] bytes = new byte[batch.remaining()];
    batch.get(bytes);
    Files.write(file, bytes);
  }

  private static String readValue(Path batchFile) throws Exception {
    RecordBatch batch = RecordBatch.at(ByteBuffer.wrap(Files.readAllBytes(batchFile)), 0);
    return UTF_8.decode(batch.records().get(0).value()).toString();
  }

  /** Reads the batch of each codec from a folder, and writes its value into a new batch. */
  static final class Recompress {
    public static void main(String[] arguments) throws Exception {
      Path folder = Path.of(arguments[0]);
      for (Compression compression : Compression.values()) {
        String value = readValue(folder.resolve(compression.name()));
        writeBatch(folder.resolve(compression + ".again"), compression, value);
      }
    }
  }
}
