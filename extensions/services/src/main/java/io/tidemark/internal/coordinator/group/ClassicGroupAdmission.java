package io.tidemark.internal.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.group.ClassicMembership;
import io.tidemark.internal.protocol.group.GroupRequest.JoinGroup;
import io.tidemark.internal.protocol.group.GroupRequest.SyncGroup;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.protocol.group.GroupResponse.Failed;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Validates Kafka's JoinGroup and SyncGroup requests before they change a group. It rejects a
 * member whose session timeout is invalid or that supports no assignor in common with the other
 * members, and requests that would exceed the group's size limits.
 */
final class ClassicGroupAdmission {
  private static final int MAX_PROTOCOLS = 32;
  private static final int MAX_NAME_LENGTH = 249;

  private ClassicGroupAdmission() {}

  /** Returns a rejection, or null if the member may join the group. */
  static @Nullable Failed validateJoin(JoinGroup request, Group group, GroupSettings settings) {
    ClassicMembership joining = request.member();
    String sessionProblem =
        GroupRequestRules.sessionTimeoutErrorOf(
            joining.sessionTimeoutMs(), GroupRequestRules.MAX_CLASSIC_SESSION_TIMEOUT_MS);
    if (sessionProblem != null) {
      return new Failed(ErrorCode.INVALID_SESSION_TIMEOUT, sessionProblem);
    }
    String problem = validateProtocols(request);
    if (problem != null) {
      return new Failed(ErrorCode.INVALID_REQUEST, problem);
    }
    List<ClassicMembership> all =
        new ArrayList<>(
            group.classic() == null ? List.of() : group.classic().othersThan(joining.id()));
    all.add(joining);
    List<Group.Member> others =
        group.members.values().stream().filter(it -> !it.isProxy()).toList();
    boolean isCompatible =
        (!group.hasClassicMembers() || group.protocolType().equals(request.protocolType()))
            && (others.isEmpty() || joining.acceptsAnyAssignor(request.protocolType()));
    if (!isCompatible || ClassicAssignorSelection.commonAssignors(all).isEmpty()) {
      return inconsistentProtocolError(group);
    }
    if (all.size() + others.size() > settings.maxMembers()) {
      return new Failed(
          ErrorCode.GROUP_MAX_SIZE_REACHED,
          "group '%s' already has %s members".formatted(group.id, settings.maxMembers()));
    }
    return settings.validateSize(
        "subscription",
        joining.estimatedBytes(),
        all.stream().mapToLong(ClassicMembership::estimatedBytes).sum()
            + others.stream().mapToLong(Group.Member::estimatedBytes).sum());
  }

  /**
   * Returns an error message if the request has too many protocols or overlong protocol names, and
   * otherwise null.
   */
  private static @Nullable String validateProtocols(JoinGroup request) {
    List<ClassicMembership.Protocol> protocols = request.member().protocols();
    if (request.protocolType().length() > MAX_NAME_LENGTH
        || protocols.size() > MAX_PROTOCOLS
        || protocols.stream().anyMatch(it -> it.name().length() > MAX_NAME_LENGTH)) {
      return "a member can have %s protocols, with names of %s characters"
          .formatted(MAX_PROTOCOLS, MAX_NAME_LENGTH);
    }
    return null;
  }

  /** Returns a rejection, or null if the assignments are within the size limits. */
  static @Nullable Failed validateSync(SyncGroup request, GroupSettings settings) {
    var sizes =
        request.assignments().values().stream().mapToInt(ByteBuffer::remaining).summaryStatistics();
    return settings.validateSize("assignment", sizes.getMax(), sizes.getSum());
  }

  static Failed inconsistentProtocolError(Group group) {
    return new Failed(
        ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
        "the members of group '%s' assign their work in another way; use another group id"
            .formatted(group.id));
  }
}
