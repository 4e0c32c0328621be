package io.tidemark.machines.internal;

import akka.actor.typed.ActorSystem;

/**
 * The internals behind a public {@code MachineSet}, which represents all state machines of one
 * type: its handlers and codecs, its topic, and the client for its partitions.
 *
 * @param logic the type's handlers and codecs
 * @param sender sends requests to that topic's partitions
 */
public record StartedMachineType(
    ActorSystem<?> system, MachineTypeLogic<?> logic, RuntimeRequestSender sender) {}
