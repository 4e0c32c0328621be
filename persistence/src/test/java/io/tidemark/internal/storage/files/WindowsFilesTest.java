package io.tidemark.internal.storage.files;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class WindowsFilesTest {
  @Test
  void a_file_operation_is_retried_after_file_in_use_errors_but_not_for_a_missing_file() {
    var failures =
        List.of(
                new AccessDeniedException("open"),
                new FileSystemException("shared"),
                new NoSuchFileException("gone"))
            .iterator();

    assertThrows(
        NoSuchFileException.class,
        () ->
            WindowsFiles.retryWhileInUse(
                () -> {
                  throw failures.next();
                }));
  }

  @Test
  @EnabledOnOs(OS.WINDOWS)
  void creating_a_directory_on_a_missing_drive_fails_with_an_io_exception() {
    Path drive = Path.of("Q:\\");
    assumeFalse(Files.exists(drive));
    assertThrows(IOException.class, () -> DurableFiles.createDirectory(drive.resolve("data")));
  }
}
