package io.tidemark.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.group.GroupEffect.Append;
import io.tidemark.group.GroupEffect.DeleteBefore;
import io.tidemark.group.GroupEffect.Read;
import io.tidemark.group.GroupEffect.Reply;
import io.tidemark.group.GroupRecord.CoordinatorStarted;
import io.tidemark.group.GroupRecord.GroupChanged;
import io.tidemark.group.GroupRecord.GroupExpired;
import io.tidemark.group.GroupRecord.GroupIdle;
import io.tidemark.group.GroupRecord.OffsetsCommitted;
import io.tidemark.protocol.GroupRequest;
import io.tidemark.protocol.GroupResponse;
import io.tidemark.protocol.GroupResponse.Failed;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Coordinates the groups of one partition of the internal topic, during one leader epoch. A pure
 * core. It first writes its own record. When that is committed, everything that earlier
 * coordinators have written is committed too. It reads all of that before it answers any request.
 *
 * <p>States: starting (writing its first record) → loading (reading) → active → stopped; it can
 * stop in any state. When the result of a write is unknown, it stops. The next coordinator, perhaps
 * on the same node, finds out the result by reading.
 *
 * <p>Invariant: an answer is sent only after all facts in it are committed.
 */
public final class GroupCoordinator {
  private static final long NANOS_PER_MS = 1_000_000;

  /**
   * Versions of assignments also increase from one coordinator to the next, because each one starts
   * above all earlier versions.
   */
  private static final int VERSION_BITS = 20;

  private static final int MAX_RECORDS = 1_000;

  private enum Phase {
    STARTING,
    LOADING,
    ACTIVE,
    STOPPED
  }

  /**
   * A record as read from the log.
   *
   * @param batchEpoch the leader epoch in which its batch was written
   */
  public record StoredRecord(long offset, int batchEpoch, GroupRecord record) {}

  private record Waiting(long after, long token, GroupResponse response) {}

  private final int epoch;
  private final GroupSettings settings;
  private final Groups groups;
  private Phase phase = Phase.STARTING;
  private long marker = -1;

  /**
   * Records are created only when they are written, so that they contain all changes until then.
   */
  private final Deque<Supplier<GroupRecord>> unwritten = new ArrayDeque<>();

  private final Deque<Waiting> waiting = new ArrayDeque<>();
  private List<GroupRecord> inFlight = List.of();
  private int inFlightCount;
  private long retryAt = Long.MAX_VALUE;

  /** Total number of records added to {@link #unwritten}, and how many of them are committed. */
  private long enqueued;

  private long committed;
  private final LogRewrite rewrite;

  /**
   * @param epoch the partition's leader epoch
   */
  public GroupCoordinator(int epoch, GroupSettings settings) {
    this.epoch = epoch;
    this.settings = settings;
    this.groups = new Groups(epoch, settings, this::write);
    this.rewrite = new LogRewrite(settings.rewriteBytes());
  }

  public List<GroupEffect> start() {
    List<GroupEffect> out = new ArrayList<>();
    inFlight = List.of(new CoordinatorStarted(epoch));
    out.add(new Append(inFlight));
    return out;
  }

  public int epoch() {
    return epoch;
  }

  /** Returns whether it has written only its first record so far. */
  public boolean isStarting() {
    return phase == Phase.STARTING;
  }

  /** The last append is committed in this epoch, beginning at this offset. */
  public List<GroupEffect> appended(long baseOffset, long now) {
    List<GroupEffect> out = new ArrayList<>();
    if (phase == Phase.STARTING) {
      phase = Phase.LOADING;
      marker = baseOffset;
      inFlight = List.of();
      out.add(new Read(-1));
    } else if (phase == Phase.ACTIVE) {
      committed += inFlightCount;
      for (GroupRecord record : inFlight) {
        rewrite.written(record);
      }
      inFlight = List.of();
      rewrite.appended(baseOffset).ifPresent(offset -> out.add(new DeleteBefore(offset)));
      while (!waiting.isEmpty() && waiting.peek().after() <= committed) {
        Waiting due = waiting.poll();
        out.add(new Reply(due.token(), due.response()));
      }
      append(out);
    }
    return out;
  }

  /**
   * Nothing was written, because too few replicas are in sync. The append is repeated after a
   * pause.
   */
  public void appendRefused(long now) {
    retryAt = now + settings.retryBackoffMs() * NANOS_PER_MS;
  }

