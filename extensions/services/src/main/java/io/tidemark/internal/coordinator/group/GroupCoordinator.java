package io.tidemark.internal.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.Coordinator;
import io.tidemark.internal.coordinator.CoordinatorLog;
import io.tidemark.internal.coordinator.CoordinatorShard;
import io.tidemark.internal.coordinator.TopicIdAndPartitionCount;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.coordinator.group.record.MemberRecordReader;
import io.tidemark.internal.memory.CapacityLimit;
import io.tidemark.internal.metadata.TopicRestoreState;
import io.tidemark.internal.protocol.NodeTag;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.GroupChangeTicket;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.protocol.group.GroupResponse;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Coordinates the consumer groups whose IDs map to one partition of the internal groups topic. It
 * dispatches each request to the handler for its protocol, and rebuilds the groups from the
 * partition's records after a failover. The enclosing {@link Coordinator} takes care of writing and
 * committing those records.
 */
public final class GroupCoordinator
    implements CoordinatorShard<GroupRequest, GroupResponse, GroupRecord> {
  /**
   * A coordinator's assignment versions start at its first log offset shifted left by this many
   * bits, so that versions keep increasing across failovers.
   */
  private static final int VERSION_BITS = 20;

  private final int epoch;
  private final GroupRegistry groups;
  private final OffsetCommitHandler offsets;
  private final TransactionalOffsetCommits transactions;
  private final NativeProtocolHandler nativeMembers;
  private final ClassicProtocolHandler classic;
  private final ConsumerProtocolHandler consumers;
  private final GroupAdministration administration;
  private final GroupPrincipalLimits principalLimits;
  private final MemberRecordReader memberReader = new MemberRecordReader();
  private final GroupChangeDeduplicator changes = new GroupChangeDeduplicator();
  private boolean isLoaded;

  private GroupCoordinator(
      PartitionId partition, int epoch, GroupSettings settings, CoordinatorLog<GroupRecord> log) {
    this.epoch = epoch;
    this.groups = new GroupRegistry(epoch, settings, log);
    this.offsets = new OffsetCommitHandler(epoch, groups, settings, log);
    this.nativeMembers = new NativeProtocolHandler(groups, settings);
    this.classic = new ClassicProtocolHandler(groups, settings);
    this.principalLimits = new GroupPrincipalLimits(epoch, settings.maxGroups(), groups, log);
    this.consumers = new ConsumerProtocolHandler(groups);
    this.administration = new GroupAdministration(epoch, groups, log);
    this.transactions = new TransactionalOffsetCommits(epoch, partition, groups, settings, log);
  }

  /**
   * Creates the coordinator for one partition of the groups topic.
   *
   * @param epoch the partition's leader epoch
   */
  public static Coordinator<GroupRequest, GroupResponse, GroupRecord> create(
      PartitionId partition, int epoch, GroupSettings settings) {
    return new Coordinator<>(
        epoch, settings.log(), log -> new GroupCoordinator(partition, epoch, settings, log));
  }

  @Override
  public GroupRecord startRecord() {
    return new GroupRecord.CoordinatorStarted(epoch);
  }

  @Override
  public void load(GroupRecord record) {
    memberReader.read(record).ifPresent(this::restore);
    switch (record) {
      case GroupRecord.OffsetsDeleted deleted -> administration.apply(deleted);
      case GroupRecord.OffsetsCommitted committed -> groups.load(committed);
      case GroupRecord.OffsetsPending pending -> transactions.load(pending);
      case GroupRecord.GroupIdle idle -> groups.load(idle);
      case GroupRecord.GroupExpired expired -> {
        groups.load(expired);
        principalLimits.load(expired);
      }
      case GroupRecord.GroupOwned owned -> principalLimits.load(owned);
      case GroupRecord.GroupChanged _, GroupRecord.MembersChanged _ -> {
        // The member reader has handled them above.
      }
      case GroupRecord.CoordinatorStarted _ -> {}
    }
  }

  private void restore(GroupRecord.GroupChanged group) {
    groups.load(group);
    classic.load(group);
  }

  @Override
  public void activate(long firstOffset, long nowNanos) {
    memberReader.largeGroups().forEach(this::restore);
    memberReader.clear();
    isLoaded = true;
    changes.activate(firstOffset, nowNanos);
    groups.resumeAfterLoad(firstOffset << VERSION_BITS, nowNanos);
  }

  @Override
  public void on(GroupRequest request, Consumer<GroupResponse> respond, long nowNanos) {
    GroupChangeTicket ticket = request.ticket();
    if (ticket == null) {
      dispatch(request, respond, nowNanos);
    } else {
      changes.handle(ticket, nowNanos, respond, decided -> dispatch(request, decided, nowNanos));
    }
    nativeMembers.respondToChanges();
  }

  private void dispatch(GroupRequest request, Consumer<GroupResponse> respond, long nowNanos) {
    GroupResponse rejection = GroupRequestRules.validateGroupId(request);
    if (rejection != null) {
      respond.accept(rejection);
      return;
    }
    switch (request) {
      case GroupRequest.WithPrincipal authenticated ->
          principalLimits.handleRequest(
              authenticated, respond, () -> dispatch(authenticated.request(), respond, nowNanos));
      case GroupRequest.JoinGroup join -> classic.handleJoin(join, respond, nowNanos);
      case GroupRequest.SyncGroup sync -> classic.handleSync(sync, respond, nowNanos);
      case GroupRequest.ClassicHeartbeat heartbeat ->
          respond.accept(classic.handleHeartbeat(heartbeat, nowNanos));
      case GroupRequest.ReserveMemberId reservation ->
          respond.accept(classic.reserveMemberId(reservation));
      case GroupRequest.RemoveMember removal ->
          respond.accept(classic.handleRemoveMember(removal, nowNanos));
      case GroupRequest.ConsumerHeartbeat heartbeat ->
          respond.accept(consumers.handleHeartbeat(heartbeat, nowNanos));
      case GroupRequest.PatternMatched matched ->
          respond.accept(consumers.handlePatternMatched(matched));
      case GroupRequest.DescribeGroup describe ->
          respond.accept(
              describe.wantsTicket()
                  ? changes.issueTicket(nowNanos)
                  : administration.describe(request.groupId()));
      case GroupRequest.DeleteGroup _ -> respond.accept(administration.delete(request.groupId()));
      case GroupRequest.DeleteOffsets deletion ->
          respond.accept(administration.deleteOffsets(deletion));
      case GroupRequest.CommitInTransaction commit -> transactions.handleCommit(commit, respond);
      case GroupRequest.WriteMarker marker ->
          respond.accept(transactions.handleMarker(marker.request()));
      case GroupRequest.DescribeProducers _ -> respond.accept(transactions.describeProducers());
      case GroupRequest.Heartbeat heartbeat ->
          nativeMembers.handleHeartbeat(heartbeat, respond, nowNanos);
      case GroupRequest.Leave leave -> respond.accept(nativeMembers.handleLeave(leave));
      case GroupRequest.CommitOffsets commit ->
          respond.accept(offsets.handleCommit(commit, nowNanos));
      case GroupRequest.FetchOffsets fetch -> respond.accept(offsets.handleFetch(fetch));
      case GroupRequest.ListGroups list -> respond.accept(groups.list(list, nowNanos));
    }
    groups.completeRequest(request.groupId(), nowNanos);
  }

  @Override
  public void handleTopicsChanged(Map<String, TopicIdAndPartitionCount> topics) {
    groups.handleTopicsChanged(topics, isLoaded);
    nativeMembers.respondToChanges();
  }

  @Override
  public void handleNodeFenced(NodeTag node) {
    for (String id : groups.ids()) {
      Group group = groups.requireGroup(id);
      List<Group.Member> fencedMembers =
          group.members.values().stream()
              .filter(it -> it.isNative() && node.isTagOf(it.id))
              .toList();
      if (!fencedMembers.isEmpty()) {
        groups.removeMembers(group, fencedMembers);
      }
    }
    nativeMembers.respondToChanges();
  }

  @Override
  public void handleRestoreChange(TopicRestoreState restore) {
    groups.setExpiryEnabled(!restore.retentionPaused());
  }

  @Override
  public void handleTimePassed(long nowNanos, long wallClockMs) {
    groups.handleTimePassed(nowNanos, wallClockMs);
    nativeMembers.handleTimePassed(nowNanos);
    transactions.warnAboutHangingOffsets(nowNanos);
    if (isLoaded) {
      principalLimits.forgetRemovedGroups();
    }
  }

  @Override
  public GroupResponse errorResponse(ErrorCode error, String reason) {
    return new GroupResponse.Failed(error, reason);
  }

  @Override
  public long heapBytes() {
    return groups.heapBytes();
  }

  @Override
  public Map<CapacityLimit, Double> usedRatios() {
    return groups.usedRatios(principalLimits.usedRatio());
  }

  @Override
  public Collection<String> keys() {
    return groups.ids();
  }

  @Override
  public List<GroupRecord> stateOf(String groupId) {
    return principalLimits.withOwner(groupId, groups.snapshotRecords(groupId));
  }
}
