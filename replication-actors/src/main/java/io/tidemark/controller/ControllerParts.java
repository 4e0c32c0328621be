package io.tidemark.controller;

import io.tidemark.quorum.DirectoryCheck;
import io.tidemark.quorum.QuorumCore;
import io.tidemark.quorum.QuorumMember;
import io.tidemark.replica.PendingRequests;

/** The cores that a {@code ControllerReplicaCore} connects, and its surroundings. */
public record ControllerParts(
    QuorumMember member,
    QuorumCore quorum,
    ControllerCore controller,
    DirectoryCheck check,
    PendingRequests pending,
    MemberDirectory directory,
    ControllerPort.Network network,
    ControllerPort port) {}
