package io.tidemark.internal.cli.console;

import com.typesafe.config.ConfigException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;

/**
 * Turns an exception into a short error message for the command line. It unwraps exceptions that
 * only repeat their cause, and adds the reason to file system errors, whose message is often just a
 * path. It omits the parser's message for a syntax error in settings, which can quote a secret.
 */
public final class FailureFormatter {
  private FailureFormatter() {}

  /** Returns the message to show for an exception, without a stack trace. */
  public static String format(Throwable failure) {
    Throwable cause = failure;
    while (cause.getCause() != null
        && cause.getMessage() != null
        && cause.getMessage().startsWith(cause.getCause().getClass().getName())) {
      cause = cause.getCause();
    }
    if (cause instanceof FileSystemException file) {
      return file.getFile() + ": " + reasonOf(file);
    }
    // An unresolved substitution is no syntax error, and its message has only the variable's name.
    if (cause instanceof ConfigException.Parse syntax
        && !(cause instanceof ConfigException.UnresolvedSubstitution)) {
      String place = syntax.origin() == null ? "" : syntax.origin().description() + ": ";
      return place
          + "invalid HOCON in or before this line. Write name = \"value\", and close each quote and bracket";
    }
    return cause.getMessage() == null ? cause.toString() : cause.getMessage();
  }

  /** Returns why a file operation failed, which the exception's own message often omits. */
  private static String reasonOf(FileSystemException failure) {
    if (failure instanceof NoSuchFileException) {
      return "no such file or directory";
    } else if (failure instanceof AccessDeniedException) {
      return "permission denied";
    } else if (failure instanceof FileAlreadyExistsException) {
      return "exists, and is not a directory";
    }
    return failure.getReason() == null ? failure.toString() : failure.getReason();
  }
}
