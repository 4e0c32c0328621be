package io.tidemark.internal.cli.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import org.junit.jupiter.api.Test;

class FailureFormatterTest {

  @Test
  void a_file_error_names_the_file_and_the_cause() {
    assertEquals(
        "d/e: no such file or directory", FailureFormatter.format(new NoSuchFileException("d/e")));
    assertEquals("d: permission denied", FailureFormatter.format(new AccessDeniedException("d")));
    assertEquals(
        "d: exists, and is not a directory",
        FailureFormatter.format(new FileAlreadyExistsException("d")));
    assertEquals(
        "d: No space left on device",
        FailureFormatter.format(new FileSystemException("d", null, "No space left on device")));
  }

  @Test
  void wrapper_exceptions_without_their_own_message_are_omitted() {
    assertEquals(
        "disk gone",
        FailureFormatter.format(
            new RuntimeException(new UncheckedIOException(new IOException("disk gone")))));
  }
}
