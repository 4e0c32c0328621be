package io.tidemark.recipes;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.jvm.Seeds;
import io.tidemark.machines.Command;
import io.tidemark.machines.internal.MachineTypeAccess;
import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.codec.AkkaSerializerBindings;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.recipes.internal.LockClaim;
import io.tidemark.recipes.internal.LockClaim.Phase;
import io.tidemark.recipes.internal.LockMachine;
import io.tidemark.recipes.internal.LockMachine.Acquire;
import io.tidemark.recipes.internal.LockMachine.Release;
import io.tidemark.recipes.internal.MapMachine;
import io.tidemark.testkit.MachineTestKit;
import io.tidemark.testkit.internal.simulation.ModelCluster;
import io.tidemark.testkit.internal.simulation.VirtualTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The shipped lock and its claims, on the shipped runtime, with pauses and slow clocks. */
class LockSimulationTest {
  private static final int SEEDS = Integer.getInteger("tidemark.lock.runs", 100);
  private static final long FIRST_SEED = Seeds.fromProperty("tidemark.lock.seed");
  private static final int TIME_TO_LIVE_MS = 400;
  private static final long RENEW_NANOS = MILLISECONDS.toNanos(100);
  private static final MachineTypeLogic<?> LOGIC =
      MachineTypeAccess.logicOf(
          LockMachine.TYPE, new AkkaSerializerBindings(LockMachine.class.getClassLoader()));

