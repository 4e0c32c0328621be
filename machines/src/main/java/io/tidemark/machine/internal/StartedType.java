package io.tidemark.machine.internal;

import akka.actor.typed.ActorSystem;
import io.tidemark.cluster.internal.Declaration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a {@code MachineSet} that its API hides.
 *
 * @param declared null outside of the cluster
 */
public record StartedType(
    ActorSystem<?> system, TypeLogic<?> logic, @Nullable Declaration declared, RuntimeCalls calls) {
  private static volatile Function<Object, StartedType> reader;

  /** {@code MachineSet} calls it when its class is loaded. */
  public static void setReader(Function<Object, StartedType> ofSets) {
    reader = ofSets;
  }

  public static StartedType of(Object machineSet) {
    return reader.apply(machineSet);
  }
}
