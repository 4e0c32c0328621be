package io.tidemark.internal.journal.files;

import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import org.junit.jupiter.api.Test;

class WindowsFilesTest {
  @Test
  void a_rename_is_repeated_only_while_a_file_may_be_in_use() {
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
