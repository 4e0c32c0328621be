package io.tidemark.machine.internal.core.model;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Carries the message and stack trace of an exception from a handler on the leader to the client,
 * which may not have the exception's class. Both are truncated, because replies are stored in the
 * log.
 *
 * @param text the exception's class name and message
 */
public record SerializedThrowable(String text, List<StackTraceElement> frames) {
  private static final int MAX_CAUSES = 5;
  private static final int MAX_FRAMES = 32;
  private static final List<String> LIBRARIES =
      List.of("java.", "jdk.", "sun.", "scala.", "org.pcollections.", "com.fasterxml.");

  /** Stands for the exception, whose class the caller may not have. */
  private static final class RemoteException extends RuntimeException {
    RemoteException(SerializedThrowable thrown, @Nullable Throwable cause) {
      super(thrown.text(), cause);
      setStackTrace(thrown.frames().toArray(StackTraceElement[]::new));
    }
  }

  /** Captures an exception, followed by its first few causes. If the exception's own methods throw, only its class name is kept. */
  static List<SerializedThrowable> chainOf(Throwable first) {
    try {
      return Stream.iterate(first, Objects::nonNull, Throwable::getCause)
          .limit(MAX_CAUSES)
          .map(it -> new SerializedThrowable("%.700s".formatted(it), framesOf(it)))
          .toList();
    } catch (Throwable fromItsOwnMethods) {
      return List.of(new SerializedThrowable(first.getClass().getName(), List.of()));
    }
  }

  /**
   * Returns the stack frames above the runtime's call of the handler. A long trace keeps its
   * innermost frames, and beyond those only frames that are not from well-known libraries.
   */
  private static List<StackTraceElement> framesOf(Throwable thrown) {
    List<StackTraceElement> all =
        Stream.of(thrown.getStackTrace())
            .takeWhile(
                it ->
                    !it.getClassName()
                        .equals(SerializedThrowable.class.getPackageName() + ".MachineFailure"))
            .toList();
    return Stream.concat(
            all.stream().limit(MAX_FRAMES / 2),
            all.stream().skip(MAX_FRAMES / 2).filter(it -> all.size() <= MAX_FRAMES || isOwn(it)))
        .limit(MAX_FRAMES)
        .toList();
  }

  private static boolean isOwn(StackTraceElement frame) {
    return LIBRARIES.stream().noneMatch(frame.getClassName()::startsWith);
  }

  /** Formats the exception's class and message, followed by the innermost stack frame of the application's code. */
  String summary() {
    return text
        + frames.stream()
            .filter(SerializedThrowable::isOwn)
            .findFirst()
            .map(it -> " at " + it)
            .orElse("");
  }

  /**
   * Formats the stack traces without messages, so that failures at the same place give equal text.
   */
  public static String traceOf(List<SerializedThrowable> chain) {
    StringBuilder out = new StringBuilder();
    for (SerializedThrowable thrown : chain) {
      out.append(out.isEmpty() ? "" : "\nCaused by: ").append(thrown.text.split(":", 2)[0]);
      thrown.frames.forEach(frame -> out.append("\n  at ").append(frame));
    }
    return "%.16000s".formatted(out);
  }

  /** Rebuilds an exception with its causes on the client, or returns null if the chain is empty. */
  public static @Nullable Throwable toException(List<SerializedThrowable> chain) {
    return chain.isEmpty()
        ? null
        : new RemoteException(chain.get(0), toException(chain.subList(1, chain.size())));
  }

  static void write(FieldWriter out, SerializedThrowable thrown) {
    out.text(thrown.text())
        .list(
            thrown.frames(),
            (same, it) ->
                out.text(it.getClassName())
                    .text(it.getMethodName())
                    .text(Objects.requireNonNullElse(it.getFileName(), ""))
                    .number(it.getLineNumber()));
  }

  static SerializedThrowable read(FieldReader in) {
    return new SerializedThrowable(
        in.text(),
        in.list(it -> new StackTraceElement(it.text(), it.text(), it.text(), (int) it.number())));
  }
}
