package io.tidemark.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.LoggingTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.stream.KillSwitches;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.internal.consumer.ActiveCommitterCount;
import io.tidemark.client.internal.consumer.OffsetGapDetector;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.serialization.Deserializer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class CommitterTest {
  private static final UUID TOPIC = new UUID(7, 7);
  private static final String LONG_TIMEOUTS =
      "akka.actor.testkit.typed { single-expect-default = 60 s, filter-leeway = 60 s }";

  private final ActiveCommitterCount committers = new ActiveCommitterCount();
  private final OffsetGapDetector gapDetector = new OffsetGapDetector();
  private ActorTestKit kit;
  private TidemarkClient client;
  private TestProbe<ConsumerActor.Command> consumer;
  private ConsumerHandle handle;

  @BeforeEach
  void startConsumer() {
    kit = ActorTestKit.create("client", FakeBroker.config(LONG_TIMEOUTS));
    client = new FakeBroker(kit.system(), 1).client(kit.system());
    consumer = kit.createTestProbe();
    handle =
        new ConsumerHandle(
            new ConsumerActor.Mailbox(consumer.ref(), committers),
            new CompletableFuture<>(),
            ConsumerSettings.create(client, Deserializer.byteBuffer(), Deserializer.byteBuffer()),
            null);
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private static <T> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
  }

  private static CommittedOffset positionAfter(int partition, long offset) {
    return new CommittedOffset(new PartitionId(TOPIC, partition), offset + 1, 0);
  }

  private CommittableOffset consumed(int partition, long offset) {
    return new CommittableOffset(
        new TopicPartition("orders", partition),
        offset,
        positionAfter(partition, offset),
        handle,
        gapDetector);
  }

  @Test
  void offsets_that_arrive_during_a_commit_are_committed_right_after_it() throws Exception {
    var stream =
        Source.range(0, 104)
            .map(offset -> consumed(0, offset))
            .watchTermination(Keep.right())
            .via(Committer.batchFlow(CommitterSettings.create(client).withMaxBatch(10)))
            .map(CommittableOffsetBatch::size)
            .toMat(Sink.seq(), Keep.both())
            .run(kit.system());

    var first = consumer.expectMessageClass(ConsumerActor.Commit.class);
    get(stream.first());
    first.result().complete(Done.getInstance());
    var second = consumer.expectMessageClass(ConsumerActor.Commit.class);
    second.result().complete(Done.getInstance());

    assertEquals(List.of(positionAfter(0, 9)), first.offsets());
    assertEquals(List.of(positionAfter(0, 104)), second.offsets());
    assertEquals(List.of(10, 95), get(stream.second()));
  }

  @Test
  void a_pending_commit_fails_when_its_consumer_stops() throws Exception {
    var commit = consumed(0, 0).commit();

    handle.terminated().complete(Done.getInstance());

    String error = get(commit.handle((done, failure) -> failure.toString()));
    assertThat(error).contains("has already stopped");
  }

  private static void assertRejectedForGap(CompletionStage<Done> commit) {
    assertThatThrownBy(() -> get(commit))
        .hasCauseInstanceOf(IllegalStateException.class)
        .hasMessageContaining("parallel mapAsync");
  }

  private List<CommittedOffset> nextCommit() {
    return consumer.expectMessageClass(ConsumerActor.Commit.class).offsets();
  }

  @Test
  void a_commit_before_that_of_an_earlier_record_fails_and_can_be_repeated_after_it() {
    CommittableOffset slow = consumed(0, 0);
    CommittableOffset fast = consumed(0, 1);

    assertRejectedForGap(fast.commit());
    slow.commit();
    fast.commit();

    assertEquals(List.of(positionAfter(0, 0)), nextCommit());
    assertEquals(List.of(positionAfter(0, 1)), nextCommit());
  }

  @Test
  void a_batch_is_not_committed_before_an_earlier_batch_or_with_a_gap_inside() {
    var slow = CommittableOffsetBatch.of(List.of(consumed(0, 0), consumed(0, 1)));
    var fast = CommittableOffsetBatch.of(List.of(consumed(0, 2), consumed(0, 3)));
    CommittableOffset beforeGap = consumed(0, 4);
    consumed(0, 5);
    var incomplete = CommittableOffsetBatch.of(List.of(beforeGap, consumed(0, 6)));

    assertRejectedForGap(fast.commit());
    slow.commit();
    fast.commit();
    assertRejectedForGap(incomplete.commit());
    incomplete.commitAllowingGaps();

    assertEquals(List.of(positionAfter(0, 1)), nextCommit());
    assertEquals(List.of(positionAfter(0, 3)), nextCommit());
    assertEquals(List.of(positionAfter(0, 6)), nextCommit());
  }

  @Test
  void a_batch_commits_the_furthest_offset_of_each_partition() {
    CommittableOffsetBatch.of(
            List.of(consumed(0, 4), consumed(0, 5), consumed(1, 8), consumed(1, 7), consumed(0, 3)))
        .commit();

    var commit = consumer.expectMessageClass(ConsumerActor.Commit.class);
    assertEquals(Set.of(positionAfter(0, 5), positionAfter(1, 8)), Set.copyOf(commit.offsets()));
  }

  @Test
  void a_slow_commit_backpressures_the_stream_at_a_hundred_times_max_batch() throws Exception {
    CompletableFuture<Void> isFull = new CompletableFuture<>();
    var sizes =
        Source.range(1, 250)
            .map(
                offset -> {
                  if (offset == 202) {
                    isFull.complete(null);
                  }
                  return consumed(0, offset);
                })
            .via(Committer.batchFlow(CommitterSettings.create(client).withMaxBatch(2)))
            .map(CommittableOffsetBatch::size)
            .runWith(Sink.seq(), kit.system());

    get(isFull);
    for (int commit = 0; commit < 2; commit++) {
      consumer.expectMessageClass(ConsumerActor.Commit.class).result().complete(Done.getInstance());
    }
    var last = consumer.expectMessageClass(ConsumerActor.Commit.class);
    last.result().complete(Done.getInstance());

    assertEquals(List.of(positionAfter(0, 250)), last.offsets());
    assertEquals(List.of(2, 200, 48), get(sizes));
  }

  @Test
  void a_batch_that_stays_small_is_committed_after_max_interval() {
    Source.single(consumed(0, 7))
        .concat(Source.never())
        .runWith(
            Committer.sink(CommitterSettings.create(client).withMaxInterval(Duration.ofMillis(10))),
            kit.system());

    assertEquals(
        List.of(positionAfter(0, 7)),
        consumer.expectMessageClass(ConsumerActor.Commit.class).offsets());
  }

  @Test
  void a_cancelled_committer_commits_its_open_batch() throws Exception {
    CompletableFuture<Void> hasFirst = new CompletableFuture<>();
    var stream =
        Source.range(0, 1)
            .filter(offset -> offset == 0 || !hasFirst.complete(null))
            .map(offset -> consumed(0, offset))
            .concat(Source.never())
            .via(
                Committer.flow(
                    CommitterSettings.create(client).withMaxInterval(Duration.ofHours(1))))
            .viaMat(KillSwitches.single(), Keep.right())
            .to(Sink.ignore())
            .run(kit.system());
    get(hasFirst);

    stream.shutdown();

    assertEquals(
        List.of(positionAfter(0, 0)),
        consumer.expectMessageClass(ConsumerActor.Commit.class).offsets());
  }

  @Test
  void committers_count_as_finished_only_after_at_least_one_has_registered_and_all_have_stopped() {
    assertFalse(committers.haveAllStopped());
    var stages = List.of(new CommitterRegistration(), new CommitterRegistration());
    stages.forEach(it -> it.registerConsumerOf(consumed(0, 0)));
    stages.forEach(it -> it.registerConsumerOf(consumed(1, 0)));
    stages.get(0).deregister();
    assertFalse(committers.haveAllStopped());

    stages.get(1).deregister();

    assertTrue(committers.haveAllStopped());
  }

  @Test
  void committing_an_offset_after_a_higher_offset_logs_a_warning() {
    CommittableOffset slow = consumed(0, 0);
    consumed(0, 1).commitAllowingGaps();

    LoggingTestKit.warn(slow + " is committed after").expect(kit.system(), slow::commit);
  }

  @Test
  void committing_each_offset_twice_logs_one_warning() {
    var parts =
        Source.range(0, 2)
            .map(offset -> consumed(0, offset))
            .mapConcat(it -> List.of(it, it))
            .to(Committer.sink(CommitterSettings.create(client)));

    LoggingTestKit.warn("is committed after").expect(kit.system(), () -> parts.run(kit.system()));
  }

  @Test
  void a_stream_that_allows_gaps_commits_past_dropped_messages() {
    Source.range(0, 2)
        .map(offset -> consumed(0, offset))
        .drop(2)
        .runWith(
            Committer.sink(CommitterSettings.create(client).withGapsAllowed().withMaxBatch(5)),
            kit.system());

    assertEquals(
        List.of(positionAfter(0, 2)),
        consumer.expectMessageClass(ConsumerActor.Commit.class).offsets());
  }
}
