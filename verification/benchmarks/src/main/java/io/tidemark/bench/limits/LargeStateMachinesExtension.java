package io.tidemark.bench.limits;

import akka.actor.AbstractExtensionId;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.ExtensionIdProvider;
import akka.actor.typed.javadsl.Adapter;
import io.tidemark.bench.machines.BenchMachinesExtension;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.recipes.ReplicatedMap;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;

/**
 * An Akka extension that starts, on each node, the state machines that the capacity test {@code
 * bench limits} fills: counters that can schedule timers, and a replicated map.
 */
public final class LargeStateMachinesExtension extends AbstractExtensionId<Extension>
    implements ExtensionIdProvider {
  private static final int PARTITIONS = 3;

  /** Starts a timer that adds 1. */
  public record AddAt(String timer, long epochMs) implements Command<Long, Long> {}

  /** The command of a timer. */
  public record Ring() implements Command<Long, Long> {}

  /** A counter's first timer adds this, so that the machine has a state while it waits. */
  static final int HAS_TIMERS = 1 << 30;

  private static final MachineType<BenchMachinesExtension.Added, Long> COUNTERS =
      BenchMachinesExtension.counters(PARTITIONS)
          .onCommand(
              AddAt.class,
              (sum, it, effect) ->
                  (sum == 0
                          ? effect.persist(new BenchMachinesExtension.Added(HAS_TIMERS))
                          : effect.none())
                      .startTimerAt(it.timer(), new Ring(), Instant.ofEpochMilli(it.epochMs()))
                      .thenReply(after -> after))
          .onCommand(
              Ring.class,
              (sum, it, effect) ->
                  effect.persist(new BenchMachinesExtension.Added(1)).thenReply(after -> after));

  static List<MachineRef<Long>> counters(Machines machines, int count) {
    MachineSet<?, Long> set = machines.init(COUNTERS);
    return IntStream.range(0, count).mapToObj(it -> set.refFor("user-" + it)).toList();
  }

  /** Returns how many commands one counter receives when they are distributed round-robin. */
  static long shareOf(int counter, int counters, int calls) {
    return calls / counters + (counter < calls % counters ? 1 : 0);
  }

  static ReplicatedMap<ByteBuffer> map(Machines machines) {
    return BenchMachinesExtension.map(machines, PARTITIONS);
  }

  @Override
  public LargeStateMachinesExtension lookup() {
    return this;
  }

  @Override
  public Extension createExtension(ExtendedActorSystem classic) {
    Machines machines = Machines.get(Adapter.toTyped(classic));
    machines.init(COUNTERS);
    map(machines);
    return new Extension() {};
  }
}
