package io.tidemark.machine.internal;

import akka.actor.typed.ActorSystem;
import io.tidemark.cluster.internal.hosting.TopicDeclaration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a {@code MachineSet} that its API hides.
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
