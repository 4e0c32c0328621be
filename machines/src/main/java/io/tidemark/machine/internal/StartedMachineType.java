package io.tidemark.machine.internal;

import akka.actor.typed.ActorSystem;
import io.tidemark.cluster.internal.hosting.TopicDeclaration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Gives other Tidemark packages access to the internals behind a public {@code MachineSet}: its
 * handlers and codecs, its topic, and the client for its partitions. Features such as the outbox
 * need these, but applications should not see them.
 *
 * @param declared null outside of the cluster
 */
public record StartedMachineType(
    ActorSystem<?> system,
    MachineTypeLogic<?> logic,
    @Nullable TopicDeclaration declared,
    RuntimeRequestSender calls) {
  private static volatile Function<Object, StartedMachineType> reader;

  /** {@code MachineSet} calls it when its class is loaded. */
  public static void setReader(Function<Object, StartedMachineType> ofSets) {
    reader = ofSets;
  }

  public static StartedMachineType of(Object machineSet) {
    return reader.apply(machineSet);
  }
}
