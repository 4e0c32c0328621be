package io.tidemark.testkit;

import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.javadsl.Adapter;
import akka.annotation.ApiMayChange;
import io.tidemark.machines.Command;
import io.tidemark.machines.Query;
import io.tidemark.testkit.internal.simulation.MachineSimulationRunner;
import io.tidemark.testkit.internal.simulation.MachineSpec;
import java.util.Objects;
import java.util.Random;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Configures a randomized test of one state machine type under simulated faults. Instances are
 * immutable, so each {@code with} method returns a new simulation. The test adds <em>rules</em>,
 * which are conditions that the states or replies must meet. A rule fails if it returns false or
 * throws, so rules can use assertions.
 *
 * <pre>{@code
 * MachineTestKit.simulation(ACCOUNT, random -> new Withdraw(random.nextInt(100)))
 *     .withInvariant((before, after) -> after.balance() >= 0)
 *     .run();
 * }</pre>
 *
 * @param <S> the type of the state
 */
@ApiMayChange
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
    /**
     * Returns true if the reply is correct, given the states before and after the command. The
     * reply has been serialized and deserialized, as it would be for a real caller.
     */
    boolean holds(S before, C command, @Nullable R reply, S after);
  }

  /**
   * A rule for the replies to one class of queries.
   *
   * @param <S> type of the state
   * @param <Q> type of the query
   * @param <R> type of the reply
   */
  @FunctionalInterface
  public interface AnswerRule<S, Q, R> {
    /**
     * Returns true if the query's reply is correct for the state. The reply has been serialized and
     * deserialized, as it would be for a real caller.
     */
    boolean holds(S state, Q query, @Nullable R reply);
  }

  private final MachineSpec<S> spec;

  /**
   * The release with which a rolling deployment begins, or null if the test has only one release.
   */
  private final @Nullable MachineSpec<?> olderSpec;

  private final int seedCount;

  MachineSimulation(MachineSpec<S> spec, @Nullable MachineSpec<?> olderSpec, int seedCount) {
    this.spec = spec;
    this.olderSpec = olderSpec;
    this.seedCount = seedCount;
  }

  /**
   * Adds a rule that receives the states before and after every command, including the commands of
   * timers.
   */
  public MachineSimulation<S> withInvariant(BiPredicate<S, S> invariant) {
    return withSpec(
        spec.withRule(
            "The invariant", Command.class, it -> invariant.test(it.before(), it.after())));
  }

  /**
   * Adds a rule that is checked for every reply to a command of the given class.
   *
   * @param <R> the type of the reply
   * @param <C> the type of the command
   */
  @SuppressWarnings("unchecked") // The command's class declares R.
  public <R, C extends Command<? super S, R>> MachineSimulation<S> withReplyRule(
      Class<C> type, ReplyRule<S, C, R> rule) {
    return withSpec(
        spec.withRule(
            "The rule for replies",
            type,
            it -> rule.holds(it.before(), type.cast(it.request()), (R) it.reply(), it.after())));
  }

  /**
   * Adds a rule that is checked for every reply to a query of the given class.
   *
   * @param <R> the type of the reply
   * @param <Q> the type of the query
   */
  @SuppressWarnings("unchecked") // The query's class declares R.
  public <R, Q extends Query<? super S, R>> MachineSimulation<S> withAnswerRule(
      Class<Q> type, AnswerRule<S, Q, R> rule) {
    return withSpec(
        spec.withRule(
            "The rule for answers",
            type,
            it -> rule.holds(it.after(), type.cast(it.request()), (R) it.reply())));
  }

  /**
   * Sets the generator for the query that runs after each command. By default, all queries without
   * fields run.
   *
   * @param queries must use only the given {@code Random}, so that a seed can be reproduced
   */
  public MachineSimulation<S> withQueries(Function<Random, ? extends Query<? super S, ?>> queries) {
    return withSpec(spec.withQueries(Objects.requireNonNull(queries, "queries")));
  }

  /**
   * Tests a rolling deployment. Each run begins with an older release and deploys this release node
   * by node, with occasional rollbacks.
   *
   * <p>This release must be able to read everything that the older release sends and stores, and
   * must compute the same states from its events. Until a rollback occurs, callers on the older
   * release must also be able to read their replies.
   *
   * @param release a simulation of the older type, with its own commands and rules
   */
  public MachineSimulation<S> withOlderRelease(MachineSimulation<?> release) {
    return new MachineSimulation<>(spec, release.spec, seedCount);
  }

  /**
   * Uses the serialization bindings of the given actor system, which need not be part of a cluster.
   */
  public MachineSimulation<S> withSerializers(ClassicActorSystemProvider system) {
    return withSpec(spec.withSystem(Adapter.toTyped(system.classicSystem())));
  }

  /**
   * Sets the number of runs, each of which has its own random seed. The default is 1,000.
   *
   * @throws IllegalArgumentException if the count is less than 1
   */
  public MachineSimulation<S> withSeeds(int count) {
    return new MachineSimulation<>(spec, olderSpec, checkSeedCount(count));
  }

  /** Returns the number of seeds, or throws if it is less than 1. */
  static int checkSeedCount(int count) {
    if (count < 1) {
      throw new IllegalArgumentException("seeds = " + count + "; allowed: from 1");
    }
    return count;
  }

  /**
   * Runs the simulation for all seeds, and returns when they have passed.
   *
   * @throws AssertionError if a run fails, with its seed and steps, or if one of the rules was
   *     never exercised
   * @throws IllegalArgumentException if the type's classes cannot be serialized
   */
  public void run() {
    new MachineSimulationRunner<>(spec, olderSpec).run(seedCount);
  }

  private MachineSimulation<S> withSpec(MachineSpec<S> newSpec) {
    return new MachineSimulation<>(newSpec, olderSpec, seedCount);
  }
}
