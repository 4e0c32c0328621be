package io.tidemark.internal.text;

import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Removes a value's contents from the failure of a serializer or deserializer. Parsers quote their
 * input, such as a card number, and the failure ends up in logs: Tidemark's own, and Akka's, which
 * prints all causes when a stream or an actor fails. So whatever calls a serializer passes on only
 * what this class returns.
 *
 * <p>Invariant: the results contain class names and stack traces, and no message except those of
 * {@link RejectedValueException}, of Jackson's limits, and of the JVM's errors for missing classes
 * and memory.
 */
public final class Redaction {
  /** Ends a chain of causes that is very long or has a cycle. */
  private static final int MAX_CAUSES = 10;

  private Redaction() {}

  /** Returns the kind of a failure, on one line. */
  public static String describe(Throwable failure) {
    List<Throwable> chain = chainOf(failure);
    return chain.stream()
        .filter(RejectedValueException.class::isInstance)
        .findFirst()
        .map(it -> String.valueOf(it.getMessage()))
        .orElseGet(
            () ->
                chain.stream()
                    .map(Redaction::describeOne)
                    .distinct()
                    .collect(Collectors.joining(", caused by ")));
  }

  /** Returns a stand-in for the failure and its causes, which has their stack traces. */
  public static Throwable redact(Throwable failure) {
    Throwable redacted = null;
    for (Throwable original : chainOf(failure).reversed()) {
      boolean isSafe =
          hasSafeMessage(original)
              && original.getCause() == null
              && original.getSuppressed().length == 0;
      redacted = isSafe ? original : new RedactedException(original, redacted);
    }
    return Objects.requireNonNull(redacted, "the chain begins with the failure");
  }

  private static List<Throwable> chainOf(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .toList();
  }

  private static String describeOne(Throwable failure) {
    if (failure instanceof RedactedException) {
      return String.valueOf(failure.getMessage());
    }
    return hasSafeMessage(failure) ? failure.toString() : failure.getClass().getName();
  }

  private static boolean hasSafeMessage(Throwable failure) {
    return switch (failure) {
      case RejectedValueException _, NoClassDefFoundError _, OutOfMemoryError _ -> true;
      // Jackson's message has only sizes. Its older versions lack the class.
      default ->
          failure
              .getClass()
              .getName()
              .equals("com.fasterxml.jackson.core.exc.StreamConstraintsException");
    };
  }

  private static final class RedactedException extends RuntimeException {
    RedactedException(Throwable original, @Nullable Throwable cause) {
      super(describeOne(original), cause);
      setStackTrace(original.getStackTrace());
    }
  }
}
