package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.partition.ScenarioBatches.TIMESTAMP;
import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.metadata.TopicRestoreState;
import io.tidemark.internal.partition.ScenarioBatches;
import io.tidemark.internal.partition.ScenarioTopics;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.leader.FollowerProgress;
import io.tidemark.internal.replication.leader.LeaderCore;
import io.tidemark.internal.replication.throttle.TokenBucket;
import io.tidemark.internal.retry.RequestIdGenerator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The log, the ISR and the clock of a partition's leader, for tests of a single part of that
 * leader. Unlike {@link ReplicaScenario}, it runs no followers and no timers, so a test sees
 * exactly the effects and deadlines of the part that it calls. All replicas begin in the ISR.
 */
final class LeaderFixture {
  static final int LEADER = 1;
  static final int B = 2;
  static final int C = 3;
  static final int EPOCH = 1;
  static final long BROKER_EPOCH = 7;
  static final int MAX_BATCH_BYTES = 1 << 20;

  /** The size of each batch that {@link #append} writes. */
  static final int BATCH_BYTES = ScenarioBatches.batch("m").remaining();

  final RequestIdGenerator requestIds = new RequestIdGenerator(1);
  final LogWriter writer = new LogWriter(LogState.EMPTY);
  final InSyncReplicas isr;
  final PartitionFetchPolicy fetchPolicy;
  final LeaderCore leader;

  private final List<Integer> replicas;
  private final Map<Integer, PartitionView.Peer> peers = new HashMap<>();
  private ReplicaTopicConfig topic =
      ScenarioTopics.keepingAll(/* minInsyncReplicas= */ 1, MAX_BATCH_BYTES);
  private TopicRestoreState restore = TopicRestoreState.NONE;
  private ReplicaStep step = new ReplicaStep(HOURS.toNanos(1));
  private int partitionEpoch;
  private long nextToken;

  LeaderFixture(Integer... followers) {
    replicas = Stream.concat(Stream.of(LEADER), Stream.of(followers)).toList();
    for (int follower : followers) {
      peers.put(
          follower, new PartitionView.Peer(BROKER_EPOCH, /* eligible= */ true, /* rack= */ ""));
    }
    isr =
        new InSyncReplicas(
            LEADER, viewOf(nextState(replicas, List.of())), ReplicaSettings.DEFAULT, requestIds);
    fetchPolicy = new PartitionFetchPolicy(isr, new TokenBucket(0));
    leader =
        new LeaderCore(
            new FetchResponse.CurrentLeader(LEADER, EPOCH),
            writer,
            isr,
            fetchPolicy,
            /* highWatermark= */ 0);
    for (int follower : followers) {
      leader.followers().put(follower, FollowerProgress.initial(now(), /* inSync= */ true));
    }
    leader.start(step);
    flush();
    leader.markEpochStarted();
  }

  private PartitionState nextState(List<Integer> inSync, List<Integer> elr) {
    return new PartitionState(
        replicas, inSync, elr, LEADER, EPOCH, partitionEpoch++, /* recovering= */ false);
  }

  private PartitionView viewOf(PartitionState state) {
    return new PartitionView(PARTITION, state, BROKER_EPOCH, /* rack= */ "", topic, peers, restore);
  }

  void setIsr(Integer... members) {
    setIsrAndElr(List.of(members), List.of());
  }

  void setIsrAndElr(List<Integer> inSync, List<Integer> elr) {
    isr.applyPartitionChange(viewOf(nextState(inSync, elr)));
  }

  void setTopic(ReplicaTopicConfig config) {
    topic = config;
    isr.applyBrokerChange(viewOf(isr.view().state()));
  }

  void setMinIsr(int members) {
    setTopic(ScenarioTopics.keepingAll(members, MAX_BATCH_BYTES));
  }

  void setRestore(TopicRestoreState state) {
    restore = state;
    isr.applyBrokerChange(viewOf(isr.view().state()));
  }

  void setPeer(int follower, PartitionView.Peer peer) {
    peers.put(follower, peer);
    isr.applyBrokerChange(viewOf(isr.view().state()));
  }

  /** Returns the step that has the current time, and all effects that have not been drained. */
  ReplicaStep step() {
    return step;
  }

  long now() {
    return step.now();
  }

  /** Returns the clock's value, in nanoseconds, after this many more milliseconds. */
  long inMs(long millis) {
    return now() + MILLISECONDS.toNanos(millis);
  }

  void advanceMs(long millis) {
    ReplicaStep later = new ReplicaStep(inMs(millis));
    step.effects().forEach(later::add);
    step = later;
  }

  long endOffset() {
    return writer.log().endOffset();
  }

  /** Durably appends this many records, each in a batch of its own. */
  void append(int records) {
    for (int i = 0; i < records; i++) {
      write(
          new LogEvent.BatchesAppended(
                  ScenarioBatches.storedBatch(EPOCH, endOffset(), "m"), leader.highWatermark())
              .withWriteTime(ScenarioBatches.TIMESTAMP));
    }
  }

  void write(LogEvent event) {
    writer.write(event, step);
    flush();
  }

  /** Completes all log writes, and updates the high watermark. */
  void flush() {
    while (writer.isBusy()) {
      LogEvent event = drain(ReplicaEffect.Persist.class).get(0).event();
      writer.completeWrite(writer.log().apply(event), step);
    }
    leader.advanceHighWatermark(step);
  }

  /**
   * Lets a follower acknowledge the records below the offset, and the leader's log start offset.
   */
  void fetch(int follower, long offset) {
    var fetcher =
        new Fetcher.Follower(
            follower,
            BROKER_EPOCH,
            /* directoryId= */ null,
            offset,
            leader.startOffset(),
            /* highWatermark= */ 0,
            /* parked= */ false,
            /* hasWaitingConsumers= */ false,
            /* offsetsOnly= */ false);
    FetchRequest request =
        FetchRequest.of(fetcher, PARTITION, EPOCH, offset, /* maxWaitMs= */ 0, MAX_BATCH_BYTES)
            .withLastFetchedEpoch(EPOCH);
    assertTrue(leader.handleFollowerFetch(nextToken++, request, fetcher, step));
  }

  /** Gives a client's request a new token. */
  ReplicaInput.RequestReceived receive(ReplicaRequest<?> request) {
    return new ReplicaInput.RequestReceived(nextToken++, request, /* internal= */ false, TIMESTAMP);
  }

  /** Removes and returns the effects of this type. */
  <T extends ReplicaEffect> List<T> drain(Class<T> type) {
    List<T> found = step.effects().stream().filter(type::isInstance).map(type::cast).toList();
    step.effects().removeIf(type::isInstance);
    return found;
  }

  /** Returns the request's response, or null if it still waits. Fails if there are several. */
  ReplicaResponse responseTo(long token) {
    ReplicaResponse found = null;
    for (ReplicaEffect effect : step.effects()) {
      if (effect instanceof ReplicaEffect.Respond respond && respond.token() == token) {
        assertNull(found, "the request got more than one response");
        found = respond.response();
      }
    }
    return found;
  }

  ErrorCode errorOf(long token) {
    ReplicaResponse response = responseTo(token);
    assertNotNull(response, "the request got no response");
    return response.error();
  }
}
