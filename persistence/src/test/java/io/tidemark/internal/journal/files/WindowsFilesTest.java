package io.tidemark.internal.journal.files;

import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import org.junit.jupiter.api.Test;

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
}
