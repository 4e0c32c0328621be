package io.tidemark.simulation.mutant;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.simulation.cli.SimulatorMain;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.lang.annotation.Annotation;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs tests and the simulator's command line in {@link MutatedClasses}. Those classes have their
 * own class loader, so they can be called only by reflection.
 */
final class ReflectiveRunner {
  private ReflectiveRunner() {}

  /** The exit code of {@code bin/tidemark simulate}, and what it has printed. */
  record SimulatorOutput(int exitCode, String text) {
    /** Returns the first line that begins with the prefix. */
    String line(String prefix) {
      return text.lines()
          .filter(it -> it.startsWith(prefix))
          .findFirst()
          .orElseThrow(() -> new AssertionError("No line begins with " + prefix + ":\n" + text));
    }

    /** Returns the line with the violated invariant, the seed and the step. */
    String violation() {
      return line("VIOLATION");
    }
  }

  static SimulatorOutput simulate(ClassLoader classes, String arguments)
      throws ReflectiveOperationException {
    Method run =
        classes
            .loadClass(SimulatorMain.class.getName())
            .getDeclaredMethod("run", List.class, PrintStream.class, PrintStream.class);
    run.setAccessible(true);
    var bytes = new ByteArrayOutputStream();
    var out = new PrintStream(bytes, /* autoFlush= */ true, UTF_8);
    int exitCode = (int) run.invoke(null, List.of(arguments.split(" ")), out, out);
    return new SimulatorOutput(exitCode, bytes.toString(UTF_8));
  }

  static List<Method> findTests(Class<?> testClass, String prefix) {
    return Stream.concat(annotated(testClass, Test.class), annotated(testClass, ValueSource.class))
        .filter(it -> it.getName().startsWith(prefix))
        .toList();
  }

  /**
   * Runs a test and returns its failure, if any. The test has either no parameters or a {@link
   * ValueSource} of longs, booleans or strings.
   */
  static Optional<Throwable> runTest(Method test) throws ReflectiveOperationException {
    ValueSource values = test.getAnnotation(ValueSource.class);
    try {
      if (values == null) {
        runOnNewInstance(test);
      } else {
        for (long value : values.longs()) {
          runOnNewInstance(test, value);
        }
        for (boolean value : values.booleans()) {
          runOnNewInstance(test, value);
        }
        for (String value : values.strings()) {
          runOnNewInstance(test, value);
        }
      }
      return Optional.empty();
    } catch (InvocationTargetException failure) {
      return Optional.of(failure.getCause());
    }
  }

  private static void runOnNewInstance(Method test, Object... arguments)
      throws ReflectiveOperationException {
    Constructor<?> constructor = test.getDeclaringClass().getDeclaredConstructor();
    constructor.setAccessible(true);
    Object instance = constructor.newInstance();
    for (Method before : annotated(instance.getClass(), BeforeEach.class).toList()) {
      before.invoke(instance);
    }
    test.invoke(instance, arguments);
    for (Method after : annotated(instance.getClass(), AfterEach.class).toList()) {
      after.invoke(instance);
    }
  }

  private static Stream<Method> annotated(Class<?> type, Class<? extends Annotation> annotation) {
    return Stream.of(type.getDeclaredMethods())
        .filter(it -> it.isAnnotationPresent(annotation) && it.trySetAccessible())
        .sorted(Comparator.comparing(Method::getName));
  }
}
