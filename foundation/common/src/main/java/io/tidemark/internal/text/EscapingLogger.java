package io.tidemark.internal.text;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.function.BiConsumer;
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

  private EscapingLogger(Logger backend) {
    this.backend = backend;
  }

  public static Logger of(Class<?> owner) {
    return of(LoggerFactory.getLogger(owner));
  }

  public static Logger of(String name) {
    return of(LoggerFactory.getLogger(name));
  }

  /** Wraps an existing logger, such as an actor's. */
  public static Logger of(Logger backend) {
    return (Logger)
        Proxy.newProxyInstance(
            Logger.class.getClassLoader(),
            new Class<?>[] {Logger.class},
            new EscapingLogger(backend));
  }

  @Override
  public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    switch (method.getName()) {
      case "trace" -> log(backend.isTraceEnabled(), backend::trace, method, arguments);
      case "debug" -> log(backend.isDebugEnabled(), backend::debug, method, arguments);
      case "info" -> log(backend.isInfoEnabled(), backend::info, method, arguments);
      case "warn" -> log(backend.isWarnEnabled(), backend::warn, method, arguments);
      case "error" -> log(backend.isErrorEnabled(), backend::error, method, arguments);
      default -> {
        // The default methods are SLF4J 2's fluent API, which must end up in the cases above.
        return method.isDefault()
            ? InvocationHandler.invokeDefault(proxy, method, arguments)
            : method.invoke(backend, arguments);
      }
    }
    return null;
  }

  private static void log(
      boolean isEnabled, BiConsumer<String, Throwable> output, Method method, Object[] arguments) {
    if (!isEnabled) {
      return;
    }
    int formatIndex = method.getParameterTypes()[0] == Marker.class ? 1 : 0;
    Object[] values =
        method.isVarArgs()
            ? (Object[]) arguments[formatIndex + 1]
            : Arrays.copyOfRange(arguments, formatIndex + 1, arguments.length);
    FormattingTuple line = MessageFormatter.arrayFormat((String) arguments[formatIndex], values);
    output.accept(
        UntrustedText.escape(String.valueOf(line.getMessage())),
        EscapedException.ifUnsafe(line.getThrowable()));
  }
}
