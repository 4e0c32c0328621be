package io.tidemark.machines.internal;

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
 * @param declaredTopic the definition of the topic that stores the type's events, or null in a
 *     client outside of the cluster
 * @param sender sends requests to that topic's partitions
 */
public record StartedMachineType(
    ActorSystem<?> system,
    MachineTypeLogic<?> logic,
    @Nullable TopicDeclaration declaredTopic,
    RuntimeRequestSender sender) {
  private static volatile @Nullable Function<Object, StartedMachineType> accessor;

  /** Registers the accessor. {@code MachineSet} calls this method when its class is initialized. */
  public static void setAccessor(Function<Object, StartedMachineType> internalsOfSet) {
    accessor = internalsOfSet;
  }

  /** Returns the internals of a {@code MachineSet}. */
  public static StartedMachineType of(Object machineSet) {
    return requireNonNull(accessor, "MachineSet registers its accessor before any instance exists")
        .apply(machineSet);
  }

  /** Returns a client for one of this type's outboxes, which can run only on the nodes. */
  public OutboxClient outboxClient(String name) {
    if (declaredTopic == null) {
      throw new IllegalArgumentException(
          "outbox '%s' must run on the nodes; use Machines.get, not Machines.connect"
              .formatted(name));
    }
    return new OutboxClient(sender, declaredTopic.topic(), declaredTopic.partitions(), name);
  }
}
