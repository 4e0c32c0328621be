package io.tidemark.testkit.internal.simulation;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import akka.actor.typed.ActorSystem;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.internal.codec.AkkaSerializerBindings;
import io.tidemark.machines.internal.core.MachinesStatus;
import io.tidemark.testkit.internal.samples.SampleFile;
import io.tidemark.testkit.internal.samples.SampleReader;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The simulation behind {@code MachineTestKit}, which runs several state machine types together
 * with their timers.
 *
 * <p>Each partition is replicated by its own three simulated nodes (a {@link ModelCluster}), so
 * partitions fail independently when faults are enabled. Whenever all state machines are idle, the
 * virtual clock can jump to the next timer, so a deadline that lies days ahead can be tested
 * without waiting.
 */
public final class ModelApplication {
  private static final Duration YEAR = Duration.ofDays(365);

  /**
   * The maximum number of clock jumps while waiting for work to finish, which periodic timers never
   * do.
   */
  private static final int MAX_CLOCK_JUMPS = 64;

  /** The number of clock jumps after which the minimum length of a jump doubles each time. */
  private static final int EXACT_CLOCK_JUMPS = 24;

  /** The maximum number of further clock jumps if a rule fails while timers are still pending. */
  private static final int EXTRA_CLOCK_JUMPS = 2_000;

  private static final int MAX_STATES_SHOWN = 50;
  private static final int MAX_PARKED_SHOWN = 5;

  private final VirtualTime time;
  private final List<ModelCluster> partitions = new ArrayList<>();
  private final Map<String, ModelMachines<?>> machinesByType = new LinkedHashMap<>();

  /** Whether the clock still jumps to the next timer at random moments. */
  private boolean jumpsAtRandom;

  private ModelApplication(VirtualTime time, List<ReleaseUnderTest<?>> releases) {
    this.time = time;
    ModelTopics topics = new ModelTopics(time);
    releases.forEach(it -> machinesByType.put(it.logic.name(), new ModelMachines<>(topics, it)));
    machinesByType.values().forEach(it -> partitions.addAll(it.partitions));
    machinesByType.forEach((name, it) -> time.runUntil(name + " has started", it::hasStarted));
    if (!time.isFaultFree) {
      partitions.forEach(it -> it.startFaults(400 * partitions.size()));
      if (time.random.nextBoolean()) {
        jumpsAtRandom = true;
        time.repeatWhile(1_500, () -> jumpsAtRandom, this::advanceToNextTimer);
      }
    }
  }

  /**
   * Returns a factory for simulations, which share their codecs instead of rebuilding them per run.
   *
   * @param system provides the application's serializers, or is null if all classes use the
   *     built-in JSON serialization
   */
  public static Function<VirtualTime, ModelApplication> factory(
      List<MachineType<?, ?>> types, @Nullable ActorSystem<?> system) {
    AkkaSerializerBindings bindings =
        ReleaseUnderTest.bindingsOf(system, Thread.currentThread().getContextClassLoader());
    List<ReleaseUnderTest<?>> releases = new ArrayList<>();
    types.forEach(
        it ->
            releases.add(
                new ReleaseUnderTest<>(MachineSpec.of(it, /* commands= */ null), bindings)));
    return time -> new ModelApplication(time, releases);
  }

  @SuppressWarnings("unchecked") // As on a node, the name identifies a type.
  public <S> ModelMachines<S> machines(MachineType<?, S> type) {
    if (!machinesByType.containsKey(type.name())) {
      throw new IllegalArgumentException(
          "The kit has no type '%s'; add it to MachineTestKit.of".formatted(type.name()));
    }
    return (ModelMachines<S>) machinesByType.get(type.name());
  }

  /** Records the values of a scenario, and then verifies and extends the sample file. */
  public void checkSamples(Path file, Runnable scenario) {
    Map<String, SampleReader<?>> readers = new LinkedHashMap<>();
    machinesByType.forEach((name, machines) -> readers.put(name, startRecording(machines.checks)));
    scenario.run();
    advance(Duration.ZERO);
    SampleFile.verifyAndExtend(file, readers);
  }

  private static <S> SampleReader<S> startRecording(HandlerChecks<S> checks) {
    return new SampleReader<>(checks.startRecordingSamples(), checks::dump);
  }

  public Instant now() {
    return Instant.ofEpochMilli(ModelNode.START_MS + time.nowMs());
  }

  /**
   * Runs the remaining timers at the end of a simulation, and then checks that the handlers are
   * deterministic.
   */
  public void finish() {
    runRemainingTimers();
    jumpsAtRandom = false;
    for (ModelMachines<?> machines : machinesByType.values()) {
      machines.checks.repeatOnOtherDates();
      machines.checks.repeatInOtherIterationOrders();
    }
    time.throwIfFailed();
  }

