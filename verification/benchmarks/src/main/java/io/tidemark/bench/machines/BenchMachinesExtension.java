package io.tidemark.bench.machines;

import akka.actor.AbstractExtensionId;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.ExtensionIdProvider;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import io.tidemark.bench.callers.RemoteCallers;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.Query;
import io.tidemark.recipes.Locks;
import io.tidemark.recipes.ReplicatedMap;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.nio.ByteBuffer;

/**
 * An Akka extension that starts, on each node, the replicated state machines that benchmarks and
 * the chaos test use: counters, a map and locks. If {@link #CALLERS_PORT} is set, it also lets the
 * benchmark generate load from inside the node.
 */
public final class BenchMachinesExtension
    extends AbstractExtensionId<BenchMachinesExtension.Started> implements ExtensionIdProvider {
  /**
   * The system property with the partitions of the counters and of the map. Without it they have
   * three, so that the chaos test covers several.
   */
  public static final String PARTITIONS = "bench.machines.partitions";

  /** The system property with the port of {@link RemoteCallers}, if callers run on the nodes. */
  public static final String CALLERS_PORT = "bench.machines.callers-port";

  /** The setting that makes a node load this extension. */
  public static final String SETTINGS =
      "akka.extensions += \"" + BenchMachinesExtension.class.getName() + "\"";

  public record Add(long n) implements Command<Long, Long> {}

  public record Get() implements Query<Long, Long> {}

  public record Added(long n) {}

  /** An empty extension instance, because only its creation has an effect. */
  public static final class Started implements Extension {
    private Started() {}
  }

  public static MachineType<Added, Long> counters(int partitions) {
    return counters("counter", partitions);
  }

  static MachineType<Added, Long> counters(String name, int partitions) {
    return MachineType.<Added, Long>of(name, 0L)
        .onCommand(
            Add.class,
            (sum, add, effect) -> effect.persist(new Added(add.n())).thenReply(after -> after))
        .onQuery(Get.class, (sum, get) -> sum)
        .onEvent(Added.class, (sum, added) -> sum + added.n())
        .withPartitions(partitions);
  }

  /** Each value begins with a number. */
  public static ReplicatedMap<ByteBuffer> map(Machines machines, int partitions) {
    return ReplicatedMap.of(
        machines, "bench", partitions, Serializer.byteBuffer(), Deserializer.byteBuffer());
  }

  /**
   * @param bytes at least 8
   */
  public static ByteBuffer value(long number, int bytes) {
    return ByteBuffer.allocate(bytes).putLong(0, number);
  }

  @Override
  public BenchMachinesExtension lookup() {
    return this;
  }

  @Override
  public Started createExtension(ExtendedActorSystem classic) {
    ActorSystem<?> system = Adapter.toTyped(classic);
    int partitions = Integer.getInteger(PARTITIONS, 3);
    Machines.get(system).init(counters(partitions));
    Integer port = Integer.getInteger(CALLERS_PORT);
    if (port != null) {
      RemoteCallers.serve(port, ShopService.factory(Machines.get(system))::apply);
    }
    map(Machines.get(system), partitions);
    Locks.get(system);
    return new Started();
  }
}
