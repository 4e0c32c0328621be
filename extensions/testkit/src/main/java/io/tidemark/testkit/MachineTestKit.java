package io.tidemark.testkit;

import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.annotation.ApiMayChange;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Query;
import io.tidemark.testkit.internal.simulation.MachineSimulationRunner;
import io.tidemark.testkit.internal.simulation.MachineSpec;
import io.tidemark.testkit.internal.simulation.ModelApplication;
import io.tidemark.testkit.internal.simulation.VirtualTime;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tests state machines in virtual time, without nodes, threads or files. The kit uses the
 * production runtime on top of a simulated replicated log.
 *
 * <pre>{@code
 * MachineTestKit kit = MachineTestKit.of(ORDER, STOCK);
 * kit.ask(ORDER, "order-1", new Place("book"));
 * kit.advance(Duration.ofMinutes(15));
 * assertTrue(kit.state(ORDER, "order-1").isExpired());
 * }</pre>
 *
 * <p>A kit from {@link #of} runs one or more state machine types, including their timers. It is not
 * thread-safe, and its {@code with} methods modify it. Its methods throw an {@link
 * IllegalArgumentException} for a type that was not passed to {@code of}.
 *
 * <p>The static {@code simulate} methods test a single type with random commands. They perform
 * 1,000 runs by default, each with its own random seed. A run sends 30 commands to one state
 * machine on three replicas; every 20th run sends 150, and every 500th sends 1,500. Meanwhile,
 * nodes crash, are isolated, take snapshots and compact their logs, and time jumps ahead so that
 * timers fire. A run fails with an {@link AssertionError} that shows its seed and its last commands
 * and faults if:
 *
 * <ul>
 *   <li>a condition that the test has declared for states or replies is violated, or any handler
 *       throws;
 *   <li>a handler modifies the state that it was given;
 *   <li>an event handler is not deterministic, for example because it depends on the iteration
 *       order of {@code Set.of} or {@code Map.of}. To vary that order, the kit attaches an agent to
 *       the JVM;
 *   <li>a command, event, reply or state changes when it is serialized and deserialized.
 * </ul>
 *
 * <p>Every simulation draws new seeds. To reproduce a failure, set the system property {@value
 * #SEED} to the seed in the error message.
 */
@ApiMayChange
public final class MachineTestKit {
  /** The name of the system property that restricts simulations to one given seed. */
  public static final String SEED = MachineSimulationRunner.SEED_PROPERTY;

  private static final int DEFAULT_SEED_COUNT = 1_000;

  private final List<MachineType<?, ?>> types;
  private final List<Map.Entry<String, Predicate<MachineTestKit>>> rules = new ArrayList<>();
  private int seedCount = 100;
  private @Nullable ActorSystem<?> serializationSystem;

  /** The simulation that runs the state machines, or null until the test first uses one of them. */
  private @Nullable ModelApplication application;

  private MachineTestKit(List<MachineType<?, ?>> types) {
    this.types = types;
  }

  /**
   * Creates a kit in which all state machines have their empty state. Faults are injected only by
   * {@link #simulate(BiConsumer)}.
   *
   * @param types the types under test
   * @throws IllegalArgumentException if no type is given, or two types have the same name
   */
  public static MachineTestKit of(MachineType<?, ?>... types) {
    List<String> names = Stream.of(types).map(MachineType::name).toList();
    if (names.isEmpty() || Set.copyOf(names).size() < names.size()) {
      throw new IllegalArgumentException(
          "types = " + names + "; allowed: at least one, with different names");
    }
    return new MachineTestKit(List.of(types));
  }

  /**
   * Adds a rule across all state machines, such as that no money is lost. It is checked by {@link
   * #settle} and at the end of each simulated run.
   *
   * @param name identifies the rule in failure messages
   * @param rule reads states from the given kit, and fails by returning false or throwing
   */
  public MachineTestKit withRule(String name, Predicate<MachineTestKit> rule) {
    rules.add(Map.entry(name, rule));
    return this;
  }

  /**
   * Uses the serialization bindings of the given actor system, which need not be part of a cluster.
   *
   * @throws IllegalStateException if the kit's state machines have already been used
   */
  public MachineTestKit withSerializers(ClassicActorSystemProvider system) {
    requireNotStarted("call withSerializers first");
    serializationSystem = Adapter.toTyped(system.classicSystem());
    return this;
  }

  /**
   * Sets how many runs {@link #simulate(BiConsumer)} performs. The default is 100.
   *
   * @throws IllegalArgumentException if the count is less than 1
   */
  public MachineTestKit withSeeds(int count) {
    seedCount = MachineSimulation.checkSeedCount(count);
    return this;
  }

  /**
   * Runs a command and returns its reply, which is null only if the handler replied with null.
   *
   * @throws AssertionError if the command fails; the kit remains usable
   */
  @SuppressWarnings("unchecked") // The class of the command declares R.
  public <S, R> @Nullable R ask(MachineType<?, S> type, String id, Command<? super S, R> command) {
    return (R) ensureStarted().machines(type).ask(id, command);
  }

  /**
   * Runs a query on the committed state and returns its reply, which is null only if the handler
   * returned null.
   *
   * @throws AssertionError if the query fails
   */
  @SuppressWarnings("unchecked") // The class of the query declares R.
  public <S, R> @Nullable R ask(MachineType<?, S> type, String id, Query<? super S, R> query) {
    return (R) ensureStarted().machines(type).ask(id, query);
  }

  /**
   * Sends a command without waiting for its reply, so that it races with later commands to other
   * state machines.
   */
  public <S> void tell(MachineType<?, S> type, String id, Command<? super S, ?> command) {
    ensureStarted().machines(type).tell(id, command);
  }

  /**
   * Waits for the commands that were sent with {@link #tell}, runs the timers that are then due,
   * and checks the rules. This takes only milliseconds of virtual time, so timers that these timers
   * start may need {@link #advance}.
   *
   * @throws AssertionError if a rule is violated, or a timer fails and is parked (set aside for a
   *     later retry)
   */
  public void settle() {
    advance(Duration.ZERO);
    checkRules();
  }

  /**
   * Advances virtual time. Meanwhile, timers fire in order.
   *
   * @throws IllegalArgumentException if the duration is negative, or the total exceeds 100 years
   */
  public void advance(Duration duration) {
    ensureStarted().advance(duration);
  }

  /** Returns the virtual time, which starts in the first seconds of the year 2030. */
  public Instant now() {
    return ensureStarted().now();
  }

  /** Returns the committed state of a state machine, which is the empty state for an unused ID. */
  public <S> S state(MachineType<?, S> type, String id) {
    return ensureStarted().machines(type).state(id);
  }

  /**
   * Returns the committed states of a type by ID, omitting state machines that have the empty
   * state.
   */
  public <S> SortedMap<String, S> states(MachineType<?, S> type) {
    return new TreeMap<>(ensureStarted().machines(type).states());
  }

  /** Returns the sorted IDs in a list that was declared with {@link MachineType#withList}. */
  public List<String> list(MachineType<?, ?> type, String name) {
    return ensureStarted().machines(type).list(name);
  }

  /**
   * Runs a scenario once per seed while injecting faults. Nodes crash and are isolated, and time
   * jumps to the next timer. After the scenario, the remaining commands and timers run, and then
   * all rules must hold.
   *
   * @param scenario receives a new kit with this kit's rules, and the only source of randomness
   *     that it may use
   * @throws AssertionError with the seed and its steps, if a run fails
   * @throws IllegalStateException if this kit's own state machines have already been used
   */
  public void simulate(BiConsumer<MachineTestKit, Random> scenario) {
    requireNotStarted("simulate with a new kit, and send all commands in the scenario");
    var factory = ModelApplication.factory(types, serializationSystem);
    MachineSimulationRunner.forEachSeed(
        "Machine types " + types.stream().map(MachineType::name).toList(),
        seedCount,
        (time, seed) -> {
          MachineTestKit kit = new MachineTestKit(types);
          kit.rules.addAll(rules);
          kit.application = factory.apply(time);
          scenario.accept(kit, time.random);
          requireNotStarted("in a scenario, use the kit that it gets");
          kit.ensureStarted().finish();
          kit.ensureStarted().checkRulesAtEnd(kit::checkRules);
        });
  }

  /**
   * Detects missing schema changes, using a file of serialized samples that you commit to version
   * control.
   *
   * <p>The kit runs the scenario and the work that it leaves pending. It records the commands,
   * queries, replies, events, states and timers of all its types. It then reads the samples that
   * are already in the file with the current code, and appends a type's new samples if they contain
   * a new version or class.
   *
   * @param file is created if it does not exist
   * @param scenario receives this kit, and should cause every class of event
   * @throws AssertionError if a sample is unreadable, its events lead to a different state, its
   *     query has a different reply, or the empty state has changed without a schema change
   * @throws IllegalStateException if the kit's state machines have already been used
   * @throws java.io.UncheckedIOException if the file cannot be read or written
   */
  public void checkSamples(Path file, Consumer<MachineTestKit> scenario) {
    requireNotStarted("check samples with a new kit, and send all commands in the scenario");
    ensureStarted().checkSamples(file, () -> scenario.accept(this));
  }

  private void checkRules() {
    for (var rule : rules) {
      if (!rule.getValue().test(this)) {
        throw new AssertionError(
            "The rule '%s' is false. The state machines:%s"
                .formatted(rule.getKey(), ensureStarted().describeStates()));
      }
    }
  }

  /** Throws if the simulation has started, with a message that ends with the given remedy. */
  private void requireNotStarted(String remedy) {
    if (application != null) {
      throw new IllegalStateException(
          "the state machines of this test kit are already running; " + remedy);
    }
  }

  /** Returns this kit's simulation. On first use, it starts a simulation without faults. */
  private ModelApplication ensureStarted() {
    if (application == null) {
      application =
          ModelApplication.factory(types, serializationSystem).apply(VirtualTime.withoutFaults());
    }
    return application;
  }

  /**
   * Tests one type with random commands and faults for 1,000 seeds.
   *
   * @param commands generates a command. It must use only the given {@code Random}, so that a seed
   *     can be reproduced
   * @param invariant receives the states before and after every command, including the commands of
   *     timers, and fails by returning false or throwing
   * @param <S> the type of the state
   * @throws AssertionError if a run fails, with its seed and steps
   */
  public static <S> void simulate(
      MachineType<?, S> type,
      Function<Random, ? extends Command<? super S, ?>> commands,
      BiPredicate<S, S> invariant) {
    simulate(type, commands, invariant, DEFAULT_SEED_COUNT);
  }

  /**
   * Tests one type as {@link #simulate(MachineType, Function, BiPredicate)} does, with a given
   * number of runs.
   *
   * @param <S> the type of the state
   * @throws IllegalArgumentException if {@code seeds} is less than 1
   */
  public static <S> void simulate(
      MachineType<?, S> type,
      Function<Random, ? extends Command<? super S, ?>> commands,
      BiPredicate<S, S> invariant,
      int seeds) {
    MachineTestKit.<S>simulation(type, commands).withInvariant(invariant).withSeeds(seeds).run();
  }

  /**
   * Tests one type as {@link #simulate(MachineType, Function, BiPredicate, int)} does. Use this
   * variant if the type's classes have a binding in Akka's serialization.
   *
   * @param system provides the bindings, and need not be part of a cluster
   * @param <S> the type of the state
   */
  public static <S> void simulate(
      MachineType<?, S> type,
      Function<Random, ? extends Command<? super S, ?>> commands,
      BiPredicate<S, S> invariant,
      int seeds,
      ClassicActorSystemProvider system) {
    MachineTestKit.<S>simulation(type, commands)
        .withInvariant(invariant)
        .withSeeds(seeds)
        .withSerializers(system)
        .run();
  }

  /**
   * Prepares a simulation to which you can add queries, rules for replies, or an older release.
   * Nothing runs until you call {@link MachineSimulation#run}.
   *
   * @param commands generates a command. It must use only the given {@code Random}, so that a seed
   *     can be reproduced
   * @param <S> the type of the state
   */
  public static <S> MachineSimulation<S> simulation(
      MachineType<?, S> type, Function<Random, ? extends Command<? super S, ?>> commands) {
    return new MachineSimulation<>(MachineSpec.of(type, commands), null, DEFAULT_SEED_COUNT);
  }
}
