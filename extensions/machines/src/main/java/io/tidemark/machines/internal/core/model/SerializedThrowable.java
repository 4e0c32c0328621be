package io.tidemark.machines.internal.core.model;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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
  private static final List<String> LIBRARY_PACKAGES =
      List.of("java.", "jdk.", "sun.", "scala.", "org.pcollections.", "com.fasterxml.");

  /** Stands for the exception, whose class the caller may not have. */
  private static final class RemoteException extends RuntimeException {
    RemoteException(SerializedThrowable thrown, @Nullable Throwable cause) {
      super(thrown.text(), cause);
      setStackTrace(thrown.frames().toArray(StackTraceElement[]::new));
    }
  }

  /**
   * Captures an exception, followed by its first few causes. If the exception's own methods throw,
   * only its class name is kept.
   */
  static List<SerializedThrowable> chainOf(Throwable thrown) {
    try {
      return Stream.iterate(thrown, Objects::nonNull, Throwable::getCause)
          .limit(MAX_CAUSES)
          .map(it -> new SerializedThrowable("%.700s".formatted(it), framesOf(it)))
          .toList();
    } catch (Throwable fromItsOwnMethods) {
      return List.of(new SerializedThrowable(thrown.getClass().getName(), List.of()));
    }
  }

  /**
   * Returns the stack frames above the runtime's call of the handler. A long trace keeps its
   * innermost frames, and beyond those only frames that are not from well-known libraries.
   */
  private static List<StackTraceElement> framesOf(Throwable thrown) {
    List<StackTraceElement> allFrames =
        Stream.of(thrown.getStackTrace())
            .takeWhile(
                it ->
                    !it.getClassName()
                        .equals(SerializedThrowable.class.getPackageName() + ".MachineFailure"))
            .toList();
    return Stream.concat(
            allFrames.stream().limit(MAX_FRAMES / 2),
            allFrames.stream()
                .skip(MAX_FRAMES / 2)
                .filter(it -> allFrames.size() <= MAX_FRAMES || isApplicationFrame(it)))
        .limit(MAX_FRAMES)
        .toList();
  }

  private static boolean isApplicationFrame(StackTraceElement frame) {
    return LIBRARY_PACKAGES.stream().noneMatch(frame.getClassName()::startsWith);
  }

  /**
   * Formats the exception's class and message, followed by the innermost stack frame of the
   * application's code.
   */
  String summary() {
    return text
        + frames.stream()
            .filter(SerializedThrowable::isApplicationFrame)
            .findFirst()
            .map(it -> " at " + it)
            .orElse("");
  }

  /** Rebuilds an exception with its causes on the client, or returns null if the chain is empty. */
  public static @Nullable Throwable toException(List<SerializedThrowable> chain) {
    return chain.isEmpty()
        ? null
        : new RemoteException(chain.get(0), toException(chain.subList(1, chain.size())));
  }

  static void write(FieldWriter out, SerializedThrowable thrown) {
    out.writeString(thrown.text())
        .writeList(
            thrown.frames(),
            (_, it) ->
                out.writeString(it.getClassName())
                    .writeString(it.getMethodName())
                    .writeString(Objects.requireNonNullElse(it.getFileName(), ""))
                    .writeVarlong(it.getLineNumber()));
  }

  static SerializedThrowable read(FieldReader in) {
    return new SerializedThrowable(
        in.readString(),
        in.readList(
            it ->
                new StackTraceElement(
                    it.readString(), it.readString(), it.readString(), (int) it.readVarlong())));
  }
}
