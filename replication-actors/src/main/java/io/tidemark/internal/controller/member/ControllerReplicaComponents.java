package io.tidemark.internal.controller.member;

import io.tidemark.internal.controller.ControllerCore;
import io.tidemark.internal.partition.PendingRequests;
import io.tidemark.internal.quorum.QuorumCore;
import io.tidemark.internal.quorum.StaleDirectoryCheck;
import io.tidemark.internal.quorum.model.QuorumMember;

/**
 * The dependencies of a {@code ControllerReplicaCore}, which runs a node's part of the controller
 * quorum: the Raft and controller logic that it connects, and its interfaces to disk and network.
 * The production actor and the simulator each assemble their own.
 */
public record ControllerReplicaComponents(
    QuorumMember member,
    QuorumCore quorum,
    ControllerCore controller,
    StaleDirectoryCheck staleDirectoryCheck,
    PendingRequests pending,
    QuorumMemberDirectory directory,
    ControllerPort.Network network,
    ControllerPort port) {}