  @Test
  @Tag("long")
  void lock_holders_never_overlap_and_fencing_tokens_increase_under_faults() {
    for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
      Run run = new Run(seed);
      try {
        run.withFaults();
      } catch (AssertionError e) {
        throw new AssertionError(
            "seed %s: %s%n%s".formatted(seed, e.getMessage(), run.time.formatTrace()), e);
      }
    }
  }

  @Test
  void m10_a_paused_holder_loses_the_lock_to_a_holder_with_a_higher_fencing_token() {
    Run run = new Run(FIRST_SEED);
    run.cluster.stopFaults();
    Run.Contender first = run.new Contender(1);
    run.time.runUntil("the first holds", first::holds);
    Run.Contender second = run.new Contender(2);
    long start = run.time.nowNanos();
    run.time.runUntil(
        "time passes",
        () -> run.time.nowNanos() > start + MILLISECONDS.toNanos(5 * TIME_TO_LIVE_MS));
    assertTrue(first.holds());
    LockClaim paused = first.claim;

    first.pause(MILLISECONDS.toNanos(10 * TIME_TO_LIVE_MS));
    run.time.runUntil("the second holds", second::holds);

    assertEquals(Phase.HELD, paused.phase());
    assertThat(first.holds()).isFalse();
    assertThat(second.claim.token()).isGreaterThan(paused.token());
    run.time.runUntil("the first wakes up", () -> paused.phase() == Phase.ENDED);
    assertTrue(second.holds());
  }

  @Test
  @Tag("long")
  void lock_tokens_and_map_revisions_increase_in_the_test_kit_simulation() {
    MachineTestKit.simulate(
        LockMachine.TYPE,
        random ->
            random.nextBoolean()
                ? new Release("c" + random.nextInt(3))
                : new Acquire("c" + random.nextInt(3), 500, random.nextBoolean()),
        (before, after) ->
            after.claims().isEmpty()
                || after.head().equals(before.head())
                || after.token() > before.token(),
        20);
    MachineTestKit.simulate(
        MapMachine.type("simulated", 1),
        LockSimulationTest::anyWrite,
        (before, after) ->
            after.equals(before) || after.revision() == 0 || after.revision() > before.revision(),
        20);
  }

  private static Command<MapMachine.Stored, ?> anyWrite(Random random) {
    return random.nextInt(4) == 0
        ? new MapMachine.Remove(MapMachine.ANY_REVISION)
        : new MapMachine.Put(
            "v" + random.nextInt(),
            random.nextBoolean() ? MapMachine.ANY_REVISION : MapMachine.ABSENT);
  }

  private static final class Run {
    private final VirtualTime time;
    private final ModelCluster cluster;
    private final List<Contender> contenders = new ArrayList<>();
    private long lastToken;
    private int nextClaim;

    Run(long seed) {
      this.time = new VirtualTime(seed);
      this.cluster = new ModelCluster(time, node -> LOGIC);
    }

    void withFaults() {
      for (int node = 1; node <= 3; node++) {
        Contender contender = new Contender(node);
        time.repeatWhile(
            1_500,
            () -> time.nowNanos() < SECONDS.toNanos(4),
            () -> contender.pause(time.random.nextLong(MILLISECONDS.toNanos(2 * TIME_TO_LIVE_MS))));
        time.repeatWhile(1_000, () -> true, () -> contender.input(contender::releaseIfHeld));
      }
      time.repeatWhile(
          2_000,
          () -> time.nowNanos() < SECONDS.toNanos(4),
          () -> contenders.get(0).call(new LockMachine.Revoke(), former -> {}));
      time.runUntil("the faults end", () -> time.nowNanos() > SECONDS.toNanos(4));
      cluster.stopFaults();
      for (Contender contender : contenders) {
        time.runUntil("each contender gets the lock after the faults", contender::holds);
      }
    }

    /** Makes one claim after the other. */
    final class Contender {
      private final int node;
      private final ModelCluster.Client caller;
      private final double clockSpeed = 0.91 + 0.09 * time.random.nextDouble();
      private LockClaim claim;
      private String id;
      private long pausedUntil;

      Contender(int node) {
        this.node = node;
        this.caller = cluster.new Client(node);
        contenders.add(this);
        claimAgain();
        time.repeatWhile(40, () -> true, () -> input(() -> {}));
      }

      private long now() {
        return (long) (time.nowNanos() * clockSpeed);
      }

      /** As {@link FencedLock#isHeld} does, it needs no input. */
      boolean holds() {
        return now() < claim.heldUntilNanos();
      }

      void pause(long nanos) {
        time.trace(
            () -> "contender %s pauses for %s ms".formatted(node, NANOSECONDS.toMillis(nanos)));
        pausedUntil = Math.max(pausedUntil, time.nowNanos() + nanos);
      }

      private void claimAgain() {
        id = "claim-" + nextClaim++;
        claim =
            new LockClaim(
                new Acquire(id, TIME_TO_LIVE_MS, time.random.nextInt(4) > 0), RENEW_NANOS);
      }

      private void releaseIfHeld() {
        if (holds()) {
          claim.end();
        }
      }

      void input(Runnable input) {
        if (time.nowNanos() < pausedUntil) {
          time.schedule(pausedUntil - time.nowNanos(), () -> input(input));
          return;
        }
        input.run();
        LockClaim own = claim;
        own.poll(now())
            .ifPresent(acquire -> call(acquire, token -> handleReply(own, (Long) token)));
        if (own.phase() == Phase.ENDED) {
          call(own.releaseCommand(), released -> {});
          claimAgain();
        }
      }

      private void handleReply(LockClaim own, Long token) {
        Phase before = own.phase();
        if (token == null) {
          own.handleFailure(true, now());
        } else {
          own.handleReply(token, now());
        }
        if (before == Phase.WAITING && own.phase() == Phase.HELD) {
          time.trace(() -> "contender %s holds the lock with token %s".formatted(node, token));
          if (contenders.stream().filter(Contender::holds).count() > 1) {
            time.recordFailure("two holders", null);
          } else if (token <= lastToken) {
            time.recordFailure("two holders, or a token that does not rise", null);
          }
          lastToken = token;
        }
      }

      private void call(Command<LockMachine.Queue, ?> command, Consumer<Object> then) {
        caller.send(
            OperationKind.COMMAND,
            new MachineCall("lock", "", LOGIC.encodeCall(command)),
            (reply, position) ->
                input(
                    () ->
                        then.accept(
                            reply == null ? null : LOGIC.decodeReply(command, reply.value()))));
      }
    }
  }
}
