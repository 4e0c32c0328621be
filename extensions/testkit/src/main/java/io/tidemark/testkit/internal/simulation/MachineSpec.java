package io.tidemark.testkit.internal.simulation;

import static java.util.Objects.requireNonNull;

import akka.actor.typed.ActorSystem;
import io.tidemark.machines.MachineType;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The immutable configuration of the test kit's randomized test of a state machine type ({@code
 * MachineSimulation}): the state machine type, the generators of random commands and queries, and
 * the invariants to check. An upgrade test has one instance for each release of the application.
 *
 * @param commands generates commands, or is null if the test's own scenario sends them
 * @param queries generates queries, or is null to use every query class that has no fields
 * @param system provides the application's Akka serializers, or is null if all classes use
 *     Tidemark's built-in JSON serialization
 * @param <S> the type of the state
 */
public record MachineSpec<S>(
    MachineType<?, S> type,
    @Nullable Function<Random, ?> commands,
    @Nullable Function<Random, ?> queries,
    List<Rule<S>> rules,
    @Nullable ActorSystem<?> system) {
  /** A command or query that has run, with its reply and the states before and after it. */
  public record Step<S>(S before, Object request, @Nullable Object reply, S after) {}

  /** An invariant that must hold after every command or query of the given class. */
  public record Rule<S>(String name, Class<?> requestClass, Predicate<Step<S>> condition) {}

  public static <S> MachineSpec<S> of(
      MachineType<?, S> type, @Nullable Function<Random, ?> commands) {
    return new MachineSpec<>(
        type, commands, /* queries= */ null, /* rules= */ List.of(), /* system= */ null);
  }

  /** Returns the generator of random commands, which every randomized test must have. */
  Function<Random, ?> requireCommands() {
    return requireNonNull(commands, "a randomized test needs a generator of commands");
  }

  public MachineSpec<S> withRule(String name, Class<?> requestClass, Predicate<Step<S>> condition) {
    List<Rule<S>> allRules =
        Stream.concat(rules.stream(), Stream.of(new Rule<>(name, requestClass, condition)))
            .toList();
    return new MachineSpec<>(type, commands, queries, allRules, system);
  }

  public MachineSpec<S> withQueries(Function<Random, ?> newQueries) {
    return new MachineSpec<>(type, commands, newQueries, rules, system);
  }

  public MachineSpec<S> withSystem(ActorSystem<?> newSystem) {
    return new MachineSpec<>(type, commands, queries, rules, newSystem);
  }
}
