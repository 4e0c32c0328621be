package io.tidemark.filesystems;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.typed.ActorSystem;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkAdmin;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.Tidemark;
import io.tidemark.common.IsolationLevel;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Writes numbered records of different sizes to one partition. */
final class TopicWriter implements NumberWriter {
  enum Topic {
    REPLICATED,
    /** Has one partition on each node, so that no other replica can hide a loss. */
    UNREPLICATED,
    COMPACTED,
    /** Has its old records deleted regularly. */
    TRIMMED
  }

  private static final int KEYS = 20;
  private static final int RECORDS_BETWEEN_CLEANUPS = 70;
  private static final int PADDING_STEP = 400;

  private final Topic topic;
  private final int partition;
  private final AtomicLong lastNumber = new AtomicLong();
  private final AtomicLong deletedBelow = new AtomicLong();

  private TopicWriter(Topic topic, int partition) {
    this.topic = topic;
    this.partition = partition;
  }

  /** Creates the topic, and returns a writer for each of its partitions. */
  static List<TopicWriter> create(Topic topic, TidemarkTestKit cluster) {
    int nodes = cluster.ids().size();
    int partitions = topic == Topic.UNREPLICATED ? nodes : 1;
    int replicas = topic == Topic.UNREPLICATED ? 1 : nodes;
    var configs = Map.of("cleanup-policy", topic == Topic.COMPACTED ? "compact" : "delete");
    InProcessNodes.await(cluster.client().createTopic(topic.name(), partitions, replicas, configs));
    return IntStream.range(0, partitions).mapToObj(it -> new TopicWriter(topic, it)).toList();
  }

  @Override
  public String name() {
    return "topic " + topic + "-" + partition;
  }

  @Override
  public Supplier<CompletionStage<Long>> connect(ActorSystem<Void> node) {
    TidemarkClient client = Tidemark.get(node).client();
    Producer<String, String> producer =
        Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()));
    return () -> {
      long number = lastNumber.incrementAndGet();
      int key = (int) (number % KEYS);
      String value = prefix() + number + " ".repeat(key * PADDING_STEP);
      return producer
          .send(new ProducerRecord<>(topic.name(), partition, "key-" + key, value))
          .thenApply(
              stored -> {
                if (number % RECORDS_BETWEEN_CLEANUPS == 0) {
                  startCleanup(client.admin(), number, stored.offset());
                }
                return number;
              });
    };
  }

  private String prefix() {
    return partition + ":";
  }

  private void startCleanup(TidemarkAdmin admin, long number, long offset) {
    if (topic == Topic.COMPACTED) {
      admin.compact(topic.name());
    } else if (topic == Topic.TRIMMED) {
      deletedBelow.set(number);
      admin.deleteRecords(topic.name(), partition, offset);
    }
  }

  @Override
  public LongPredicate readBack(TidemarkTestKit cluster) {
    cluster.awaitInSync(topic.name());
    List<Long> numbers =
        cluster.read(topic.name(), Deserializer.string(), IsolationLevel.READ_UNCOMMITTED).stream()
            .filter(value -> value.startsWith(prefix()))
            .map(value -> Long.valueOf(value.substring(prefix().length()).strip()))
            .toList();
    assertThat(numbers).as(name()).isSorted().doesNotHaveDuplicates();
    NavigableSet<Long> stored = new TreeSet<>(numbers);
    if (topic == Topic.COMPACTED) {
      return number -> stored.tailSet(number).stream().anyMatch(it -> it % KEYS == number % KEYS);
    }
    return number -> number < deletedBelow.get() || stored.contains(number);
  }
}
