package io.tidemark.testkit;

import akka.actor.typed.ActorSystem;
import io.tidemark.machine.Command;
import io.tidemark.machine.MachineType;
import io.tidemark.testkit.simulation.MachineRuns;
import io.tidemark.testkit.simulation.VirtualTime;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiPredicate;
import java.util.function.Function;

/**
 * Tests a type of machine in virtual time, without threads or files. Each seed sends 30 commands to
 * one machine on three replicas. Meanwhile nodes crash, are cut off, take snapshots and compact
 * their logs, and the time jumps ahead so that timers fire. The runtime is the shipped one; only
 * the replicated log below it is a model.
 *
 * <p>The test fails with an {@link AssertionError} that has the seed and its steps, when
 *
 * <ul>
 *   <li>the invariant is false, or a handler throws
 *   <li>a handler changes the state that it was given
 *   <li>an event gives two different results for the same state
 *   <li>a command, an event, a reply or a state differs after it was serialized and read again
 * </ul>
 *
 * <p>Each call draws new seeds. The system property {@value #SEED} repeats a single one.
 */
public final class MachineTestKit {
  /** The system property with the only seed to run. */
  public static final String SEED = "tidemark.machine.seed";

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
    run(type, new MachineRuns<>(type, commands, invariant, null), seeds);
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
    run(
        type,
        new MachineRuns<>(type, commands, invariant, Objects.requireNonNull(system, "system")),
        seeds);
  }

  private static void run(MachineType<?, ?> type, MachineRuns<?> runs, int seeds) {
    if (seeds < 1) {
      throw new IllegalArgumentException("seeds = " + seeds + "; allowed: from 1");
    }
    String only = System.getProperty(SEED);
    long first =
        only == null ? ThreadLocalRandom.current().nextLong(1L << 40) : Long.parseLong(only);
    for (long seed = first; seed < first + (only == null ? seeds : 1); seed++) {
      VirtualTime time = new VirtualTime(seed);
      try {
        runs.run(time);
      } catch (AssertionError e) {
        throw new AssertionError(
            "%s%n%nMachine type '%s', seed %d. Repeat it with -D%s=%d. Its steps:%n%s"
                .formatted(e.getMessage(), type.name(), seed, SEED, seed, time.story()),
            e.getCause());
      }
    }
  }
}
