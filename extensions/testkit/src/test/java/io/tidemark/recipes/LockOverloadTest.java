package io.tidemark.recipes;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.machines.Command;
import io.tidemark.recipes.internal.LockClaim;
import io.tidemark.recipes.internal.LockClaim.Phase;
import io.tidemark.recipes.internal.LockMachine;
import io.tidemark.recipes.internal.LockMachine.Acquire;
import io.tidemark.recipes.internal.LockMachine.Queue;
import io.tidemark.recipes.internal.LockMachine.Withdraw;
import io.tidemark.testkit.MachineTestKit;
import io.tidemark.testkit.internal.simulation.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Counts a lock's handovers in virtual time, while all callers give up after the same timeout. */
class LockOverloadTest {
  private static final long LATENCY = MILLISECONDS.toNanos(25);

  /** The release, the watch's notification, and the next holder's renewal with its reply. */
  private static final long HANDOVER = 4 * LATENCY;

  private static final long TIMEOUT = 10 * HANDOVER;
  private static final int CAPACITY = 100;
  private static final Duration DAY = Duration.ofDays(1);

  private final VirtualTime time = new VirtualTime(0);
  private final MachineTestKit kit = MachineTestKit.of(LockMachine.TYPE);
  private final List<Caller> callers = new ArrayList<>();
  private final List<Integer> holders = new ArrayList<>();

  @Test
  void at_its_capacity_the_lock_serves_every_caller() {
    runAtLoad(1);

    assertThat(holders).hasSize(CAPACITY).isSorted();
  }

  @Test
  @Tag("long")
  void at_twice_its_capacity_the_lock_keeps_at_least_half_of_its_throughput() {
    runAtLoad(2);

    assertThat(holders).hasSizeGreaterThanOrEqualTo(CAPACITY / 2).isSorted();
  }

  @Test
  @Tag("long")
  void at_ten_times_its_capacity_the_lock_keeps_half_of_its_throughput_and_recovers_afterwards() {
    runAtLoad(10);

    assertThat(holders).hasSizeGreaterThanOrEqualTo(CAPACITY / 2).isSorted();
    time.runUntil("all callers have left", () -> queue().claims().isEmpty());
    kit.advance(Duration.ofSeconds(11));
    assertThat(queue()).isEqualTo(kit.state(LockMachine.TYPE, "unused"));
  }

  @Test
  @Tag("long")
  void retries_behind_a_long_lived_holder_do_not_keep_the_lock_rejecting_claims_as_overloaded() {
    for (int i = 0; i < 4; i++) {
      ask(acquire(i));
    }
    for (int i = 0; i < 5; i++) {
      ask(acquire(i + 4));
      ask(new Withdraw(acquire(i).claim()));
    }

    List<Long> replies = new ArrayList<>();
    for (int second = 0; second < 12; second++) {
      replies.add(ask(acquire(9)));
      kit.advance(Duration.ofSeconds(1));
    }

    assertThat(replies).startsWith(LockMachine.REJECTED).endsWith(LockMachine.NO_TOKEN);
  }

  @Test
  void waiters_that_withdraw_together_do_not_trigger_overload_rejection() {
    for (int i = 0; i < 20; i++) {
      ask(acquire(i));
    }
    for (int i = 0; i < 10; i++) {
      ask(new Withdraw(acquire(i).claim()));
    }

    assertThat(ask(acquire(20))).isEqualTo(LockMachine.NO_TOKEN);
  }

  private void runAtLoad(int factor) {
    for (int i = 0; i < CAPACITY * factor; i++) {
      time.schedule(i * HANDOVER / factor, () -> callers.add(new Caller(callers.size())));
    }
    time.runUntil("the load ends", () -> time.nowNanos() >= CAPACITY * HANDOVER);
    System.out.printf("Load factor %s: %s of %s handovers%n", factor, holders.size(), CAPACITY);
  }

  private static Acquire acquire(int caller) {
    return new Acquire(String.valueOf(caller), DAY.toMillis(), true);
  }

  private Queue queue() {
    return kit.state(LockMachine.TYPE, "lock");
  }

  private <R> R ask(Command<Queue, R> command) {
    return kit.ask(LockMachine.TYPE, "lock", command);
  }

  private <R> void send(Command<Queue, R> command, Consumer<R> onReply) {
    time.schedule(
        LATENCY,
        () -> {
          String before = queue().head().claim();
          R reply = ask(command);
          time.schedule(LATENCY, () -> onReply.accept(reply));
          String first = queue().head().claim();
          if (!first.isEmpty() && !first.equals(before)) {
            Caller next = callers.get(Integer.parseInt(first));
            time.schedule(LATENCY, () -> next.handle(next.claim::handleFirstInQueue));
          }
        });
  }

  /** Releases the lock as soon as it is granted. */
  private final class Caller {
    private final int index;
    private final LockClaim claim;

    Caller(int index) {
      this.index = index;
      this.claim = new LockClaim(acquire(index), DAY.toNanos() / 4);
      time.schedule(TIMEOUT, () -> handle(claim::end));
      handle(() -> {});
    }

    void handle(Runnable input) {
      if (claim.phase() == Phase.ENDED) {
        return;
      }
      input.run();
      if (claim.phase() == Phase.HELD) {
        holders.add(index);
        claim.end();
      }
      claim.poll(time.nowNanos()).ifPresent(acquire -> send(acquire, this::handleReply));
      if (claim.phase() == Phase.ENDED) {
        send(claim.releaseCommand(), wasQueued -> {});
      }
    }

    private void handleReply(long token) {
      handle(() -> claim.handleReply(token, time.nowNanos()));
    }
  }
}
