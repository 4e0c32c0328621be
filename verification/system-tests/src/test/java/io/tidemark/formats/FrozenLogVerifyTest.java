package io.tidemark.formats;

import static io.tidemark.formats.FrozenSample.DIRECTORY;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.cli.CommandLineProcess;
import io.tidemark.internal.cli.CommandResult;
import io.tidemark.internal.storage.directory.DirectoryIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs {@code tidemark log verify} on the frozen data directories, and on copies that name another
 * format version. An operator who reads "damaged" may replace a directory that is intact.
 */
@Tag("long")
@Tag("formats")
class FrozenLogVerifyTest {
  @TempDir Path folder;

  @ParameterizedTest
  @MethodSource("io.tidemark.formats.FormatVersionsTest#directoryVersions")
  void log_verify_finds_the_directories_of_stopped_and_killed_nodes_intact(int version)
      throws Exception {
    Path cluster = DIRECTORY.unpack(version, folder);

    CommandResult verified =
        verify(Stream.of("node-1", "node-2", "node-3").map(cluster::resolve).toList());

    assertThat(verified.exitCode()).as("%s", verified).isZero();
    assertThat(verified.output()).contains("formatVersion " + version).doesNotContain("DAMAGED");
  }

  @ParameterizedTest
  @CsvSource({"11, from a build before the first release", "99, Run the version that wrote"})
  void log_verify_reports_an_unsupported_format_version_as_not_read_instead_of_damaged(
      int version, String advice) throws Exception {
    Path node = unpackWithFormatVersion(version);
    Path meta = node.resolve(DirectoryIdentity.FILE_NAME);
    String lines = Files.readString(meta).replaceFirst("checksum=.*\n", "");
    CRC32C checksum = new CRC32C();
    checksum.update(lines.getBytes(UTF_8));
    Files.writeString(
        meta, lines + "checksum=" + HexFormat.of().toHexDigits((int) checksum.getValue()) + "\n");

    CommandResult verified = verify(List.of(node));

    assertThat(verified.exitCode()).isEqualTo(1);
    assertThat(verified.output() + verified.error())
        .contains("has format version " + version, advice, "1 directory not read")
        .doesNotContainIgnoringCase("damaged");
  }

  @Test
  void log_verify_reports_a_lower_format_version_with_a_wrong_checksum_as_damage()
      throws Exception {
    Path node = unpackWithFormatVersion(10);

    CommandResult verified = verify(List.of(node));

    assertThat(verified.exitCode()).isEqualTo(1);
    assertThat(verified.output()).contains("DAMAGED", "has no valid checksum");
  }

  /** Returns a frozen data directory with an edited format version and its original checksum. */
  private Path unpackWithFormatVersion(int version) throws IOException {
    Path node = DIRECTORY.unpack(DIRECTORY.firstReleasedVersion, folder).resolve("node-1");
    Path meta = node.resolve(DirectoryIdentity.FILE_NAME);
    Files.writeString(
        meta,
        Files.readString(meta).replaceFirst("format.version=.*", "format.version=" + version));
    return node;
  }

  /** Runs a process, because the command writes directly to the standard output's descriptor. */
  private CommandResult verify(List<Path> directories) throws IOException, InterruptedException {
    List<String> arguments = new ArrayList<>(List.of("log", "verify"));
    directories.forEach(directory -> arguments.add(directory.toString()));
    return CommandLineProcess.run(folder, arguments);
  }
}
