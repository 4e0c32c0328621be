package io.tidemark.testkit.internal.simulation;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import akka.actor.typed.ActorSystem;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.machines.ExternalCalls;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.internal.CodecContext;
import io.tidemark.machines.internal.core.MachinesStatus;
import io.tidemark.machines.internal.core.messaging.MessagesStatus;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.testkit.internal.samples.SampleFile;
import io.tidemark.testkit.internal.samples.SampleReader;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The simulation behind {@code MachineTestKit}, which runs several state machine types together
 * with their messages, timers and stubbed external calls (E16).
 *
 * <p>Each partition is replicated by its own three simulated nodes (a {@link ModelCluster}), so
 * partitions fail independently when faults are enabled. Whenever all state machines are idle, the
 * virtual clock can jump to the next timer or retry, so a workflow that takes days can be tested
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

  private static final long MIN_RETRY_JUMP_MS = 100;
  private static final int MAX_STATES_SHOWN = 50;
  private static final int MAX_PARKED_SHOWN = 5;

  private final VirtualTime time;
  private final ExternalCallStubs stubs;
  private final Collection<ModelCluster> partitions;
  private final Map<String, ModelMachines<?>> machinesByType = new LinkedHashMap<>();

  private ModelApplication(
      VirtualTime time, List<ReleaseUnderTest<?>> releases, Supplier<ExternalCalls> testStubs) {
    this.time = time;
    stubs = new ExternalCallStubs(time, testStubs);
    ModelTopics topics = new ModelTopics(time);
    Map<PartitionId, ModelCluster> clusters = new LinkedHashMap<>();
    releases.forEach(
        it ->
            machinesByType.put(it.logic.name(), new ModelMachines<>(topics, clusters, it, stubs)));
    partitions = clusters.values();
    machinesByType.forEach((name, it) -> time.runUntil(name + " has started", it::hasStarted));
    if (!time.isFaultFree) {
      partitions.forEach(it -> it.startFaults(400 * partitions.size()));
      if (time.random.nextBoolean()) {
        time.repeatWhile(1_500, stubs::hasFaults, this::advanceToNextTimer);
      }
    }
  }

  /**
   * Returns a factory for simulations, which share their codecs instead of rebuilding them per run.
   *
   * @param system provides the application's serializers, or is null if all classes use the
   *     built-in JSON serialization
   */
  public static BiFunction<VirtualTime, Supplier<ExternalCalls>, ModelApplication> factory(
      List<MachineType<?, ?>> types, @Nullable ActorSystem<?> system) {
    CodecContext codec =
        ReleaseUnderTest.codecOf(system, Thread.currentThread().getContextClassLoader());
    List<ReleaseUnderTest<?>> releases = new ArrayList<>();
    types.forEach(
        it ->
            releases.add(new ReleaseUnderTest<>(MachineSpec.of(it, /* commands= */ null), codec)));
    return (time, testStubs) -> new ModelApplication(time, releases, testStubs);
  }

  @SuppressWarnings("unchecked") // As on a node, the name identifies a type.
  public <S> ModelMachines<S> machines(MachineType<?, S> type) {
    if (!machinesByType.containsKey(type.name())) {
      throw new IllegalArgumentException(unknownTypeMessage(type.name()));
    }
    return (ModelMachines<S>) machinesByType.get(type.name());
  }

  /** Records the values of a scenario, and then verifies and extends the sample file. */
  public void checkSamples(Path file, Runnable scenario) {
    Map<String, SampleReader<?>> readers = new LinkedHashMap<>();
    machinesByType.forEach((name, machines) -> readers.put(name, startRecording(machines.checks)));
    scenario.run();
    settle();
    SampleFile.verifyAndExtend(file, readers);
  }

  private <S> SampleReader<S> startRecording(HandlerChecks<S> checks) {
    return new SampleReader<>(
        checks.startRecordingSamples(),
        call -> stubs.logicOf(checks.release).decodeExternalCall(call),
        checks::dump);
  }

  private static String unknownTypeMessage(String type) {
    return "The kit has no type '%s'; add it to MachineTestKit.of".formatted(type);
  }

  public Instant now() {
    return Instant.ofEpochMilli(ModelNode.START_MS + time.nowMs());
  }

  /** Runs the pending work, and returns true unless an external call is still pending. */
  public boolean settle() {
    advanceClockWhile(() -> !time.isFaultFree && hasPendingExternalCalls());
    return !hasPendingExternalCalls();
  }

  /**
   * Runs the remaining timers and external calls at the end of a simulation, and then checks that
   * the handlers are deterministic.
   */
  public void finish() {
    advanceClockWhile(this::hasPendingTimersOrCalls);
    if (hasPendingExternalCalls() && !settle()) {
      throw new AssertionError(
          "An external call never completes. Let its stub answer, limit its attempts and add an onFailure handler, or end it with a timer. "
              + describeParkedWork());
    }
    stubs.stopFaults();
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
      if (!hasPendingTimersOrCalls()) {
        throw firstFailure;
      }
      time.endTrace("timers remain, and get up to " + EXTRA_CLOCK_JUMPS + " more rounds");
      for (int round = 0; round < EXTRA_CLOCK_JUMPS && hasPendingTimersOrCalls(); round++) {
        advanceClock(Math.min(msToNextTimer(), YEAR.toMillis()));
        runUntilIdle();
      }
      if (hasPendingTimersOrCalls()) {
        throw firstFailure;
      }
      rules.run();
    }
  }

  private boolean hasPendingTimersOrCalls() {
    return hasPendingExternalCalls() || anyLeaderStatusMatches(it -> it.timers() > 0);
  }

  /**
   * Runs the pending work, and then repeatedly advances the clock to the next timer or retry while
   * the condition holds. It gives up after {@link #MAX_CLOCK_JUMPS} jumps.
   */
  private void advanceClockWhile(BooleanSupplier condition) {
    runUntilIdle();
    for (int round = 0; round < MAX_CLOCK_JUMPS && condition.getAsBoolean(); round++) {
      if (round >= EXACT_CLOCK_JUMPS) {
        stubs.stopFaults();
      }
      long retryMs = hasPendingExternalCalls() ? 1_000L << Math.min(2 * round, 24) : Long.MAX_VALUE;
      long minJumpMs = 1L << Math.max(0, round - EXACT_CLOCK_JUMPS);
      long jumpMs = Math.max(minJumpMs, Math.min(retryMs, msToNextTimer()));
      advanceClock(Math.min(jumpMs, YEAR.toMillis()) + time.random.nextInt(500));
      runUntilIdle();
    }
  }

  /**
   * Advances the clock by the duration, stopping at each timer and retry to run the resulting work.
   */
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
    for (long retryMs = MIN_RETRY_JUMP_MS; time.nowMs() < endMs; ) {
      long jumpMs = Math.max(1, Math.min(endMs - time.nowMs(), msToNextTimer()));
      if (hasPendingExternalCalls() && retryMs < jumpMs) {
        advanceClock(retryMs);
        // Lengthen the jumps between retries, so that an external call that fails for a month is
        // not
        // attempted 40,000 times.
        retryMs += retryMs / 16;
      } else {
        advanceClock(jumpMs);
        retryMs = MIN_RETRY_JUMP_MS;
      }
      runUntilIdle();
    }
  }

  /**
   * Jumps to the next timer, so that it races with results that are still in flight. It does not
   * jump while a command is waiting for its reply, because the command would time out.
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
   * Runs the simulation until only a clock jump or a stub's result can cause more work. It throws
   * if the runtime has parked anything other than an external call, that is, set it aside after a
   * failure.
   */
  private void runUntilIdle() {
    stubs.drainResults();
    leaders().forEach(ModelNode::tickNow);
    time.runUntil(
        "the state machines stop sending messages and making external calls", this::isIdle);
    if (anyLeaderStatusMatches(
            it -> it.messages().parked() > 0 || it.parked() > it.calls().pending())
        || parkedWork().anyMatch(it -> !it.isExternalCall())) {
      throw new AssertionError("Work is parked. " + describeParkedWork());
    }
  }

  /**
   * Returns whether no request, write or message is in flight. A message to a type that the kit
   * does not run would wait forever, so it fails the test.
   */
  private boolean isIdle() {
    if (!stubs.isIdle() || !hasAllReplies() || !leaders().allMatch(ModelNode::isIdleLeader)) {
      return false;
    }
    List<MessagesStatus> messageStatuses = leaderStatuses().map(MachinesStatus::messages).toList();
    messageStatuses.stream()
        .flatMap(it -> it.waiting().keySet().stream())
        .filter(it -> !machinesByType.containsKey(it))
        .forEach(it -> time.recordFailure(unknownTypeMessage(it)));
    return messageStatuses.stream().allMatch(it -> it.pending() == 0);
  }

  private boolean hasAllReplies() {
    return machinesByType.values().stream().allMatch(ModelMachines::hasAllReplies);
  }

  private boolean hasPendingExternalCalls() {
    return anyLeaderStatusMatches(it -> it.calls().pending() > 0);
  }

  private boolean anyLeaderStatusMatches(Predicate<MachinesStatus> condition) {
    return leaderStatuses().anyMatch(condition);
  }

  private Stream<MachinesStatus> leaderStatuses() {
    return leaders().map(it -> it.machineHost().status());
  }

  private Stream<ModelNode> leaders() {
    return partitions.stream().map(ModelCluster::leader);
  }

  private Stream<ParkedWorkEntry> parkedWork() {
    return leaders().flatMap(it -> it.machineHost().parkedWork().stream());
  }

  /**
   * Describes the failed timers, messages and external calls that the runtime has parked, for a
   * failure message. External calls come last, because a test often makes them fail on purpose.
   */
  private String describeParkedWork() {
    return parkedWork()
        .sorted(Comparator.comparing(ParkedWorkEntry::isExternalCall))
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