  /**
   * Handles committed records, in order.
   *
   * @param nextOffset the next offset to read
   */
  public List<GroupEffect> read(List<StoredRecord> records, long nextOffset, long now) {
    List<GroupEffect> out = new ArrayList<>();
    if (phase != Phase.LOADING) {
      return out;
    }
    for (StoredRecord stored : records) {
      boolean counts = stored.record().epoch() == stored.batchEpoch();
      if (counts && stored.offset() < marker) {
        load(stored.record());
      }
    }
    if (nextOffset <= marker) {
      out.add(new Read(nextOffset));
      return out;
    }
    phase = Phase.ACTIVE;
    groups.loaded(marker << VERSION_BITS, now);
    append(out);
    return out;
  }

  private void load(GroupRecord record) {
    rewrite.written(record);
    if (record instanceof GroupChanged changed) {
      groups.load(changed);
    } else if (record instanceof OffsetsCommitted offsets) {
      groups.load(offsets);
    } else if (record instanceof GroupIdle idle) {
      groups.load(idle);
    } else if (record instanceof GroupExpired expired) {
      groups.load(expired);
    }
  }

  /**
   * @param token returned in the {@link Reply}
   */
  public List<GroupEffect> on(long token, GroupRequest request, long now) {
    List<GroupEffect> out = new ArrayList<>();
    switch (phase) {
      case STOPPED -> out.add(new Reply(token, notCoordinator()));
      case STARTING, LOADING ->
          out.add(
              new Reply(
                  token,
                  new Failed(
                      ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
                      "the group's coordinator is still reading its log; try again")));
      case ACTIVE -> {
        if (waiting.size() >= settings.maxPendingReplies()) {
          out.add(new Reply(token, overloaded()));
        } else {
          answer(token, groups.on(request, now), out);
        }
      }
    }
    return out;
  }

  private void answer(long token, GroupResponse response, List<GroupEffect> out) {
    if (committed == enqueued) {
      out.add(new Reply(token, response));
    } else {
      waiting.add(new Waiting(enqueued, token, response));
      append(out);
    }
  }

  private GroupResponse overloaded() {
    return new Failed(
        ErrorCode.REQUEST_TIMED_OUT,
        "%d requests are already waiting for the group coordinator's log; try again later"
            .formatted(settings.maxPendingReplies()));
  }

  private GroupResponse notCoordinator() {
    return new Failed(
        ErrorCode.NOT_COORDINATOR,
        "this broker is no longer the group's coordinator; find the leader of the group's partition of the"
            + " internal topic");
  }

  /** Sets all existing topics by name. */
  public List<GroupEffect> topicsChanged(Map<String, TopicPartitions> topics) {
    List<GroupEffect> out = new ArrayList<>();
    groups.topicsChanged(topics, phase == Phase.ACTIVE);
    append(out);
    return out;
  }

  /**
   * @param timeMs milliseconds since the epoch; if the clock jumps ahead, offsets expire too early,
   *     without other effects
   */
  public List<GroupEffect> timePassed(long now, long timeMs) {
    List<GroupEffect> out = new ArrayList<>();
    if (retryAt <= now && !inFlight.isEmpty()) {
      retryAt = Long.MAX_VALUE;
      out.add(new Append(inFlight));
    }
    if (phase == Phase.ACTIVE) {
      groups.timePassed(now, timeMs);
      append(out);
    }
    return out;
  }

  /**
   * Stops the coordinator, because another one has replaced it or the result of the last append is
   * unknown.
   */
  public List<GroupEffect> stop() {
    List<GroupEffect> out = new ArrayList<>();
    phase = Phase.STOPPED;
    waiting.forEach(each -> out.add(new Reply(each.token(), notCoordinator())));
    waiting.clear();
    unwritten.clear();
    inFlight = List.of();
    return out;
  }

  private void write(Supplier<GroupRecord> record) {
    unwritten.add(record);
    enqueued++;
  }

  private void append(List<GroupEffect> out) {
    if (phase != Phase.ACTIVE || !inFlight.isEmpty()) {
      return;
    }
    rewrite.nextBatch(groups.ids());
    List<GroupRecord> records = new ArrayList<>();
    // Half of each batch is reserved for the rewrite, so that it always finishes, even under
    // load.
    int bytes = rewriteUpTo(settings.appendBytes() / 2, records);
    inFlightCount = 0;
    while (!unwritten.isEmpty() && bytes < settings.appendBytes() && records.size() < MAX_RECORDS) {
      GroupRecord record = unwritten.poll().get();
      records.add(record);
      bytes += record.estimatedBytes();
      inFlightCount++;
    }
    if (!records.isEmpty()) {
      inFlight = records;
      out.add(new Append(records));
    }
  }

  private int rewriteUpTo(int maxBytes, List<GroupRecord> records) {
    int bytes = 0;
    while (rewrite.hasNext() && bytes < maxBytes && records.size() < MAX_RECORDS / 2) {
      for (GroupRecord record : groups.wholeState(rewrite.next())) {
        records.add(record);
        bytes += record.estimatedBytes();
      }
    }
    return bytes;
  }
}
