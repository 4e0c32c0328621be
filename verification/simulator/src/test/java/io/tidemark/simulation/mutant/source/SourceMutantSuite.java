package io.tidemark.simulation.mutant.source;

import static org.junit.jupiter.api.Assertions.fail;

import io.tidemark.internal.invariant.InvariantError;
import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Requires the test that a file of source mutants names for a deliberate bug to pass without that
 * bug, and to fail with it. Such a test has no parameters, or a {@link ValueSource} of longs.
 */
abstract class SourceMutantSuite {
  final List<SourceMutant> mutants;
  final JavaSources sources;
  private final Set<Method> passedWithoutMutant = new HashSet<>();

  SourceMutantSuite(String file) throws IOException {
    mutants = SourceMutant.readAll(file);
    sources = new JavaSources();
  }

  @Test
  void each_mutant_still_matches_the_source_code() throws IOException {
    for (SourceMutant mutant : mutants) {
      mutant.locateIn(Files.readString(sources.find(mutant.mutatedClass()).file()));
    }
  }

  @Tag("long")
  @TestFactory
  Stream<DynamicTest> each_mutant_fails_the_test_that_the_mutant_list_names(@TempDir Path directory)
      throws IOException {
    ClassLoader classes = new MutatedClasses(mutants, sources, directory);
    return DynamicTest.stream(
        mutants.stream(), SourceMutant::description, mutant -> assertDetected(mutant, classes));
  }

  private void assertDetected(SourceMutant mutant, ClassLoader classes)
      throws ReflectiveOperationException {
    Class<?> testClass = classes.loadClass(sources.find(mutant.testClass()).className());
    List<Method> tests =
        Stream.concat(annotated(testClass, Test.class), annotated(testClass, ValueSource.class))
            .filter(it -> it.getName().startsWith(mutant.testPrefix()))
            .toList();
    for (Method test : tests) {
      if (!passedWithoutMutant.contains(test)) {
        run(test, MutatedClasses.NO_MUTANT);
        passedWithoutMutant.add(test);
      }
      try {
        run(test, mutants.indexOf(mutant));
      } catch (InvocationTargetException failure) {
        String reason = failure.getCause().toString().replaceAll("\\s+", " ");
        if (mutant.invariant() != null
            && !reason.contains(InvariantError.PREFIX + mutant.invariant())) {
          continue;
        }
        System.out.println(
            "%s Detected by %s: %.200s".formatted(mutant.description(), test.getName(), reason));
        return;
      }
    }
    fail(
        "None of the %s tests matching %s#%s detects the mutant '%s'"
            .formatted(
                tests.size(), mutant.testClass(), mutant.testPrefix(), mutant.description()));
  }

  private static void run(Method test, int mutant) throws ReflectiveOperationException {
    MutatedClasses.enabled = mutant;
    ValueSource values = test.getAnnotation(ValueSource.class);
    if (values == null) {
      runOnNewInstance(test);
    } else {
      for (long value : values.longs()) {
        runOnNewInstance(test, value);
      }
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
