package io.tidemark.internal.kafka.group;

import static io.tidemark.internal.kafka.ThreeBrokers.uniqueName;
import static io.tidemark.internal.kafka.ThreeBrokers.until;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.kafka.ThreeBrokers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Kafka's consumers do not notice a deployment of the application that contains the brokers. */
@Tag("long")
class RollingRestartTest {
  @RegisterExtension static final ThreeBrokers BROKERS = new ThreeBrokers();

  private static final int PARTITIONS = 4;

  /** The two members of each group. */
  private static final List<List<String>> GROUPS =
      List.of(
          List.of("classic", "classic"),
          List.of("cooperative", "cooperative"),
          List.of("consumer", "consumer"),
          List.of("classic", "consumer"));

  private final Queue<String> disturbances = new ConcurrentLinkedQueue<>();
  private final Map<String, Set<String>> committed = new ConcurrentHashMap<>();
  private final List<Member> members = new ArrayList<>();
  private volatile boolean isWatched;
  private volatile boolean ends;

  /** Polls and commits on a thread of its own. */
  private final class Member extends Thread implements ConsumerRebalanceListener {
    private final String group;
    private final String topic;
    private final KafkaConsumer<String, String> consumer;
    private volatile int partitions;

    Member(String group, String kind, String topic) {
      super(group + "-" + kind);
      this.group = group;
      this.topic = topic;
      this.consumer =
          kind.equals("cooperative")
              ? BROKERS.consumer(
                  group,
                  "classic",
                  "partition.assignment.strategy",
                  CooperativeStickyAssignor.class.getName())
              : BROKERS.consumer(group, kind);
    }

    @Override
    public void run() {
      try (consumer) {
        consumer.subscribe(List.of(topic), this);
        while (!ends) {
          var records = consumer.poll(Duration.ofMillis(100));
          partitions = consumer.assignment().size();
          if (!records.isEmpty()) {
            consumer.commitSync();
          }
          for (var record : records) {
            if (!committed.get(group).add(record.partition() + "@" + record.offset())) {
              disturbances.add(getName() + " read twice: " + record);
            }
          }
        }
      } catch (RuntimeException e) {
        disturbances.add(getName() + " threw " + e);
      }
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> revoked) {
      onPartitionsAssigned(revoked);
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> changed) {
      if (isWatched) {
        disturbances.add(getName() + " was in a rebalance of " + changed);
      }
    }
  }

  @Test
  @Timeout(300)
  void a_rolling_restart_causes_no_exception_no_rebalance_and_no_record_twice() throws Exception {
    var kit = BROKERS.kit();
    String topic = BROKERS.topic(PARTITIONS);
    for (List<String> kinds : GROUPS) {
      String group = uniqueName();
      committed.put(group, ConcurrentHashMap.newKeySet());
      kinds.forEach(kind -> members.add(new Member(group, kind, topic)));
    }
    members.forEach(Thread::start);
    try {
      until(() -> members.stream().allMatch(it -> it.partitions == PARTITIONS / 2));
      isWatched = true;
      int written = 0;
      for (int id : ThreeBrokers.IDS) {
        written = writeWhile(topic, written, () -> kit.stop(id));
        written = writeWhile(topic, written, () -> kit.restart(id));
        kit.awaitInSync(topic);
        kit.awaitInSync(ThreeBrokers.GROUPS);
      }
    } finally {
      isWatched = false;
      ends = true;
      for (Member member : members) {
        member.join();
      }
    }

    assertEquals(List.of(), List.copyOf(disturbances));
  }

  /** Returns the number of all records, when each group has committed them. */
  private int writeWhile(String topic, int before, Runnable change) throws Exception {
    int[] written = {before};
    try (var producer = BROKERS.producer()) {
      var changing = CompletableFuture.runAsync(change);
      until(
          () -> {
            boolean isLast = changing.isDone();
            IntStream.range(0, PARTITIONS)
                .mapToObj(it -> new ProducerRecord<String, String>(topic, it, null, "v"))
                .forEach(it -> producer.send(it, this::onCompletion));
            written[0] += PARTITIONS;
            return isLast;
          });
      changing.get();
    }
    try {
      until(
          () ->
              !disturbances.isEmpty()
                  || committed.values().stream().allMatch(it -> it.size() == written[0]));
    } catch (ConditionTimeoutException e) {
      throw new AssertionError(written[0] + " records were written, but " + progress(), e);
    }
    return written[0];
  }

  private void onCompletion(RecordMetadata record, Exception failure) {
    if (failure != null) {
      disturbances.add("the producer failed with " + failure);
    }
  }

  /** What each member's group has committed, and where in Kafka's consumer the member is. */
  private List<String> progress() {
    return members.stream()
        .map(
            it ->
                "%s has %s, in %s"
                    .formatted(
                        it.getName(),
                        committed.get(it.group).size(),
                        Arrays.stream(it.getStackTrace())
                            .filter(frame -> frame.getClassName().endsWith(".KafkaConsumer"))
                            .map(StackTraceElement::getMethodName)
                            .findFirst()
                            .orElse("no call")))
        .toList();
  }
}
