package io.tidemark.testkit.internal.simulation;

import static io.tidemark.testkit.internal.simulation.VirtualTime.MS;

import akka.actor.typed.ActorSystem;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.machine.ExternalCalls;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.internal.CodecContext;
import io.tidemark.machine.internal.core.MachinesStatus;
import io.tidemark.machine.internal.core.messaging.MessagesStatus;
import io.tidemark.machine.internal.core.model.ParkedWorkEntry;
import io.tidemark.testkit.internal.samples.SampleFile;
import io.tidemark.testkit.internal.samples.SampleReader;
import io.tidemark.testkit.internal.samples.SampleRecorder;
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
   * Limits the clock jumps while waiting for work to finish, because periodic timers never do.
   * After {@link #EXACT_ROUNDS} jumps, the minimum length of a jump doubles each time.
   */
  private static final int ROUNDS = 64;

  private static final int EXACT_ROUNDS = 24;
  private static final int EXTRA_ROUNDS = 2_000;
  private static final int MAX_STATES_SHOWN = 50;
  private static final int MAX_PARKED_SHOWN = 5;

  private final VirtualTime time;
  private final ExternalCallStubs stubs;
  private final Collection<ModelCluster> partitions;
  private final Map<String, ModelMachines<?>> types = new LinkedHashMap<>();

  private ModelApplication(
      VirtualTime time, List<ReleaseUnderTest<?>> releases, Supplier<ExternalCalls> calls) {
    this.time = time;
    stubs = new ExternalCallStubs(time, calls);
    ModelTopics topics = new ModelTopics(time);
    Map<PartitionId, ModelCluster> clusters = new LinkedHashMap<>();
    releases.forEach(
        it -> types.put(it.logic.name(), new ModelMachines<>(topics, clusters, it, stubs)));
    partitions = clusters.values();
    types.forEach((name, it) -> time.runUntil(name + " has started", it::hasStarted));
    if (!time.isCalm) {
      partitions.forEach(it -> it.startFaults(400 * partitions.size()));
      if (time.random.nextBoolean()) {
        time.repeat(1_500, () -> stubs.hasFaults, this::jumpToTimer);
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
    types.forEach(it -> releases.add(new ReleaseUnderTest<>(MachineSpec.of(it, null), codec)));
    return (time, calls) -> new ModelApplication(time, releases, calls);
  }

  @SuppressWarnings("unchecked") // As on a node, the name identifies a type.
  public <S> ModelMachines<S> machines(MachineType<?, S> type) {
    if (!types.containsKey(type.name())) {
      throw new IllegalArgumentException(missing(type.name()));
    }
    return (ModelMachines<S>) types.get(type.name());
  }

  /** Records the values of a scenario, and then verifies and extends the sample file. */
  public void checkSamples(Path file, Runnable scenario) {
    Map<String, SampleReader<?>> readers = new LinkedHashMap<>();
    types.forEach((name, machines) -> readers.put(name, startRecording(machines.checks)));
    scenario.run();
    settle();
    SampleFile.check(file, readers);
  }

  private <S> SampleReader<S> startRecording(HandlerChecks<S> checks) {
    checks.samples = new SampleRecorder<>(checks.logic);
    return new SampleReader<>(
        checks.samples, call -> stubs.logicOf(checks.release).decodeRequest(call), checks::dump);
  }

  private static String missing(String type) {
    return "The kit has no type '%s'; add it to MachineTestKit.of".formatted(type);
  }

  public Instant now() {
    return Instant.ofEpochMilli(ModelNode.START_MS + time.now() / MS);
  }

  /** Runs the pending work, and returns true unless an external call is still pending. */
  public boolean settle() {
    jumpWhile(() -> !time.isCalm && hasCalls());
    return !hasCalls();
  }

  /**
   * Runs the remaining timers and external calls at the end of a simulation, and then checks that
   * the handlers are deterministic.
   */
  public void finish() {
    jumpWhile(this::hasWork);
    if (hasCalls() && !settle()) {
      throw new AssertionError(
          "An external call never completes. Let its stub answer, limit its attempts and add an onFailure handler, or end it with a timer. "
              + parked());
    }
    stubs.hasFaults = false;
    for (ModelMachines<?> machines : types.values()) {
      machines.checks.repeatOnOtherDates();
      machines.checks.repeatInOtherOrders();
    }
    time.requireNoFailure();
  }

  /**
   * Checks the test's rules at the end of a run. A long chain of timers may not have ended by then,
   * and running it for every seed would be too slow. So further timers run only if the rules fail,
   * and if the chain then ends, the rules are checked again.
   */
  public void checkAtEnd(Runnable rules) {
    try {
      rules.run();
    } catch (AssertionError | RuntimeException early) {
      if (!hasWork()) {
        throw early;
      }
      time.endStory("timers remain, and get up to " + EXTRA_ROUNDS + " more rounds");
      for (int round = 0; round < EXTRA_ROUNDS && hasWork(); round++) {
        jump(Math.min(msToNextTimer(), YEAR.toMillis()));
        runUntilIdle();
      }
      if (hasWork()) {
        throw early;
      }
      rules.run();
    }
  }

  private boolean hasWork() {
    return hasCalls() || any(it -> it.timers() > 0);
  }

  private void jumpWhile(BooleanSupplier waits) {
    runUntilIdle();
    for (int round = 0; round < ROUNDS && waits.getAsBoolean(); round++) {
      stubs.hasFaults &= round < EXACT_ROUNDS;
      long retryMs = hasCalls() ? 1_000L << Math.min(2 * round, 24) : Long.MAX_VALUE;
      long leastMs = 1L << Math.max(0, round - EXACT_ROUNDS);
      long ms = Math.max(leastMs, Math.min(retryMs, msToNextTimer()));
      jump(Math.min(ms, YEAR.toMillis()) + time.random.nextInt(500));
      runUntilIdle();
    }
  }

  public void advance(Duration duration) {
    if (duration.isNegative()
        || duration.compareTo(YEAR.multipliedBy(101).minusNanos(time.now())) > 0) {
      throw new IllegalArgumentException(
          "duration = " + duration + "; allowed: from zero, and 100 years in all");
    }
    runUntilIdle();
    // Add a millisecond because the runtime rounds deadlines up. A timer set for exactly this
    // duration would otherwise not fire.
    long endMs = time.now() / MS + duration.toMillis() + 1;
    for (long retryMs = 100; time.now() / MS < endMs; ) {
      long ms = Math.max(1, Math.min(endMs - time.now() / MS, msToNextTimer()));
      boolean retries = hasCalls() && retryMs < ms;
      jump(retries ? retryMs : ms);
      // Lengthen the jumps between retries, so that an external call that fails for a month is not
      // attempted 40,000 times.
      retryMs = retries ? retryMs + retryMs / 16 : 100;
      runUntilIdle();
    }
  }

  /**
   * Jumps to the next timer, so that it races with results that are still in flight. It does not
   * jump while a command is waiting for its reply, because the command would time out.
   */
  private void jumpToTimer() {
    if (hasAllReplies() && msToNextTimer() < YEAR.toMillis()) {
      jump(msToNextTimer());
    }
  }

  private void jump(long ms) {
    time.step(() -> ms + " ms pass");
    time.skip(Math.max(0, Math.min(ms * MS, Long.MAX_VALUE / 2 - time.now())));
    types.values().forEach(ModelMachines::dropCallers);
  }

  private long msToNextTimer() {
    return leaders()
        .filter(it -> it.host != null)
        .mapToLong(it -> it.machines.msToNextTimer())
        .filter(it -> it >= 0)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /**
   * Runs the simulation until only a clock jump or a stub's result can cause more work. Fails if
   * anything other than an external call is parked.
   */
  private void runUntilIdle() {
    stubs.collect();
    leaders().forEach(ModelNode::tickNow);
    time.runUntil(
        "the state machines stop sending messages and making external calls", this::isIdle);
    if (any(it -> it.messages().parked() > 0 || it.parked() > it.calls().pending())
        || parkedWork().anyMatch(it -> !it.isExternalCall())) {
      throw new AssertionError("Work is parked. " + parked());
    }
  }

  private boolean isIdle() {
    if (!stubs.isIdle() || !hasAllReplies() || !leaders().allMatch(ModelNode::leadsIdly)) {
      return false;
    }
    List<MessagesStatus> all = statuses().map(MachinesStatus::messages).toList();
    all.stream()
        .flatMap(it -> it.waiting().keySet().stream())
        .filter(it -> !types.containsKey(it))
        .forEach(it -> time.fail(missing(it), null));
    return all.stream().allMatch(it -> it.pending() == 0);
  }

  private boolean hasAllReplies() {
    return types.values().stream().allMatch(ModelMachines::hasAllReplies);
  }

  private boolean hasCalls() {
    return any(it -> it.calls().pending() > 0);
  }

  private boolean any(Predicate<MachinesStatus> condition) {
    return statuses().anyMatch(condition);
  }

  private Stream<MachinesStatus> statuses() {
    return leaders().map(it -> it.machines.status());
  }

  private Stream<ModelNode> leaders() {
    return partitions.stream().map(ModelCluster::leader);
  }

  private Stream<ParkedWorkEntry> parkedWork() {
    return leaders().flatMap(it -> it.machines.parkedWork().stream());
  }

  /**
   * Describes the parked work for a failure message. External calls come last, because a test often
   * makes them fail on purpose.
   */
  private String parked() {
    return parkedWork()
        .sorted(Comparator.comparing(ParkedWorkEntry::isExternalCall))
        .limit(MAX_PARKED_SHOWN)
        .map(it -> "%s of state machine '%s': %s".formatted(it.command(), it.id(), it.reason()))
        .collect(Collectors.joining("; "));
  }

  /** Describes a limited number of states per type for a failure message, one per line. */
  public String describe() {
    StringBuilder text = new StringBuilder();
    for (var type : types.entrySet()) {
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
