package io.tidemark.testkit.internal.simulation;



import static java.util.concurrent.TimeUnit.MILLISECONDS;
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

  /** The maximum number of clock jumps while waiting for work to finish, which periodic timers never do. */
  private static final int ROUNDS = 64;

  /** The number of clock jumps after which the minimum length of a jump doubles each time. */
  private static final int EXACT_ROUNDS = 24;
  /** The maximum number of further clock jumps if a rule fails while timers are still pending. */
  private static final int EXTRA_ROUNDS = 2_000;
  private static final long MIN_RETRY_JUMP_MS = 100;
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
        time.repeat(1_500, stubs::hasFaults, this::jumpToTimer);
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
    types.forEach(it -> releases.add(new ReleaseUnderTest<>(MachineSpec.of(it, /* commands= */ null), codec)));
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
    return new SampleReader<>(checks.startRecordingSamples(), call -> stubs.logicOf(checks.release).decodeRequest(call), checks::dump);
  }

  private static String missing(String type) {
    return "The kit has no type '%s'; add it to MachineTestKit.of".formatted(type);
  }

  public Instant now() {
    return Instant.ofEpochMilli(ModelNode.START_MS + time.nowMs());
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
    stubs.stopFaults();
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

  /** Runs the pending work, and then repeatedly advances the clock to the next timer or retry while the condition holds. It gives up after {@link #ROUNDS} jumps. */
  private void jumpWhile(BooleanSupplier waits) {
    runUntilIdle();
    for (int round = 0; round < ROUNDS && waits.getAsBoolean(); round++) {
      if (round >= EXACT_ROUNDS) { stubs.stopFaults(); }
      long retryMs = hasCalls() ? 1_000L << Math.min(2 * round, 24) : Long.MAX_VALUE;
      long leastMs = 1L << Math.max(0, round - EXACT_ROUNDS);
      long ms = Math.max(leastMs, Math.min(retryMs, msToNextTimer()));
      jump(Math.min(ms, YEAR.toMillis()) + time.random.nextInt(500));
      runUntilIdle();
    }
  }

  /** Advances the clock by the duration, stopping at each timer and retry to run the resulting work. */
  public void advance(Duration duration) {
    if (duration.isNegative()
        || duration.compareTo(YEAR.multipliedBy(101).minusNanos(time.now())) > 0) {
      throw new IllegalArgumentException(
          "duration = " + duration + "; allowed: from zero, and 100 years in all");
    }
    runUntilIdle();
    // Add a millisecond because the runtime rounds deadlines up. A timer set for exactly this
    // duration would otherwise not fire.
    long endMs = time.nowMs() + duration.toMillis() + 1;
    for (long retryMs = MIN_RETRY_JUMP_MS; time.nowMs() < endMs; ) {
      long ms = Math.max(1, Math.min(endMs - time.nowMs(), msToNextTimer()));
      if (hasCalls() && retryMs < ms) { jump(retryMs);
      // Lengthen the jumps between retries, so that an external call that fails for a month is not
      // attempted 40,000 times.
      retryMs += retryMs / 16; } else { jump(ms); retryMs = MIN_RETRY_JUMP_MS; }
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
    time.skip(Math.max(0, Math.min(MILLISECONDS.toNanos(ms), time.maxSkipNanos())));
    types.values().forEach(ModelMachines::dropCallers);
  }

  /** Returns the time until the earliest timer of any partition, or {@code Long.MAX_VALUE} if there is none. */
  private long msToNextTimer() {
    return leaders()
        .filter(ModelNode::hasRuntime)
        .mapToLong(it -> it.machineHost().msToNextTimer())
        .filter(it -> it >= 0)
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /**
   * Runs the simulation until only a clock jump or a stub's result can cause more work. It throws if the runtime has parked anything other than an external call, that is, set it aside after a failure.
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

  /** Returns whether no request, write or message is in flight. A message to a type that the kit does not run would wait forever, so it fails the test. */
  private boolean isIdle() {
    if (!stubs.isIdle() || !hasAllReplies() || !leaders().allMatch(ModelNode::leadsIdly)) {
      return false;
    }
    List<MessagesStatus> all = statuses().map(MachinesStatus::messages).toList();
    all.stream()
        .flatMap(it -> it.waiting().keySet().stream())
        .filter(it -> !types.containsKey(it))
        .forEach(it -> time.fail(missing(it)));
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
    return leaders().map(it -> it.machineHost().status());
  }

  private Stream<ModelNode> leaders() {
    return partitions.stream().map(ModelCluster::leader);
  }

  private Stream<ParkedWorkEntry> parkedWork() {
    return leaders().flatMap(it -> it.machineHost().parkedWork().stream());
  }

  /**
   * Describes the failed timers, messages and external calls that the runtime has parked, for a failure message. External calls come last, because a test often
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
