package io.tidemark.internal.coordinator.group;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.coordinator.Coordinator;
import io.tidemark.internal.coordinator.Coordinator.StoredRecord;
import io.tidemark.internal.coordinator.CoordinatorEffect;
import io.tidemark.internal.coordinator.TopicIdAndPartitionCount;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.Heartbeat;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.Assigned;
import io.tidemark.internal.protocol.group.GroupResponse.AssignedPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;

/** A coordinator over a log whose writes are committed at once, or when the test says so. */
final class CoordinatorFixture {
  static final long MS = 1_000_000;
  static final String GROUP = "billing";

  /** The time of day when the test begins. */
  static final long EPOCH_MS = 1_700_000_000_000L;

  static final UUID TOPIC = new UUID(7, 7);

  final List<StoredRecord<GroupRecord>> log = new ArrayList<>();
  final Map<Long, GroupResponse> replies = new HashMap<>();
  final Map<String, Assigned> lastAssignments = new HashMap<>();
  Coordinator<GroupRequest, GroupResponse, GroupRecord> core;
  final List<String> warnings = new ArrayList<>();
  long deletedBefore = -1;
  long now;
  private List<GroupRecord> held;
  private boolean areLogCommitsPaused;
  private long nextToken;
  private GroupSettings settings = GroupSettings.DEFAULT;

  static CoordinatorFixture withPartitions(int partitions) {
    CoordinatorFixture fixture = new CoordinatorFixture();
    fixture.startCoordinator(1, partitions);
    return fixture;
  }

  static CoordinatorFixture started(GroupSettings settings) {
    CoordinatorFixture fixture = new CoordinatorFixture().with(settings);
    fixture.startCoordinator(/* epoch= */ 1, /* partitions= */ 4);
    return fixture;
  }

  CoordinatorFixture with(GroupSettings newSettings) {
    settings = newSettings;
    return this;
  }

  static PartitionId partition(int number) {
    return new PartitionId(TOPIC, number);
  }

  static Set<Integer> partitionNumbers(Assigned assigned) {
    return assigned.partitions().stream()
        .map(AssignedPartition::partition)
        .map(PartitionId::partition)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  void startCoordinator(int epoch, int partitions) {
    core = GroupCoordinator.create(new PartitionId(new UUID(9, 9), 0), epoch, settings);
    setPartitionCount(partitions);
    execute(core.start());
  }

  /** The log is what was not deleted, and is written at once again. */
  void failOver(int epoch) {
    log.removeIf(record -> record.offset() < deletedBefore);
    areLogCommitsPaused = false;
    held = null;
    startCoordinator(epoch, 4);
  }

  void setPartitionCount(int partitions) {
    setTopics(Map.of("orders", new TopicIdAndPartitionCount(TOPIC, partitions)));
  }

  void setTopics(Map<String, TopicIdAndPartitionCount> all) {
    execute(core.handleTopicsChanged(all));
  }

  /** From now on what is written is not committed, until {@link #commitPendingWrite}. */
  void pauseLogCommits() {
    areLogCommitsPaused = true;
  }

  void commitPendingWrite() {
    List<GroupRecord> records = held;
    held = null;
    if (records != null) {
      write(records);
    }
  }

  private void write(List<GroupRecord> records) {
    long base = end();
    for (GroupRecord record : records) {
      log.add(new StoredRecord<>(end(), core.epoch(), record));
    }
    execute(core.handleAppendCommitted(base));
  }

  private long end() {
    return log.isEmpty() ? 0 : log.get(log.size() - 1).offset() + 1;
  }

  private void execute(List<CoordinatorEffect<GroupResponse, GroupRecord>> effects) {
    for (CoordinatorEffect<GroupResponse, GroupRecord> effect : effects) {
      if (effect instanceof CoordinatorEffect.Append<GroupResponse, GroupRecord> append) {
        held = append.records();
        if (!areLogCommitsPaused) {
          commitPendingWrite();
        }
      } else if (effect instanceof CoordinatorEffect.Read) {
        execute(core.replay(List.copyOf(log), end(), now));
      } else if (effect instanceof CoordinatorEffect.Reply<GroupResponse, GroupRecord> reply) {
        replies.put(reply.token(), reply.response());
      } else if (effect
          instanceof CoordinatorEffect.DeleteBefore<GroupResponse, GroupRecord> delete) {
        deletedBefore = delete.offset();
      } else if (effect instanceof CoordinatorEffect.Warn<GroupResponse, GroupRecord> warn) {
        warnings.add(warn.message());
      }
    }
  }

  long send(GroupRequest request) {
    long token = nextToken++;
    execute(core.on(token, request, now));
    return token;
  }

  GroupResponse request(GroupRequest request) {
    return replies.get(send(request));
  }

  GroupResponse join(String member) {
    return heartbeat(member, Heartbeat.JOIN, 0);
  }

  /** Sends a heartbeat with the generation and version of the member's last assignment. */
  Assigned nextHeartbeat(String member, Integer... owned) {
    Assigned known = lastAssignments.get(member);
    return (Assigned) heartbeat(member, known.generation(), known.version(), owned);
  }

  GroupResponse heartbeat(String member, int generation, long version, Integer... owned) {
    List<PartitionId> held = new ArrayList<>();
    for (int each : owned) {
      held.add(partition(each));
    }
    GroupResponse response =
        request(new Heartbeat(GROUP, member, generation, version, held, List.of("orders"), 10_000));
    if (response instanceof Assigned assigned) {
      lastAssignments.put(member, assigned);
    }
    return response;
  }

  GroupResponse commitAsNonMember(PartitionId partition, long offset) {
    return commitOffset(/* member= */ "", /* generation= */ 0, partition, offset);
  }

  GroupResponse commitOffset(String member, int generation, PartitionId partition, long offset) {
    return request(
        new CommitOffsets(
            GROUP,
            member,
            generation,
            lastAssignments.containsKey(member) ? lastAssignments.get(member).version() : 0,
            nextToken + 1,
            List.of(new CommittedOffset(partition, offset, /* leaderEpoch= */ 3))));
  }

  void advanceMillis(long ms) {
    now += ms * MS;
    execute(core.handleTimePassed(now, EPOCH_MS + now / MS));
  }

  void stop() {
    execute(core.stop());
  }

  void assertWritten(GroupRecord record) {
    assertTrue(log.stream().anyMatch(it -> it.record().equals(record)), log::toString);
  }
}
