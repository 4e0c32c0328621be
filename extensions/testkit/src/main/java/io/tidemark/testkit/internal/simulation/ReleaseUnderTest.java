package io.tidemark.testkit.internal.simulation;

import akka.actor.typed.ActorSystem;
import io.tidemark.machines.internal.MachineTypeAccess;
import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.codec.AkkaSerializerBindings;
import io.tidemark.machines.internal.core.model.Payload;
import java.lang.reflect.Constructor;
import java.lang.reflect.Modifier;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds one version of an application's state machine type for all runs of a simulation test, each
 * of which has its own random seed. An upgrade test has two instances, for the old and the new
 * code.
 *
 * <p>Besides the handlers and serializers, it keeps what must outlive a single run. It remembers
 * the first result of applying an event to a state, so that a different result later reveals a
 * nondeterministic handler. It also tracks the test's invariants that no command or query has
 * exercised yet, so that a test cannot pass without checking them.
 */
final class ReleaseUnderTest<S> {
  /**
   * The size at which the remembered results are discarded, so that a long test does not run out of
   * memory.
   */
  private static final int MAX_RESULT_CHARS = 10_000_000;

  private static final int ENTRY_OVERHEAD_CHARS = 200;

  private record Input(String state, Payload event) {}

  final MachineSpec<S> spec;
  final MachineTypeLogic<S> logic;

  /**
   * The rules that no command or query has exercised yet, and that would pass without checking
   * anything.
   */
  final Set<MachineSpec.Rule<S>> unusedRules;

  private final List<?> queriesWithoutFields;

  /**
   * The first result of applying each event to each state. It is kept between runs, because one run
   * can be so short that a handler that reads the system clock always sees the same time.
   */
  private final Map<Input, String> firstResults = new HashMap<>();

  private long resultChars;

  ReleaseUnderTest(MachineSpec<S> spec) {
    this(spec, bindingsOf(spec.system(), spec.requireCommands().getClass().getClassLoader()));
  }

  ReleaseUnderTest(MachineSpec<S> spec, AkkaSerializerBindings bindings) {
    this.spec = spec;
    this.logic = MachineTypeAccess.logicOf(spec.type(), bindings);
    this.unusedRules = new LinkedHashSet<>(spec.rules());
    this.queriesWithoutFields =
        logic.queryClasses().stream()
            .sorted(Comparator.comparing(Class::getName))
            .flatMap(ReleaseUnderTest::instancesWithoutFields)
            .toList();
  }

  static AkkaSerializerBindings bindingsOf(@Nullable ActorSystem<?> system, ClassLoader loader) {
    return system == null ? new AkkaSerializerBindings(loader) : new AkkaSerializerBindings(system);
  }

  /**
   * Returns the instances of a query class that need no arguments: the constants of an enum, a
   * Scala object, or a new instance of a class without fields.
   */
  private static Stream<?> instancesWithoutFields(Class<?> type) {
    if (type.isEnum()) {
      return Stream.of(type.getEnumConstants());
    }
    if (!Stream.of(type.getDeclaredFields()).allMatch(it -> Modifier.isStatic(it.getModifiers()))) {
      return Stream.empty();
    }
    try {
      if (type.getName().endsWith("$")) {
        return Stream.of(type.getField("MODULE$").get(null));
      }
      Constructor<?> constructor = type.getDeclaredConstructor();
      constructor.setAccessible(true);
      return Stream.of(constructor.newInstance());
    } catch (ReflectiveOperationException needsArguments) {
      return Stream.empty();
    }
  }

  /**
   * Returns one query from the test's generator, or all queries without fields if there is no
   * generator.
   */
  List<?> generateQueries(Random random) {
    return spec.queries() == null ? queriesWithoutFields : List.of(spec.queries().apply(random));
  }

  /**
   * Returns the result that was first recorded for this state and event. If there is none, records
   * and returns the given result.
   */
  String recordResultIfAbsent(String state, Payload event, String result) {
    if (resultChars > MAX_RESULT_CHARS) {
      firstResults.clear();
      resultChars = 0;
    }
    String first = firstResults.putIfAbsent(new Input(state, event), result);
    if (first != null) {
      return first;
    }
    resultChars += ENTRY_OVERHEAD_CHARS + state.length() + result.length();
    return result;
  }
}
