package io.tidemark.testkit.simulation;

import static io.tidemark.testkit.simulation.VirtualTime.MS;
import static java.nio.charset.StandardCharsets.UTF_8;

import akka.actor.typed.ActorSystem;
import io.tidemark.common.ErrorCode;
import io.tidemark.machine.Command;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.core.MachineCall;
import io.tidemark.machine.core.MachineLogic;
import io.tidemark.machine.core.MachineRecords;
import io.tidemark.machine.core.MachineReply;
import io.tidemark.machine.core.MachineSettings;
import io.tidemark.machine.core.Payload;
import io.tidemark.machine.core.UnreadableException;
import io.tidemark.machine.internal.MachineTypes;
import io.tidemark.machine.internal.PayloadCodec;
import io.tidemark.machine.internal.TypeLogic;
import io.tidemark.protocol.Parts;
import io.tidemark.protocol.SessionRequest.Kind;
import io.tidemark.record.Record;
import io.tidemark.record.RecordBatch;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BiPredicate;
import java.util.function.Function;

/**
 * Simulates one machine of an application. In each run, three callers send random commands during
 * faults. Then each replica must have the state that a replay of the whole log gives.
 *
 * @param <S> type of the state
 */
public final class MachineRuns<S> {
  private static final String ID = "machine-1";
  private static final int COMMANDS = 30;
  private static final int MAX_RESULTS = 20_000;

  private final TypeLogic<S> logic;
  private final Function<Random, ? extends Command<? super S, ?>> commands;
  private final BiPredicate<S, S> invariant;

  /** Kept between runs, because a clock may stand still during one. */
  private final Map<HandlerChecks.Input, String> results = new HashMap<>();

  /**
   * @param system with the application's serializers; null for JSON only
   */
  public MachineRuns(
      MachineType<?, S> type,
      Function<Random, ? extends Command<? super S, ?>> commands,
      BiPredicate<S, S> invariant,
      ActorSystem<?> system) {
    PayloadCodec codec =
        system == null
            ? new PayloadCodec(commands.getClass().getClassLoader())
            : new PayloadCodec(system);
    this.logic = MachineTypes.logicOf(type, codec);
    this.commands = commands;
    this.invariant = invariant;
  }

  /**
   * @throws AssertionError when a check fails
   */
  public void run(VirtualTime time) {
    if (results.size() > MAX_RESULTS) {
      results.clear();
    }
    new Run(time).run();
  }

  private final class Run {
    private final VirtualTime time;
    private final HandlerChecks<S> checks;
    private final ModelCluster cluster;
    private final List<ModelCluster.Caller> callers;
    private int sent;

    Run(VirtualTime time) {
      this.time = time;
      checks = new HandlerChecks<>(time, logic, MachineRuns.this::nameOf, invariant, results);
      // Small sizes cause snapshots, also in chunks, after a few commands.
      MachineSettings settings =
          logic
              .settings()
              .withSnapshots(
                  1 + time.random.nextInt(300), time.random.nextBoolean() ? 64 : 64 << 10);
      cluster = new ModelCluster(time, node -> new CheckedLogic<>(node, logic, settings, checks));
      callers = ModelPartition.NODES.stream().map(node -> cluster.new Caller(node)).toList();
    }

    void run() {
      time.repeat(100, () -> sent < COMMANDS, this::send);
      time.repeat(1_500, () -> sent < COMMANDS, this::skipToTimer);
      time.runUntil("all commands are sent", () -> sent == COMMANDS);
      cluster.heal();
      awaitReplies();
      callers.forEach(this::compareWithReplay);
      awaitReplies();
    }

    private void awaitReplies() {
      time.runUntil(
          "all calls have ended", () -> callers.stream().allMatch(it -> it.waiting() == 0));
    }

    private void send() {
      sent++;
      Payload command =
          checks.guarded(
              () -> "Creating a command", () -> logic.encodeCall(commands.apply(time.random)));
      callers
          .get(time.random.nextInt(callers.size()))
          .call(
              Kind.COMMANDS,
              new MachineCall(ID, "", command),
              (reply, position) -> {
                if (reply != null && reply.error() != ErrorCode.NONE) {
                  time.fail(nameOf(command) + " has failed: " + reply.reason(), null);
                }
              });
    }

    /** A run lasts seconds, and a timer may wait for days. */
    private void skipToTimer() {
      if (!checks.timers.isEmpty()) {
        MachineLogic.Timer timer = checks.timers.get(time.random.nextInt(checks.timers.size()));
        long left =
            timer.delayMs() >= 0
                ? timer.delayMs()
                : timer.atMs() - ModelNode.START_MS - time.now() / MS;
        long ms = Math.min(left, (Long.MAX_VALUE / 2 - time.now()) / MS);
        if (ms > 0) {
          time.step(() -> ms + " ms pass");
          time.skip(ms * MS);
        }
      }
    }

    private void compareWithReplay(ModelCluster.Caller caller) {
      caller.call(Kind.READ, new MachineCall(ID, "", new Payload("", Parts.NONE)), this::compare);
    }

    private void compare(MachineReply reply, long position) {
      S replayed = logic.empty();
      for (RecordBatch batch : cluster.partition.committed) {
        for (Record record : batch.records()) {
          Payload event = MachineRecords.eventOf(record.value(), record.headers());
          if (event != null && record.offset() < position) {
            replayed = checks.apply(replayed, event);
          }
        }
      }
      String found =
          reply == null || reply.value() == null
              ? "no state: " + reply
              : UTF_8.decode(reply.value().bytes()).toString();
      if (!found.equals(Contents.of(replayed))) {
        time.fail(
            "A replica differs from a replay of all events.%nReplica: %s%nReplay:  %s"
                .formatted(found, Contents.of(replayed)),
            null);
      }
    }
  }

  private String nameOf(Payload commandOrEvent) {
    try {
      return Contents.of(logic.decodeEvent(commandOrEvent));
    } catch (UnreadableException noEvent) {
      return Contents.of(logic.decodeCall(commandOrEvent));
    }
  }
}
