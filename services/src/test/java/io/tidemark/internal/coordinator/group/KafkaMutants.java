package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.GroupSimulation.MS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.group.GroupSimulation.Mutant;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.coordinator.group.record.GroupRecord.GroupChanged;
import io.tidemark.internal.protocol.group.ClassicMemberIds;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequest.ClassicHeartbeat;
import io.tidemark.internal.protocol.group.GroupRequest.CommitInTransaction;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.JoinGroup;
import io.tidemark.internal.protocol.group.GroupResponse.Failed;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The mistakes of a port that keeps Kafka's members in its own memory. */
final class KafkaMutants {
  private final GroupSimulation sim;
  private final CopyLedger ledger;

  /** The last member ID that each broker has seen join with an instance ID. */
  private final Map<String, String> instances = new HashMap<>();

  KafkaMutants(GroupSimulation sim, CopyLedger ledger) {
    this.sim = sim;
    this.ledger = ledger;
  }

  /** A record as a new coordinator reads it. */
  GroupRecord loaded(GroupRecord record) {
    if (record instanceof GroupRecord.MembersChanged it) {
      return new GroupRecord.MembersChanged(
          it.epoch(),
          it.index(),
          it.parts(),
          it.whole(),
          (GroupChanged) loaded(it.group()),
          it.removed(),
          it.removedClassic());
    }
    return sim.mutant == Mutant.MOVE_FORGETS_KAFKA_MEMBERS && record instanceof GroupChanged it
        ? new GroupChanged(
            it.epoch(),
            it.groupId(),
            it.generation(),
            it.members().stream().filter(member -> !member.topics().isEmpty()).toList(),
            it.memberEpoch(),
            List.of())
        : record;
  }

  /** How much later than its successors a request reaches the coordinator. */
  long delayOf(GroupRequest request) {
    return sim.mutant == Mutant.COMMIT_RETRIED_OUT_OF_ORDER
            && request instanceof CommitOffsets
            && sim.random.nextInt(10) == 0
        ? 300 * MS
        : 0;
  }

  void ask(GroupSimulation.Leader to, GroupRequest request, GroupSimulation.Answer answer) {
    if (sim.mutant == Mutant.EXPIRED_MEMBER_KEEPS_ITS_ID) {
      askAsIfKnown(to, request, answer);
    } else if (sim.mutant == Mutant.MEMBER_EPOCH_IGNORED
        && request instanceof CommitInTransaction it) {
      CommitOffsets commit = it.commit();
      int epoch = ledger.epochOf(commit.memberId(), commit.generation());
      var renewed =
          new CommitOffsets(
              commit.groupId(),
              commit.memberId(),
              epoch,
              commit.version(),
              0,
              commit.offsets(),
              commit.origin(),
              "",
              false);
      to.ask(new CommitInTransaction(renewed, it.producer()), answer);
    } else if (sim.mutant == Mutant.BROKER_REMEMBERS_INSTANCE && isFenced(to.broker, request)) {
      answer.accept(new Failed(ErrorCode.FENCED_INSTANCE_ID, "another one has joined here"));
    } else {
      to.ask(request, answer);
    }
  }

  private static void askAsIfKnown(
      GroupSimulation.Leader to, GroupRequest request, GroupSimulation.Answer answer) {
    to.ask(
        request,
        response -> {
          if (response.error() != ErrorCode.UNKNOWN_MEMBER_ID) {
            answer.accept(response);
          } else if (request instanceof JoinGroup join) {
            to.ask(new JoinGroup(join.groupId(), true, join.protocolType(), join.member()), answer);
          } else {
            answer.accept(request instanceof ClassicHeartbeat ? ClassicMember.REJOIN : response);
          }
        });
  }

  private boolean isFenced(int broker, GroupRequest request) {
    if (request instanceof JoinGroup join) {
      instances.put(broker + ClassicMemberIds.lasting(join.member().id()), join.member().id());
    }
    return request instanceof ClassicHeartbeat beat
        && !instances
            .getOrDefault(broker + ClassicMemberIds.lasting(beat.memberId()), beat.memberId())
            .equals(beat.memberId());
  }
}
