package io.tidemark.testkit;

import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.annotation.ApiMayChange;
import io.tidemark.machine.Command;
import io.tidemark.machine.ExternalCalls;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.Query;
import io.tidemark.testkit.internal.simulation.MachineSimulationRunner;
import io.tidemark.testkit.internal.simulation.MachineSpec;
import io.tidemark.testkit.internal.simulation.ModelApplication;
import io.tidemark.testkit.internal.simulation.VirtualTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tests machines in virtual time, without a node, threads or files. The runtime is the shipped one;
 * only the replicated log below it is a model. {@link #of} creates a kit for several types, with
 * their messages and calls. Use it on one thread; its {@code with} methods change it.
 *
 * <p>The static {@code simulate} tests one type alone. Each seed sends 30 commands (each 20th 150,
 * each 500th 1,500) to one machine on three replicas. Meanwhile nodes crash, are cut off, take
 * snapshots and compact their logs, and the time jumps ahead so that timers fire.
 *
 * <p>The test fails with an {@link AssertionError} that has the seed and its steps, when
 *
 * <ul>
 *   <li>a rule is false, or a handler throws, also that of a query
 *   <li>a handler changes the state that it was given
 *   <li>an event gives two different results for the same state, also with another order of {@code
 *       Set.of} and {@code Map.of}. For that, the kit attaches an agent to this JVM
 *   <li>a command, an event, a reply or a state differs after it was serialized and read again
 * </ul>
 *
 * <p>Each simulation draws new seeds. The system property {@value #SEED} repeats a single one.
 */
public final class MachineTestKit {
  /** The system property with the only seed to run. */
  public static final String SEED = MachineSimulationRunner.SEED;

  private static final int SEEDS = 1_000;

  private final List<MachineType<?, ?>> types;
  private final List<Map.Entry<String, Predicate<MachineTestKit>>> rules = new ArrayList<>();
  private ExternalCalls calls = ExternalCalls.none();
  private int simulations = 100;
  private @Nullable ActorSystem<?> serializers;
  private @Nullable ModelApplication started;

  private MachineTestKit(List<MachineType<?, ?>> types) {
    this.types = types;
  }

  /**
   * Creates a kit whose machines are empty. It has no faults, except in {@link
   * #simulate(BiConsumer)}.
   *
   * @param types at least one, with different names; also all that get messages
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
   * Sets the functions for the further attempts of all types' calls. They run on the test's thread.
   * The kit does not wait for other threads, so return a completed stage, or let the test complete
   * it.
   */
  @ApiMayChange
  public MachineTestKit withExternalCalls(ExternalCalls stubs) {
    calls = Objects.requireNonNull(stubs, "stubs");
    return this;
  }

  /**
   * Adds a rule over all machines, for {@link #settle} and for the end of each simulation.
   *
   * @param rule gets the kit to read. It may also throw, so it can use assertions
   */
  public MachineTestKit withRule(String name, Predicate<MachineTestKit> rule) {
    rules.add(Map.entry(name, rule));
    return this;
  }

  /**
   * For classes with a binding in Akka's serialization.
   *
   * @param system has these bindings; it needs no cluster
   * @throws IllegalStateException when the machines run already
   */
  public MachineTestKit withSerializers(ClassicActorSystemProvider system) {
    requireUnused("call withSerializers first");
    serializers = Adapter.toTyped(system.classicSystem());
    return this;
  }

  /**
   * Sets how many simulations run; 100 by default.
   *
   * @param count from 1
   */
  public MachineTestKit withSeeds(int count) {
    simulations = MachineSimulation.checkedSeeds(count);
    return this;
  }

  /**
   * Runs a command, and returns its reply. Its messages and calls may still be pending.
   *
   * @throws AssertionError when it fails. The kit stays usable
   */
  @SuppressWarnings("unchecked") // The class of the command declares R.
  public <S, R> R ask(MachineType<?, S> type, String id, Command<? super S, R> command) {
    return (R) running().machines(type).ask(id, command);
  }

  /** Answers a query with the committed state. */
  @SuppressWarnings("unchecked") // The class of the query declares R.
  public <S, R> R ask(MachineType<?, S> type, String id, Query<? super S, R> query) {
    return (R) running().machines(type).ask(id, query);
  }

  /** Sends a command, and does not wait. So it races with later commands to other machines. */
  public <S> void tell(MachineType<?, S> type, String id, Command<? super S, ?> command) {
    running().machines(type).tell(id, command);
  }

  /**
   * Runs the pending commands, messages and calls, and all that they cause. That takes milliseconds
   * of virtual time, so a call that fails or hangs stays pending. In a simulation, the time jumps
   * ahead while calls are pending.
   *
   * @return whether nothing but timers is left. Only then has it checked the rules
   * @throws AssertionError when a rule is false, work is parked, or the messages never end
   */
  public boolean settle() {
    boolean isSettled = running().settle();
    if (isSettled) {
      checkRules();
    }
    return isSettled;
  }

  /**
   * Lets virtual time pass. Timers fire in order, calls are retried, and messages run.
   *
   * @param duration from zero; at most 100 years in all
   */
  public void advance(Duration duration) {
    running().advance(duration);
  }

  /** The virtual time. It begins in the first seconds of 2030. */
  public Instant now() {
    return running().now();
  }

  /** The committed state of a machine. */
  public <S> S state(MachineType<?, S> type, String id) {
    return running().machines(type).state(id);
  }

  /** The committed states of a type by their IDs, except for the empty ones. */
  public <S> SortedMap<String, S> states(MachineType<?, S> type) {
    return new TreeMap<>(running().machines(type).states());
  }

  /** The sorted IDs in a list that the type has declared. */
  @ApiMayChange
  public List<String> list(MachineType<?, ?> type, String name) {
    return running().machines(type).list(name);
  }

  /**
   * Runs a scenario once for each seed, with faults. Nodes crash and are cut off, and the time
   * jumps to the next timer. Attempts of calls are delayed, repeated, and lose their results. After
   * the scenario, the remaining work and timers run, and then the rules must hold.
   *
   * @param scenario gets a new kit with these stubs and rules, and the only randomness that it may
   *     use. If stubs have a state, create them there
   * @throws AssertionError with the seed and its steps; also when a call never ends
   * @throws IllegalStateException when this kit's own machines run already
   */
  public void simulate(BiConsumer<MachineTestKit, Random> scenario) {
    requireUnused("simulate with a new kit, and send all commands in the scenario");
    var factory = ModelApplication.factory(types, serializers);
    MachineSimulationRunner.forEachSeed(
        "Machine types " + types.stream().map(MachineType::name).toList(),
        simulations,
        (time, seed) -> {
          MachineTestKit kit = new MachineTestKit(types).withExternalCalls(calls);
          kit.rules.addAll(rules);
          kit.started = factory.apply(time, () -> kit.calls);
          scenario.accept(kit, time.random);
          requireUnused("in a scenario, use the kit that it gets");
          kit.running().finish();
          kit.running().checkAtEnd(kit::checkRules);
        });
  }

  private void checkRules() {
    for (var rule : rules) {
      if (!rule.getValue().test(this)) {
        throw new AssertionError(
            "The rule '%s' is false. The machines:%s"
                .formatted(rule.getKey(), running().describe()));
      }
    }
  }

  private void requireUnused(String remedy) {
    if (started != null) {
      throw new IllegalStateException("the machines of this kit run already; " + remedy);
    }
  }

  private ModelApplication running() {
    if (started == null) {
      started =
          ModelApplication.factory(types, serializers).apply(new VirtualTime(0, true), () -> calls);
    }
    return started;
  }

  /**
   * Runs 1,000 seeds.
   *
   * @param commands creates a command. It must take all its randomness from its argument
   * @param invariant gets the states before and after each command, including those of timers. It
   *     may also throw, so it can use assertions
   * @param <S> type of the state
   */
  public static <S> void simulate(
      MachineType<?, S> type,
      Function<Random, ? extends Command<? super S, ?>> commands,
      BiPredicate<S, S> invariant) {
    simulate(type, commands, invariant, SEEDS);
  }

  /**
   * @param seeds from 1
   * @param <S> type of the state
   */
  public static <S> void simulate(
      MachineType<?, S> type,
      Function<Random, ? extends Command<? super S, ?>> commands,
      BiPredicate<S, S> invariant,
      int seeds) {
    MachineTestKit.<S>simulation(type, commands).withInvariant(invariant).withSeeds(seeds).run();
  }

  /**
   * The same for classes with a binding in Akka's serialization.
   *
   * @param system has these bindings; it needs no cluster
   * @param <S> type of the state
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
   * Prepares a simulation with queries, rules for replies, or two releases. End it with {@link
   * MachineSimulation#run}.
   *
   * @param commands creates a command. It must take all its randomness from its argument
   * @param <S> type of the state
   */
  public static <S> MachineSimulation<S> simulation(
      MachineType<?, S> type, Function<Random, ? extends Command<? super S, ?>> commands) {
    return new MachineSimulation<>(MachineSpec.of(type, commands), null, SEEDS);
  }
}
