package io.tidemark.machine.internal;

import akka.actor.typed.ActorSystem;
import io.tidemark.cluster.internal.hosting.TopicDeclaration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Gives other Tidemark packages access to the internals behind a public {@code MachineSet}, which
 * represents all state machines of one type: its handlers and codecs, its topic, and the client for
 * its partitions. Features such as the outbox need these, but applications should not see them.
 *
 * @param logic the type's handlers and codecs
 * @param declared the definition of the topic that stores the type's events, or null in a client
 *     outside of the cluster
 * @param calls sends requests to that topic's partitions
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
