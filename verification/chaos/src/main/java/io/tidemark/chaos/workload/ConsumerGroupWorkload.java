package io.tidemark.chaos.workload;

import static io.tidemark.chaos.workload.CheckedTopic.PARTITIONS;
import static io.tidemark.internal.cli.local.BlockingRequests.await;

import akka.stream.RestartSettings;
import akka.stream.javadsl.Sink;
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
  public void start(ProcessCluster started, OperationTimeline times) throws Exception {
    cluster = started;
    timeline = times;
    topic = new CheckedTopic(cluster, name());
    producer = Producer.create(CheckedTopic.producerSettings(cluster));
    writer = new RepeatingTask(name(), Duration.ofMillis(100), this::write);
    members.add(newMember());
    replacer = new RepeatingTask("members", Duration.ofSeconds(7), this::replaceOldest);
  }

  private synchronized void write() {
    IntStream.range(0, PARTITIONS)
        .forEach(it -> topic.sendNext(producer, it, timeline, sentAt -> {}));
  }

  private void replaceOldest() {
    if (members.size() == MEMBERS) {
      members.remove().drainAndShutdown();
    }
    members.add(newMember());
  }

  private Consumer.DrainingControl<?> newMember() {
    return Consumer.restartOnFailures(
            RestartSettings.create(RESTART_PAUSE, RESTART_PAUSE, 0),
            () ->
                Consumer.committableSource(
                        CheckedTopic.consumerSettings(cluster).withGroupId(name()),
                        Subscriptions.topics(name()))
                    .mapAsync(COMMITS_IN_FLIGHT, this::handle))
        .toMat(Sink.ignore(), Consumer::createDrainingControl)
        .run(cluster.system());
  }

  private CompletionStage<Boolean> handle(CommittableMessage<String, String> message) {
    if (!message.record().key().equals(skippedKey)) {
      topic.delivered(message.record());
    }
    return message
        .committableOffset()
        .commit()
        .whenComplete((done, failure) -> timeline.failedIf(failure))
        .thenApply(
            done -> {
              timeline.succeeded(
                  message.record().partition(), Long.parseLong(message.record().value()));
              return true;
            });
  }

  /** Sends a record whose offset the consumer commits without recording its delivery, so that the check must report it as missed. */
  @Override
  public synchronized void plant() throws Exception {
    int number = topic.history(0).next();
    skippedKey = String.valueOf(number);
    await(producer.send(topic.record(0, number)));
  }

  @Override
  public void stopAndCheck(ViolationLog findings) throws Exception {
    writer.stop();
    replacer.stop();
    await(producer.close());
    topic.check(findings);
    for (Consumer.DrainingControl<?> member : members) {
      await(member.drainAndShutdown());
    }
  }
}
