package io.tidemark.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.coordinator.group.GroupRecord.ClassicGroupChanged;
import io.tidemark.coordinator.group.GroupRecord.GroupChanged;
import io.tidemark.protocol.GroupRequest.ClassicHeartbeat;
import io.tidemark.protocol.GroupRequest.JoinGroup;
import io.tidemark.protocol.GroupRequest.SyncGroup;
import io.tidemark.protocol.GroupResponse;
import io.tidemark.protocol.GroupResponse.Done;
import io.tidemark.protocol.GroupResponse.Failed;
import java.util.List;
import java.util.function.Consumer;

/** Passes the requests of Kafka's classic protocol to their {@link ClassicGroup}. */
final class ClassicGroups {
  private final Groups groups;
  private final GroupSettings settings;

  ClassicGroups(Groups groups, GroupSettings settings) {
    this.groups = groups;
    this.settings = settings;
  }

  void load(ClassicGroupChanged record) {
    groups.load(new GroupChanged(record.epoch(), record.groupId(), record.generation(), List.of()));
    Group group = groups.find(record.groupId());
    group.classic = of(group);
    group.classic.restore(record);
    if (group.hasMembers()) {
      group.idleSinceMs = -1;
    }
  }

  private ClassicGroup of(Group group) {
    return group.classic != null
        ? group.classic
        : new ClassicGroup(group.id, group.generation, () -> groups.changed(group));
  }

  void join(JoinGroup request, Consumer<GroupResponse> answer, long now) {
    Group group = groups.find(request.groupId());
    Failed refusal = ClassicAdmission.refuse(request, group, settings);
    if (refusal == null && request.isNew()) {
      refusal = groups.keep(group);
    }
    if (refusal != null) {
      answer.accept(refusal);
      return;
    }
    if (request.isNew()) {
      group.classic = of(group);
      group.idleSinceMs = -1;
    }
    of(group).join(request, answer, now);
  }

  void sync(SyncGroup request, Consumer<GroupResponse> answer, long now) {
    Failed refusal = ClassicAdmission.refuse(request, settings);
    if (refusal == null) {
      of(groups.find(request.groupId())).sync(request, answer, now);
    } else {
      answer.accept(refusal);
    }
  }

  GroupResponse heartbeat(ClassicHeartbeat request, long now) {
    Failed refusal =
        of(groups.find(request.groupId())).heartbeat(request.memberId(), request.generation(), now);
    return refusal == null ? new Done(ErrorCode.NONE) : refusal;
  }
}
