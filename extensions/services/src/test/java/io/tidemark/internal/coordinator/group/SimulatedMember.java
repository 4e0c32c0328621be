package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.GroupSimulation.MS;

import io.tidemark.client.internal.core.consumer.GroupMemberCore;
import io.tidemark.client.internal.core.consumer.GroupMemberEffect;
import io.tidemark.client.internal.core.consumer.GroupMemberSettings;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest.Heartbeat;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A consumer in a group that reads records, and commits now and then. */
final class SimulatedMember {
  final String id;
  private final GroupSimulation sim;
  private final GroupMemberCore core;
  private final Map<PartitionId, CommittedOffset> positions = new HashMap<>();
  private final Set<Long> commits = new HashSet<>();
  private Map<PartitionId, CommittedOffset> offsetsAtLastHeartbeat = Map.of();

  private long nextToken;
  private boolean gone;
  long pausedUntil;

  SimulatedMember(GroupSimulation sim, String id, int sessionMs) {
    this.sim = sim;
    this.id = id;
    this.core =
        new GroupMemberCore(
            new GroupMemberSettings(
                GroupSimulation.GROUP,
                id,
                List.of(GroupSimulation.TOPIC),
                sessionMs / 6,
                sessionMs,
                /* drainTimeoutMs= */ 1_000,
                /* commitTimeoutMs= */ 60_000));
    tick();
  }

  boolean isGone() {
    return gone;
  }

  boolean reads(PartitionId partition) {
    return positions.containsKey(partition);
  }

  void crash() {
    gone = true;
    positions.clear();
  }

  void leave() {
    execute(core.leave(sim.now));
  }

  private void tick() {
    sim.after(
        30 * MS,
        () -> {
          if (gone) {
            return;
          }
          if (sim.now >= pausedUntil) {
            execute(core.handleTimePassed(sim.now));
            consume();
          }
          tick();
        });
  }

  private void consume() {
    for (PartitionId partition : List.copyOf(core.activePartitions())) {
      CommittedOffset position = positions.get(partition);
      if (position != null && sim.random.nextInt(3) == 0) {
        positions.put(partition, readOne(position));
      }
      if (position != null && sim.random.nextInt(4) == 0) {
        commit(positions.get(partition));
      }
    }
  }

  /** From a leader that may be deposed, but is none of those before the last record. */
  private CommittedOffset readOne(CommittedOffset position) {
    PartitionId partition = position.partition();
    int current = sim.topic.epoch(partition);
    int leader = sim.random.nextInt(4) == 0 ? Math.max(0, position.leaderEpoch()) : current;
    CommittedOffset from = sim.topic.common(position, leader);
    if (from.offset() < position.offset()) {
      sim.count("position-truncated");
    }
    if (from.offset() == SimulatedTopic.END) {
      return from;
    }
    int epoch = sim.topic.epochOf(partition, from.offset(), leader);
    sim.oracle.consumed(partition, from.offset(), epoch);
    return new CommittedOffset(partition, from.offset() + 1, epoch);
  }

  private void commit(CommittedOffset offset) {
    long token = nextToken++;
    commits.add(token);
    execute(core.commit(token, List.of(offset), sim.now));
  }

  /** What arrives while it is paused, it takes afterwards. */
  private void whenAwake(Runnable action) {
    if (sim.now < pausedUntil) {
      sim.after(pausedUntil - sim.now + 1, () -> whenAwake(action));
    } else if (!gone) {
      action.run();
    }
  }

  private void execute(List<GroupMemberEffect> effects) {
    for (GroupMemberEffect effect : new ArrayList<>(effects)) {
      execute(effect);
    }
  }

  private void execute(GroupMemberEffect effect) {
    if (effect instanceof GroupMemberEffect.FindCoordinator) {
      int leader = sim.leader;
      int epoch = sim.epoch;
      sim.send(() -> whenAwake(() -> execute(core.handleCoordinatorFound(leader, epoch, sim.now))));
    } else if (effect instanceof GroupMemberEffect.Send send) {
      if (send.request() instanceof Heartbeat) {
        offsetsAtLastHeartbeat = sim.oracle.offsets();
      }
      sim.sendRequest(
          send.broker(),
          send.request(),
          response ->
              whenAwake(() -> execute(core.handleResponse(send.requestId(), response, sim.now))));
    } else if (effect instanceof GroupMemberEffect.Start start) {
      PartitionId partition = start.partition().partition();
      sim.count("started");
      sim.oracle.checkPartitionStart(this, start.partition(), offsetsAtLastHeartbeat);
      positions.put(
          partition,
          new CommittedOffset(
              partition, Math.max(0, start.partition().offset()), start.partition().leaderEpoch()));
    } else if (effect instanceof GroupMemberEffect.Revoke revoke) {
      sim.count("revoked");
      sim.after(sim.random.nextInt(300) * MS, () -> whenAwake(() -> stopped(revoke.partition())));
    } else if (effect instanceof GroupMemberEffect.Lost lost) {
      sim.count("lost");
      positions.remove(lost.partition());
    } else if (effect instanceof GroupMemberEffect.Committed committed) {
      GroupSimulation.check(commits.remove(committed.token()), "answered twice: %s", committed);
    } else if (effect instanceof GroupMemberEffect.CommitFailed failed) {
      sim.count("commit-failed");
      commits.remove(failed.token());
    } else if (effect instanceof GroupMemberEffect.Rejected rejected) {
      throw new AssertionError("refused: " + rejected);
    } else if (effect instanceof GroupMemberEffect.Left) {
      gone = true;
      positions.clear();
    }
  }

  /** Half of them commit what they have read, the others let the drain time-out pass. */
  private void stopped(PartitionId partition) {
    CommittedOffset position = positions.remove(partition);
    if (position == null) {
      return;
    }
    if (sim.random.nextBoolean()) {
      commit(position);
    }
    execute(core.handlePartitionStopped(partition, position, sim.now));
  }
}
