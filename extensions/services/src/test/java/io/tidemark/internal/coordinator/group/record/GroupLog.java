package io.tidemark.internal.coordinator.group.record;

import static io.tidemark.internal.coordinator.group.GroupSimulation.MS;
import static io.tidemark.internal.coordinator.group.GroupSimulation.check;

import io.tidemark.internal.coordinator.Coordinator.StoredRecord;
import io.tidemark.internal.coordinator.group.GroupSimulation;
import java.util.ArrayList;
import java.util.List;

/**
 * The partition of the internal topic: what is not committed may be cut when its leader changes.
 */
public final class GroupLog {
  private final GroupSimulation sim;
  private final List<StoredRecord<GroupRecord>> records = new ArrayList<>();
  private final MemberRecordReader members = new MemberRecordReader();
  private long start;
  private long committed;

  /** Until then too few replicas are in sync. */
  public long rejectsUntilNanos;

  /** On average, the result of one of so many appends is unknown. */
  public int appendsPerRestart = 20;

  public GroupLog(GroupSimulation sim) {
    this.sim = sim;
  }

  private long end() {
    return start + records.size();
  }

  public void append(GroupSimulation.Leader coordinator, List<GroupRecord> added) {
    if (coordinator.broker != sim.leader) {
      sim.after(MS, coordinator::stop);
      return;
    }
    if (sim.now < rejectsUntilNanos) {
      sim.count("append-refused");
      sim.after(MS, coordinator::handleRejectedAppend);
      return;
    }
    long base = end();
    int batchEpoch = sim.epoch;
    for (GroupRecord record : added) {
      GroupRecord stored = GroupRecordCodec.decode(GroupRecordCodec.encode(record));
      records.add(new StoredRecord<>(end(), batchEpoch, stored));
    }
    long last = end();
    sim.after((1 + sim.random.nextInt(40)) * MS, () -> commit(coordinator, base, last, batchEpoch));
  }

  private void commit(GroupSimulation.Leader coordinator, long base, long last, int batchEpoch) {
    if (batchEpoch != sim.epoch) {
      coordinator.stop();
      return;
    }
    if (sim.random.nextInt(appendsPerRestart) == 0) {
      // It takes too long: committed later, and not reported.
      sim.after(200 * MS, () -> commitUpTo(last, batchEpoch));
      sim.handleUnknownAppendOutcome(coordinator);
      return;
    }
    commitUpTo(last, batchEpoch);
    if (batchEpoch == coordinator.core.epoch()) {
      coordinator.appended(base);
    } else {
      sim.count("append-of-older-epoch");
      coordinator.stop();
    }
  }

  private void commitUpTo(long last, int batchEpoch) {
    if (batchEpoch == sim.epoch) {
      advance(last);
    }
  }

  private void advance(long to) {
    while (committed < to) {
      StoredRecord<GroupRecord> next = records.get((int) (committed - start));
      committed++;
      // Records of coordinators that had lost their leadership do not count.
      if (next.record().epoch() == next.batchEpoch()) {
        observe(next.record());
      } else {
        sim.count("record-of-older-epoch");
      }
    }
  }

  /** The oracles see whole groups. */
  private void observe(GroupRecord record) {
    members.read(record);
    if (!(record instanceof GroupRecord.MembersChanged part)) {
      sim.committed.accept(record);
    } else if (part.index() == part.parts() - 1) {
      members.largeGroups().stream()
          .filter(it -> it.groupId().equals(part.group().groupId()))
          .forEach(sim.committed);
    }
  }

  /** The new leader has some of what was not committed, and commits it. */
  public void failOver() {
    long kept = committed + sim.random.nextInt((int) (end() - committed) + 1);
    if (kept < end()) {
      sim.count("records-cut");
      records.subList((int) (kept - start), records.size()).clear();
    }
    advance(kept);
  }

  public void deleteBefore(long offset) {
    check(offset <= committed, "the log is to start at %s, above %s", offset, committed);
    if (offset > start) {
      records.subList(0, (int) (offset - start)).clear();
      start = offset;
    }
  }

  /** Committed ones only. */
  public List<StoredRecord<GroupRecord>> read(long from, int maxRecords) {
    long first = Math.max(from, start);
    long last = Math.min(committed, first + maxRecords);
    return first >= last
        ? List.of()
        : List.copyOf(records.subList((int) (first - start), (int) (last - start)));
  }
}
