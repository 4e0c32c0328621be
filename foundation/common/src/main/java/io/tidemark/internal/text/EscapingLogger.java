package io.tidemark.internal.text;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.helpers.FormattingTuple;
import org.slf4j.helpers.MessageFormatter;

/**
 * Creates all of Tidemark's loggers. They escape line breaks and control characters in each message
 * and exception, so that user input cannot forge log lines. This happens before the logging backend
 * is called, because the backend and its pattern belong to the application. {@code SourcesTest}
 * checks that no class obtains a logger in another way.
 *
 * <p>The loggers are dynamic proxies, because SLF4J 1.7, which applications may use, has no base
 * class that leads the 50 logging methods to one place. Markers are not passed on.
 */
public final class EscapingLogger implements InvocationHandler {
  private final Logger backend;

  /** The throttle for repeated warnings and errors, or null if every line is written. */
  private final @Nullable LogThrottle throttle;

  private EscapingLogger(Logger backend, @Nullable LogThrottle throttle) {
    this.backend = backend;
    this.throttle = throttle;
  }

  public static Logger of(Class<?> owner) {
    return of(LoggerFactory.getLogger(owner));
  }

  public static Logger of(String name) {
    return of(LoggerFactory.getLogger(name));
  }

  /** Wraps an existing logger, such as an actor's. */
  public static Logger of(Logger backend) {
    return newProxy(backend, null);
  }

  /**
   * Returns a logger for code that retries. It writes a warning or an error once, and summarizes
   * identical ones ({@link LogThrottle}). Keep it in an instance field, so that the nodes in one
   * JVM do not suppress each other's lines.
   */
  public static Logger summarizing(Class<?> owner) {
    return of(LoggerFactory.getLogger(owner), new LogThrottle());
  }

  /** Wraps an existing logger, and summarizes the repetitions that the throttle has seen. */
  public static Logger of(Logger backend, LogThrottle throttle) {
    return newProxy(backend, throttle);
  }

  private static Logger newProxy(Logger backend, @Nullable LogThrottle throttle) {
    return (Logger)
        Proxy.newProxyInstance(
            Logger.class.getClassLoader(),
            new Class<?>[] {Logger.class},
            new EscapingLogger(backend, throttle));
  }

  @Override
  public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    switch (method.getName()) {
      case "trace" -> log(backend.isTraceEnabled(), backend::trace, method, arguments);
      case "debug" -> log(backend.isDebugEnabled(), backend::debug, method, arguments);
      case "info" -> log(backend.isInfoEnabled(), backend::info, method, arguments);
      case "warn" -> log(backend.isWarnEnabled(), throttled(backend::warn), method, arguments);
      case "error" -> log(backend.isErrorEnabled(), throttled(backend::error), method, arguments);
      default -> {
        // The default methods are SLF4J 2's fluent API, which must end up in the cases above.
        return method.isDefault()
            ? InvocationHandler.invokeDefault(proxy, method, arguments)
            : method.invoke(backend, arguments);
      }
    }
    return null;
  }

  /** Wraps a logging method so that it summarizes repeated lines, if this logger has a throttle. */
  private BiConsumer<String, @Nullable Throwable> throttled(
      BiConsumer<String, @Nullable Throwable> output) {
    LogThrottle repetitions = throttle;
    if (repetitions == null) {
      return output;
    }
    return (text, cause) ->
        repetitions
            .record(text, System.nanoTime())
            .ifPresent(summary -> output.accept(text + summary, cause));
  }

  /**
   * Formats the arguments of an intercepted SLF4J call, and writes the escaped message and
   * exception if the level is enabled.
   */
  private static void log(
      boolean isEnabled,
      BiConsumer<String, @Nullable Throwable> output,
      Method method,
      Object[] arguments) {
    if (!isEnabled) {
      return;
    }
    int formatIndex = method.getParameterTypes()[0] == Marker.class ? 1 : 0;
    Object[] values =
        method.isVarArgs()
            ? (Object[]) arguments[formatIndex + 1]
            : Arrays.copyOfRange(arguments, formatIndex + 1, arguments.length);
    FormattingTuple line = MessageFormatter.arrayFormat((String) arguments[formatIndex], values);
    Throwable cause = line.getThrowable();
    output.accept(
        UntrustedText.escape(String.valueOf(line.getMessage())),
        cause == null ? null : EscapedException.escapeIfUnsafe(cause));
  }
}