  /**
   * Checks the test's rules at the end of a run. A long chain of timers may not have ended by then,
   * and running it for every seed would be too slow. So further timers run only if the rules fail,
   * and if the chain then ends, the rules are checked again.
   */
  public void checkRulesAtEnd(Runnable rules) {
    try {
      rules.run();
    } catch (AssertionError | RuntimeException firstFailure) {
      if (!hasPendingTimers()) {
        throw firstFailure;
      }
      time.endTrace("timers remain, and get up to " + EXTRA_CLOCK_JUMPS + " more rounds");
      for (int round = 0; round < EXTRA_CLOCK_JUMPS && hasPendingTimers(); round++) {
        advanceClock(Math.min(msToNextTimer(), YEAR.toMillis()));
        runUntilIdle();
      }
      if (hasPendingTimers()) {
        throw firstFailure;
      }
      rules.run();
    }
  }

  private boolean hasPendingTimers() {
    return anyLeaderStatusMatches(it -> it.timers() > 0);
  }

  /**
   * Runs the pending work, and then repeatedly advances the clock to the next timer while there is
   * one. It gives up after {@link #MAX_CLOCK_JUMPS} jumps.
   */
  private void runRemainingTimers() {
    runUntilIdle();
    for (int round = 0; round < MAX_CLOCK_JUMPS && hasPendingTimers(); round++) {
      if (round >= EXACT_CLOCK_JUMPS) {
        jumpsAtRandom = false;
      }
      long minJumpMs = 1L << Math.max(0, round - EXACT_CLOCK_JUMPS);
      long jumpMs = Math.max(minJumpMs, msToNextTimer());
      advanceClock(Math.min(jumpMs, YEAR.toMillis()) + time.random.nextInt(500));
      runUntilIdle();
    }
  }

  /** Advances the clock by the duration, stopping at each timer to run its command. */
  public void advance(Duration duration) {
    if (duration.isNegative()
        || duration.compareTo(YEAR.multipliedBy(101).minusNanos(time.nowNanos())) > 0) {
      throw new IllegalArgumentException(
          "duration = " + duration + "; allowed: from zero, and 100 years in all");
    }
    runUntilIdle();
    // Add a millisecond because the runtime rounds deadlines up. A timer set for exactly this
    // duration would otherwise not fire.
    long endMs = time.nowMs() + duration.toMillis() + 1;
    while (time.nowMs() < endMs) {
      advanceClock(Math.max(1, Math.min(endMs - time.nowMs(), msToNextTimer())));
      runUntilIdle();
    }
  }

  /**
   * Jumps to the next timer, so that it races with the scenario's next commands. It does not jump
   * while a command is waiting for its reply, because the command would time out.
   */
  private void advanceToNextTimer() {
    if (hasAllReplies() && msToNextTimer() < YEAR.toMillis()) {
      advanceClock(msToNextTimer());
    }
  }

  private void advanceClock(long jumpMs) {
    time.trace(() -> jumpMs + " ms pass");
    time.skip(Math.max(0, Math.min(MILLISECONDS.toNanos(jumpMs), time.maxSkipNanos())));
    machinesByType.values().forEach(ModelMachines::discardClients);
  }

  /**
   * Returns the time until the earliest timer of any partition, or {@code Long.MAX_VALUE} if there
   * is none.
   */
  private long msToNextTimer() {
    return leaders()
        .filter(ModelNode::hasRuntime)
        .mapToLong(it -> it.machineHost().msToNextTimer())
        .filter(it -> it >= 0)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /**
   * Runs the simulation until only a clock jump can cause more work. It throws if the runtime has
   * parked a timer, that is, set it aside after a failure.
   */
  private void runUntilIdle() {
    leaders().forEach(ModelNode::tickNow);
    time.runUntil("the state machines are idle", this::isIdle);
    if (anyLeaderStatusMatches(it -> it.parked() > 0)) {
      throw new AssertionError("A timer is parked. " + describeParkedTimers());
    }
  }

  /** Returns whether no request or write is in flight. */
  private boolean isIdle() {
    return hasAllReplies() && leaders().allMatch(ModelNode::isIdleLeader);
  }

  private boolean hasAllReplies() {
    return machinesByType.values().stream().allMatch(ModelMachines::hasAllReplies);
  }

  private boolean anyLeaderStatusMatches(Predicate<MachinesStatus> condition) {
    return leaders().map(it -> it.machineHost().status()).anyMatch(condition);
  }

  private Stream<ModelNode> leaders() {
    return partitions.stream().map(ModelCluster::leader);
  }

  /** Describes the timers that the runtime has parked, for a failure message. */
  private String describeParkedTimers() {
    return leaders()
        .flatMap(it -> it.machineHost().parkedWork().stream())
        .limit(MAX_PARKED_SHOWN)
        .map(it -> "%s of state machine '%s': %s".formatted(it.command(), it.id(), it.reason()))
        .collect(Collectors.joining("; "));
  }

  /** Describes a limited number of states per type for a failure message, one per line. */
  public String describeStates() {
    StringBuilder text = new StringBuilder();
    for (var type : machinesByType.entrySet()) {
      type.getValue().states().entrySet().stream()
          .limit(MAX_STATES_SHOWN)
          .map(
              it ->
                  "%n  %s '%s': %s"
                      .formatted(type.getKey(), it.getKey(), ObjectDump.of(it.getValue())))
          .forEach(text::append);
    }
    return text.toString();
  }
}
