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
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;

/**
 * An Akka extension that starts, on each node, the state machines that the capacity test {@code
 * bench limits} fills: counters that can schedule timers, and a configurable number of replicated
 * maps.
 */
public final class LargeStateMachinesExtension extends AbstractExtensionId<Extension>
    implements ExtensionIdProvider {
  /** The system property with the number of maps. */
  public static final String MAPS = "bench.limits.maps";

  private static final int PARTITIONS = 3;

  /** Starts a timer that adds 1. */
  public record AddAt(String timer, long epochMs, int bytes) implements Command<Long, Long> {}

  /** The command of a timer. */
  public record Ring(String padding) implements Command<Long, Long> {}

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
                      .startTimerAt(
                          it.timer(),
                          new Ring("x".repeat(it.bytes())),
                          Instant.ofEpochMilli(it.epochMs()))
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

  static List<ReplicatedMap<ByteBuffer>> maps(Machines machines, int count) {
    return IntStream.range(0, count)
        .mapToObj(
            it ->
                ReplicatedMap.of(
                    machines,
                    "tenant-" + it,
                    PARTITIONS,
                    Serializer.byteBuffer(),
                    Deserializer.byteBuffer()))
        .toList();
  }

  @Override
  public LargeStateMachinesExtension lookup() {
    return this;
  }

  @Override
  public Extension createExtension(ExtendedActorSystem classic) {
    Machines machines = Machines.get(Adapter.toTyped(classic));
    machines.init(COUNTERS);
    maps(machines, Integer.getInteger(MAPS));
    return new Extension() {};
  }
}
