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

/** Counts each group for the principal that created it, so that none can take all the room. */
final class GroupPrincipalLimits {
  private final int epoch;
  private final int maxGroups;
  private final GroupRegistry groups;
  private final CoordinatorLog<GroupRecord> log;
  private final PrincipalLimits shares = new PrincipalLimits();

  GroupPrincipalLimits(
      int epoch, int maxGroups, GroupRegistry groups, CoordinatorLog<GroupRecord> log) {
    this.epoch = epoch;
    this.maxGroups = maxGroups;
    this.groups = groups;
    this.log = log;
  }

  void load(GroupRecord.GroupOwned record) {
    shares.put(record.groupId(), record.principal());
  }

  void load(GroupRecord.GroupExpired record) {
    shares.remove(record.groupId());
  }

  /**
   * @param execute answers the client's request
   */
  void on(GroupRequest.WithPrincipal signed, Consumer<GroupResponse> answer, Runnable execute) {
    String id = signed.groupId();
    int principal = signed.principal();
    if (groups.get(id) != null) {
      execute.run();
      return;
    }
    if (!shares.hasRoom(principal, maxGroups - groups.ids().size())) {
      answer.accept(
          signed.refused(
              ErrorCode.GROUP_MAX_SIZE_REACHED,
              "the coordinator has %s of at most %s groups, and %s of them are this principal's; a principal gets half of the room that others leave, so delete unused groups"
                  .formatted(groups.ids().size(), maxGroups, shares.countOf(principal))));
      return;
    }
    if (signed.request() instanceof GroupRequest.CommitInTransaction) {
      // It would create its group only later, and any number of such requests may wait.
      groups.keep(groups.find(id));
    }
    execute.run();
    if (groups.get(id) != null) {
      shares.put(id, principal);
      log.append(() -> new GroupRecord.GroupOwned(epoch, id, principal));
    }
  }

  void forgetRemovedGroups() {
    shares.retain(groups.ids());
  }

  /** Adds the owner to the records of a group's whole state. */
  List<GroupRecord> withOwner(String id, List<GroupRecord> state) {
    int principal = shares.principalOf(id);
    if (state.isEmpty() || principal == ProducerIds.NO_PRINCIPAL) {
      return state;
    }
    List<GroupRecord> all = new ArrayList<>(state);
    all.add(new GroupRecord.GroupOwned(epoch, id, principal));
    return all;
  }

  double usedRatio() {
    return shares.usedRatio(groups.ids().size(), maxGroups);
  }
}
