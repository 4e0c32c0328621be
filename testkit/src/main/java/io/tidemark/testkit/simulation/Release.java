package io.tidemark.testkit.simulation;

import akka.actor.typed.ActorSystem;
import io.tidemark.machine.Calls;
import io.tidemark.machine.core.Payload;
import io.tidemark.machine.internal.MachineTypes;
import io.tidemark.machine.internal.PayloadCodec;
import io.tidemark.machine.internal.TypeLogic;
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

/** One release of a type, and what its runs have seen so far. */
final class Release<S> {
  private static final int MAX_RESULT_CHARS = 10_000_000;

  private record Input(String state, Payload event) {}

  final MachineSpec<S> spec;
  final TypeLogic<S> logic;

  /** A rule that no call reaches cannot fail. */
  final Set<MachineSpec.Rule<S>> unusedRules;

  private final PayloadCodec codec;
  private final List<?> plainQueries;

  /** Kept between runs, because a clock may stand still during one. */
  private final Map<Input, String> results = new HashMap<>();

  private long resultChars;

  Release(MachineSpec<S> spec) {
    this(spec, codecOf(spec.system(), spec.commands().getClass().getClassLoader()));
  }

  Release(MachineSpec<S> spec, PayloadCodec codec) {
    this.spec = spec;
    this.codec = codec;
    this.logic = MachineTypes.logicOf(spec.type(), codec);
    this.unusedRules = new LinkedHashSet<>(spec.rules());
    this.plainQueries =
        logic.queries().stream()
            .sorted(Comparator.comparing(Class::getName))
            .flatMap(Release::withoutFields)
            .toList();
  }

  static PayloadCodec codecOf(ActorSystem<?> system, ClassLoader loader) {
    return system == null ? new PayloadCodec(loader) : new PayloadCodec(system);
  }

  /** Only for running calls. The other types keep using {@link #logic}. */
  TypeLogic<S> logicWith(Calls calls) {
    return MachineTypes.logicOf(spec.type(), calls, new PayloadCodec(codec.bindings()));
  }

  private static Stream<?> withoutFields(Class<?> type) {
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

  List<?> queries(Random random) {
    return spec.queries() == null ? plainQueries : List.of(spec.queries().apply(random));
  }

  /** Returns the first result of this event in this state. */
  String firstResult(String state, Payload event, String result) {
    if (resultChars > MAX_RESULT_CHARS) {
      results.clear();
      resultChars = 0;
    }
    String first = results.putIfAbsent(new Input(state, event), result);
    resultChars += first == null ? 200 + state.length() + result.length() : 0;
    return first == null ? result : first;
  }
}
