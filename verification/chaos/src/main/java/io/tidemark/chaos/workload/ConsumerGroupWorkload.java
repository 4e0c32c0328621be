package io.tidemark.chaos.workload;

import static io.tidemark.chaos.workload.CheckedTopic.PARTITIONS;
import static io.tidemark.internal.cli.local.BlockingRequests.await;

import akka.stream.RestartSettings;
import akka.stream.javadsl.Sink;
import io.tidemark.bench.workload.RepeatingTask;
import io.tidemark.client.CommittableMessage;
import io.tidemark.client.Consumer;
import io.tidemark.client.Producer;
import io.tidemark.client.Subscriptions;
import io.tidemark.internal.cli.local.ProcessCluster;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

/**
 * The chaos test's workload for consumer groups, which checks that a group of two Tidemark
 * consumers misses no record. One member is replaced every few seconds, so that faults coincide
 * with rebalances and new members have to resume from committed offsets. The reported latency is
 * the time from sending a record until its offset is committed.
 */
final class ConsumerGroupWorkload implements ChaosWorkload {
  private static final Duration RESTART_PAUSE = Duration.ofMillis(200);
  private static final int MEMBERS = 2;
  private static final int COMMITS_IN_FLIGHT = 1_000;

  private final Deque<Consumer.DrainingControl<?>> members = new ArrayDeque<>();
  private volatile String skippedKey = "";
  private ProcessCluster cluster;
  private OperationTimeline timeline;
  private CheckedTopic topic;
  private Producer<String, String> producer;
  private RepeatingTask writer;
  private RepeatingTask replacer;

  @Override
  public String name() {
    return "groups";
  }

  @Override
  public void start(ProcessCluster startedCluster, OperationTimeline operationTimeline)
      throws Exception {
    cluster = startedCluster;
    timeline = operationTimeline;
    topic = new CheckedTopic(cluster, name());
    producer = Producer.create(CheckedTopic.producerSettings(cluster));
    writer = new RepeatingTask(name(), Duration.ofMillis(100), this::write);
    members.add(startMember());
    replacer = new RepeatingTask("members", Duration.ofSeconds(7), this::replaceOldestMember);
  }

  private synchronized void write() {
    IntStream.range(0, PARTITIONS)
        .forEach(it -> topic.sendNext(producer, it, timeline, sentAt -> {}));
  }

  private void replaceOldestMember() {
    if (members.size() == MEMBERS) {
      members.remove().drainAndShutdown();
    }
    members.add(startMember());
  }

  private Consumer.DrainingControl<?> startMember() {
    return Consumer.restartOnFailures(
            RestartSettings.create(RESTART_PAUSE, RESTART_PAUSE, 0),
            () ->
                Consumer.committableSource(
                        CheckedTopic.consumerSettings(cluster).withGroupId(name()),
                        Subscriptions.topics(name()))
                    .mapAsync(COMMITS_IN_FLIGHT, this::handleMessage))
        .toMat(Sink.ignore(), Consumer::createDrainingControl)
        .run(cluster.system());
  }

  private CompletionStage<Boolean> handleMessage(CommittableMessage<String, String> message) {
    if (!message.record().key().equals(skippedKey)) {
      topic.recordDelivery(message.record());
    }
    return message
        .committableOffset()
        .commit()
        .whenComplete((done, failure) -> timeline.recordFailureIfPresent(failure))
        .thenApply(
            done -> {
              timeline.recordSuccess(
                  message.record().partition(), Long.parseLong(message.record().value()));
              return true;
            });
  }

  /**
   * Sends a record whose offset the consumer commits without recording its delivery, so that the
   * check must report it as missed.
   */
  @Override
  public synchronized void plantViolations() throws Exception {
    int sequenceNumber = topic.history(0).nextSequenceNumber();
    skippedKey = String.valueOf(sequenceNumber);
    await(producer.send(topic.newRecord(0, sequenceNumber)));
  }

  @Override
  public void stopAndCheck(ViolationLog violations) throws Exception {
    writer.stop();
    replacer.stop();
    await(producer.close());
    topic.check(violations);
    for (Consumer.DrainingControl<?> member : members) {
      await(member.drainAndShutdown());
    }
  }
}
