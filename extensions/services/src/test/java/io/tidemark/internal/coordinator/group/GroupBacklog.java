package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.GroupFixtures.nonMemberCommit;
import static io.tidemark.internal.coordinator.group.GroupSimulation.MS;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import java.util.List;

/**
 * Groups without members, whose offsets are committed in bursts that the log takes a while to
 * write. There are always new ones among them.
 */
final class GroupBacklog {
  private static final int MAX_GROUPS = 40;

  private final GroupSimulation sim;
  private final int burst;
  private int commits;

  /**
   * @param burst how many commits come at once, at most
   */
  GroupBacklog(GroupSimulation sim, int burst) {
    this.sim = sim;
    this.burst = burst;
  }

  void start() {
    sim.after(
        (1 + sim.random.nextInt(200)) * MS,
        () -> {
          if (!sim.isHealed()) {
            for (int i = sim.random.nextInt(burst + 1); i > 0; i--) {
              commit();
            }
            start();
          }
        });
  }

  private void commit() {
    commits++;
    String group = "lone-" + sim.random.nextInt(Math.min(MAX_GROUPS, 1 + commits / 20));
    CommittedOffset offset =
        new CommittedOffset(new PartitionId(GroupSimulation.TOPIC_ID, 0), commits, 0);
    sim.sendRequest(
        sim.leader,
        nonMemberCommit(group, /* sequence= */ commits, List.of(offset)),
        response -> sim.count("lone-commit-" + response.error()));
  }
}
