package io.tidemark.client.internal.transport;

import static io.tidemark.client.ClientFixtures.allInSync;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.TestInbox;
import akka.actor.typed.ActorRef;
import io.tidemark.client.internal.transport.ParkedFetchWatcher.ParkedFetch;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class ParkedFetchWatcherTest {
  private static final List<Integer> REPLICAS = List.of(1, 2);
  private static final String NO_TOPIC = "";

  private final List<PartitionState> partitions =
      new ArrayList<>(List.of(allInSync(REPLICAS, 1, 0), allInSync(REPLICAS, 2, 0)));
  private final List<String> lookups = new ArrayList<>();
  private final List<Integer> disconnectedPartitions = new ArrayList<>();
  private final Deque<Runnable> rounds = new ArrayDeque<>();
  private final ParkedFetchWatcher watcher = new ParkedFetchWatcher(new Brokers(), rounds::add);
  private int readerCount;
  private long metadataOffset = 10;
  private long closedConnectionsToBroker1;

  private final class Brokers implements ParkedFetchWatcher.Network {
    @Override
    public CompletionStage<TopicDescribed> describeBrokers() {
      return describeTopic(NO_TOPIC);
    }

    @Override
    public CompletionStage<TopicDescribed> describeTopic(String topic) {
      lookups.add(topic);
      return completedFuture(describe(topic));
    }

    @Override
    public long messageLossCount(String address) {
      return address.equals("broker-1") ? closedConnectionsToBroker1 : 0;
    }

    @Override
    public void deliver(TopicDescribed topic, ActorRef<TopicDescribed> reader) {
      reader.tell(topic);
    }
  }

  private TopicDescribed describe(String topic) {
    return new TopicDescribed(
        ErrorCode.NONE,
        topic,
        new UUID(7, topic.hashCode()),
        /* maxBatchBytes= */ 0,
        List.copyOf(partitions),
        Map.of(1, "broker-1", 2, "broker-2"),
        /* unfenced= */ REPLICAS,
        /* controllerId= */ 1,
        metadataOffset);
  }

  private ParkedFetch fetchOf(String topic, int partition) {
    return new ParkedFetch(
        topic,
        PartitionView.of(describe(topic), partition),
        metadataOffset,
        partitions.get(partition).leader(),
        () -> disconnectedPartitions.add(partition));
  }

  private TestInbox<TopicDescribed> watch(ParkedFetch fetch) {
    TestInbox<TopicDescribed> reader = TestInbox.create("reader-" + readerCount++);
    watcher.watch(reader.getRef(), fetch);
    return reader;
  }

  /** Runs a round, and returns the topics that it has looked up. */
  private List<String> runRound() {
    lookups.clear();
    rounds.remove().run();
    return List.copyOf(lookups);
  }

  @Test
  void idle_readers_of_many_topics_cost_one_request_in_each_round() {
    for (int i = 0; i < 1_000; i++) {
      watch(fetchOf("topic-" + i, 0));
    }
    assertThat(runRound()).hasSize(1_000);

    assertThat(runRound()).containsExactly(NO_TOPIC);
    assertThat(rounds).hasSize(1);
  }

  @Test
  void a_new_leader_wakes_only_the_readers_of_its_partition_until_they_know_that_leader() {
    TestInbox<TopicDescribed> moved = watch(fetchOf("orders", 0));
    TestInbox<TopicDescribed> other = watch(fetchOf("orders", 1));
    runRound();
    partitions.set(0, allInSync(REPLICAS, 2, 1));
    metadataOffset++;

    runRound();
    runRound();
    watcher.watch(moved.getRef(), fetchOf("orders", 0));
    runRound();

    assertThat(moved.getAllReceived()).containsExactly(describe("orders"), describe("orders"));
    assertThat(other.hasMessages()).isFalse();
  }

  @Test
  void an_unrelated_change_causes_one_lookup_even_if_the_reader_parks_further_fetches() {
    ParkedFetch fetch = fetchOf("orders", 0);
    TestInbox<TopicDescribed> reader = watch(fetch);
    runRound();
    metadataOffset++;

    assertThat(runRound()).containsExactly(NO_TOPIC, "orders");
    watcher.watch(reader.getRef(), fetch);
    assertThat(runRound()).containsExactly(NO_TOPIC);
    assertThat(reader.hasMessages()).isFalse();
  }

  @Test
  void a_change_is_noticed_in_a_metadata_log_that_has_become_shorter() {
    TestInbox<TopicDescribed> reader = watch(fetchOf("orders", 1));
    runRound();
    partitions.removeLast();
    metadataOffset = 3;

    runRound();

    assertThat(reader.getAllReceived()).containsExactly(describe("orders"));
  }

  @Test
  void a_closed_connection_is_reported_once_to_the_readers_of_its_broker() {
    closedConnectionsToBroker1 = 4;
    watch(fetchOf("orders", 0));
    watch(fetchOf("orders", 1));
    runRound();
    assertThat(disconnectedPartitions).isEmpty();
    closedConnectionsToBroker1++;

    runRound();
    runRound();

    assertThat(disconnectedPartitions).containsExactly(0);
  }

  @Test
  void the_rounds_end_with_the_last_watch_and_begin_again_with_the_next() {
    watcher.unwatch(watch(fetchOf("orders", 0)).getRef());

    assertThat(runRound()).isEmpty();
    assertThat(rounds).isEmpty();
    watch(fetchOf("orders", 0));
    assertThat(rounds).hasSize(1);
  }
}
