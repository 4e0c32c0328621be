package io.tidemark.testkit;

import akka.actor.typed.ActorSystem;
import io.tidemark.machine.Command;
import io.tidemark.machine.MachineType;
import io.tidemark.testkit.simulation.MachineRuns;
import io.tidemark.testkit.simulation.MachineSpec;
import java.util.Random;
import java.util.function.BiPredicate;
import java.util.function.Function;

/**
 * Tests a type of machine in virtual time, without threads or files. Each seed sends 30 commands
 * (each 20th 150, each 500th 1,500) to one machine on three replicas. Meanwhile nodes crash, are
 * cut off, take snapshots and compact their logs, and the time jumps ahead so that timers fire. The
 * runtime is the shipped one; only the replicated log below it is a model.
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
 * <p>Each call draws new seeds. The system property {@value #SEED} repeats a single one.
 */
public final class MachineTestKit {
  /** The system property with the only seed to run. */
  public static final String SEED = MachineRuns.SEED;

  private static final int SEEDS = 1_000;

  private MachineTestKit() {}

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
      ActorSystem<?> system) {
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
