package io.tidemark.machine.internal;

import static java.util.Objects.requireNonNull;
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
  private static volatile @Nullable Function<Object, StartedMachineType> reader;

  /** Registers the accessor. {@code MachineSet} calls this method when its class is initialized. */
  public static void setReader(Function<Object, StartedMachineType> ofSets) {
    reader = ofSets;
  }

  /** Returns the internals of a {@code MachineSet}. */
  public static StartedMachineType of(Object machineSet) {
    return requireNonNull(reader, "MachineSet registers its accessor before any instance exists").apply(machineSet);
  }
}
