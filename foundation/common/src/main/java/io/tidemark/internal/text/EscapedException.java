package io.tidemark.internal.text;

import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import scala.util.control.NonFatal;

/**
 * Stands in for an exception whose text contains line breaks or control characters, which could
 * forge log lines. Logging backends print the messages of an exception, its causes and its
 * suppressed exceptions as they are, and these often quote user input. The copy has the original's
 * class name and escaped message, and the same stack trace.
 */
public final class EscapedException extends RuntimeException {
  private static final long serialVersionUID = 1L;
  private static final int MAX_EXCEPTIONS = 100;

  private EscapedException(Throwable original, Set<Throwable> visited) {
    super(UntrustedText.escape(describe(original)));
    setStackTrace(
        Arrays.stream(original.getStackTrace())
            .map(EscapedException::escape)
            .toArray(StackTraceElement[]::new));
    Throwable cause = original.getCause();
    if (cause != null && visit(cause, visited)) {
      initCause(new EscapedException(cause, visited));
    }
    for (Throwable suppressed : original.getSuppressed()) {
      if (visit(suppressed, visited)) {
        addSuppressed(new EscapedException(suppressed, visited));
      }
    }
  }

  /** Returns the exception itself if it has nothing to escape, and otherwise an escaped copy. */
  public static Throwable escapeIfUnsafe(Throwable failure) {
    return isSafe(failure) ? failure : copyOf(failure);
  }

  /** Throws an escaped copy of an unsafe exception. Call it before rethrowing to code that logs. */
  public static void throwIfUnsafe(Throwable failure) {
    // Akka must still recognize fatal errors by their class.
    if (NonFatal.apply(failure) && !isSafe(failure)) {
      throw copyOf(failure);
    }
  }

  private static EscapedException copyOf(Throwable failure) {
    return new EscapedException(failure, Collections.newSetFromMap(new IdentityHashMap<>()));
  }

  private static boolean isSafe(Throwable failure) {
    return isSafe(failure, Collections.newSetFromMap(new IdentityHashMap<>()));
  }

  /**
   * Returns whether an exception, its causes and its suppressed exceptions can all be logged
   * without escaping.
   */
  private static boolean isSafe(@Nullable Throwable failure, Set<Throwable> visited) {
    if (failure == null || visited.contains(failure)) {
      return true;
    }
    try {
      return visit(failure, visited)
          // Some backends print the message, and others the result of toString().
          && UntrustedText.isSafe(failure + " " + failure.getMessage())
          && UntrustedText.isSafe(Arrays.toString(failure.getStackTrace()))
          && isSafe(failure.getCause(), visited)
          && Arrays.stream(failure.getSuppressed()).allMatch(it -> isSafe(it, visited));
    } catch (RuntimeException brokenMessage) {
      return false;
    }
  }

  /**
   * Marks an exception as visited. Returns false if it was visited before or too many have been,
   * which ends cycles and very long chains.
   */
  private static boolean visit(Throwable failure, Set<Throwable> visited) {
    return visited.size() < MAX_EXCEPTIONS && visited.add(failure);
  }

  private static String describe(Throwable failure) {
    try {
      return String.valueOf(failure.toString());
    } catch (RuntimeException brokenMessage) {
      return failure.getClass().getName();
    }
  }

  /** Escapes a stack frame, because the frames of a deserialized exception are untrusted too. */
  private static StackTraceElement escape(StackTraceElement frame) {
    return new StackTraceElement(
        UntrustedText.escape(frame.getClassName()),
        UntrustedText.escape(frame.getMethodName()),
        frame.getFileName() == null ? null : UntrustedText.escape(frame.getFileName()),
        frame.getLineNumber());
  }
}
