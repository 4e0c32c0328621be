package io.tidemark.internal.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorLog;
import io.tidemark.internal.coordinator.PrincipalLimits;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.record.ProducerIds;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Limits how many consumer groups each principal (authenticated user) can create at a coordinator,
 * so that one user cannot lock the others out. Each group's creator is written to the log, so the
 * counts survive a failover. {@link PrincipalLimits} defines the limit.
 */
final class GroupPrincipalLimits {
  private final int epoch;
  private final int maxGroups;
  private final GroupRegistry groups;
  private final CoordinatorLog<GroupRecord> log;
  private final PrincipalLimits limits;

  GroupPrincipalLimits(
      int epoch, int maxGroups, GroupRegistry groups, CoordinatorLog<GroupRecord> log) {
    this.epoch = epoch;
    this.maxGroups = maxGroups;
    this.groups = groups;
    this.log = log;
    this.limits = groups.owners();
  }

  void load(GroupRecord.GroupOwned record) {
    limits.put(record.groupId(), record.principal());
  }

  void load(GroupRecord.GroupExpired record) {
    limits.remove(record.groupId());
  }

  /**
   * Rejects a request for an unknown group if its principal may create no more groups, and no idle
   * group can be evicted. Otherwise executes the request, and records the principal as the owner of
   * a group that it creates.
   *
   * @param execute handles the request and responds to the client
   */
  void handleRequest(
      GroupRequest.WithPrincipal request, Consumer<GroupResponse> respond, Runnable execute) {
    String id = request.groupId();
    int principal = request.principal();
    if (groups.get(id) != null) {
      execute.run();
      return;
    }
    // Charge the principal first, because the owner of a new group decides what it may evict.
    limits.put(id, principal);
    if (!groups.hasRoomFor(id) && groups.groupToReplace(id).isEmpty()) {
      limits.remove(id);
      respond.accept(
          request.errorResponse(
              ErrorCode.GROUP_MAX_SIZE_REACHED,
              "the coordinator has %s of at most %s groups, and %s of them are this principal's; a principal gets half of the room that others leave, so delete unused groups"
                  .formatted(groups.ids().size(), maxGroups, limits.countOf(principal))));
      return;
    }
    if (request.request() instanceof GroupRequest.CommitInTransaction) {
      // Create the group now. This request would create it only after a verification, so many
      // concurrent requests could otherwise pass the limit.
      groups.register(groups.getOrNew(id));
    }
    execute.run();
    if (groups.get(id) == null) {
      limits.remove(id);
    } else {
      log.append(() -> new GroupRecord.GroupOwned(epoch, id, principal));
    }
  }

  void forgetRemovedGroups() {
    limits.retain(groups.ids());
  }

  /** Adds the owner to the records of a group's whole state. */
  List<GroupRecord> withOwner(String id, List<GroupRecord> state) {
    int principal = limits.principalOf(id);
    if (state.isEmpty() || principal == ProducerIds.NO_PRINCIPAL) {
      return state;
    }
    List<GroupRecord> all = new ArrayList<>(state);
    all.add(new GroupRecord.GroupOwned(epoch, id, principal));
    return all;
  }

  /** Returns how close the principal with the most groups is to its limit, from 0 to 1. */
  double usedRatio() {
    return limits.usedRatio(groups.ids().size(), maxGroups);
  }
}
