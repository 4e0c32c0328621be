package io.tidemark.testkit;

import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.javadsl.Adapter;
import io.tidemark.machine.Command;
import io.tidemark.machine.Query;
import io.tidemark.testkit.internal.simulation.MachineSimulationRunner;
import io.tidemark.testkit.internal.simulation.MachineSpec;
import java.util.Objects;
import java.util.Random;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The rules for a simulation of {@code MachineTestKit}. Immutable: each method returns a new one.
 * Each rule may also throw, so it can use assertions.
 *
 * @param <S> type of the state
 */
public final class MachineSimulation<S> {
  /**
   * A rule for the replies to one class of commands.
   *
   * @param <S> type of the state
   * @param <C> type of the command
   * @param <R> type of the reply
   */
  @FunctionalInterface
  public interface ReplyRule<S, C, R> {
    /** Gets the states before and after the command, and the reply as its caller reads it. */
    boolean holds(S before, C command, R reply, S after);
  }

  /**
   * A rule for the answers to one class of queries.
   *
   * @param <S> type of the state
   * @param <Q> type of the query
   * @param <R> type of the answer
   */
  @FunctionalInterface
  public interface AnswerRule<S, Q, R> {
    /** Gets the answer as its caller reads it. */
    boolean holds(S state, Q query, R answer);
  }

  private final MachineSpec<S> spec;
  private final @Nullable MachineSpec<?> older;
  private final int seeds;

  MachineSimulation(MachineSpec<S> spec, @Nullable MachineSpec<?> older, int seeds) {
    this.spec = spec;
    this.older = older;
    this.seeds = seeds;
  }

  /** Adds a rule for the states before and after each command, including those of timers. */
  public MachineSimulation<S> withInvariant(BiPredicate<S, S> invariant) {
    return with(
        spec.withRule(
            "The invariant", Command.class, it -> invariant.test(it.before(), it.after())));
  }

  /**
   * Adds a rule for the replies to these commands.
   *
   * @param <R> type of the reply
   * @param <C> type of the command
   */
  @SuppressWarnings("unchecked") // The class of the call declares R.
  public <R, C extends Command<? super S, R>> MachineSimulation<S> withReplyRule(
      Class<C> type, ReplyRule<S, C, R> rule) {
    return with(
        spec.withRule(
            "The rule for replies",
            type,
            it -> rule.holds(it.before(), type.cast(it.call()), (R) it.reply(), it.after())));
  }

  /**
   * Adds a rule for the answers to these queries.
   *
   * @param <R> type of the answer
   * @param <Q> type of the query
   */
  @SuppressWarnings("unchecked") // The class of the call declares R.
  public <R, Q extends Query<? super S, R>> MachineSimulation<S> withAnswerRule(
      Class<Q> type, AnswerRule<S, Q, R> rule) {
    return with(
        spec.withRule(
            "The rule for answers",
            type,
            it -> rule.holds(it.after(), type.cast(it.call()), (R) it.reply())));
  }

  /**
   * Sets the query that follows each command. By default, all queries without fields do.
   *
   * @param queries must take all its randomness from its argument
   */
  public MachineSimulation<S> withQueries(Function<Random, ? extends Query<? super S, ?>> queries) {
    return with(spec.withQueries(Objects.requireNonNull(queries, "queries")));
  }

  /**
   * Begins each seed with an older release, and deploys this one node by node, with roll-backs.
   * This release must read all that the older one sends and stores, and compute the same states
   * from its events. Until a roll-back, the older callers must be able to read their replies.
   *
   * @param release has the older type, with its own commands and rules
   */
  public MachineSimulation<S> withOlderRelease(MachineSimulation<?> release) {
    return new MachineSimulation<>(spec, release.spec, seeds);
  }

  /**
   * For classes with a binding in Akka's serialization.
   *
   * @param system has these bindings; it needs no cluster
   */
  public MachineSimulation<S> withSerializers(ClassicActorSystemProvider system) {
    return with(spec.withSystem(Adapter.toTyped(system.classicSystem())));
  }

  /**
   * Sets how many simulations run; 1,000 by default.
   *
   * @param count from 1
   */
  public MachineSimulation<S> withSeeds(int count) {
    return new MachineSimulation<>(spec, older, checkedSeeds(count));
  }

  static int checkedSeeds(int count) {
    if (count < 1) {
      throw new IllegalArgumentException("seeds = " + count + "; allowed: from 1");
    }
    return count;
  }

  /**
   * Runs the simulations.
   *
   * @throws AssertionError with the seed and its steps; also if no call has reached one of the
   *     rules
   * @throws IllegalArgumentException when the type's classes cannot be stored
   */
  public void run() {
    new MachineSimulationRunner<>(spec, older).run(seeds);
  }

  private MachineSimulation<S> with(MachineSpec<S> other) {
    return new MachineSimulation<>(other, older, seeds);
  }
}
