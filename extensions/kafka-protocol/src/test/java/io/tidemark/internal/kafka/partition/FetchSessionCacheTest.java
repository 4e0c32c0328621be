package io.tidemark.internal.kafka.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.kafka.partition.FetchSessionCache.Admission;
import io.tidemark.internal.kafka.partition.FetchSessionCache.Admitted;
import io.tidemark.internal.kafka.partition.FetchSessionCache.Rejected;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.security.Caller;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.junit.jupiter.api.Test;

/** Tests who gets a fetch session, and for how long. */
class FetchSessionCacheTest {
  private static final Caller ALICE = new Caller(Caller.Kind.CLIENT, "alice", "host");
  private static final Rejected NOT_FOUND = new Rejected(Errors.FETCH_SESSION_ID_NOT_FOUND);
  private static final int TOO_MANY_PARTITIONS = 20_000;

  private final MemoryAccount memory =
      new MemoryBudget(64 << 20).open(MemoryCategory.REQUESTS, "port");
  private final FetchSessionCache cache =
      new FetchSessionCache(memory, new AtomicInteger()::incrementAndGet);
  private long nowNanos;

  private static FetchRequest request(int id, int epoch, int partitions) {
    var topic =
        new FetchTopic()
            .setTopic("orders")
            .setPartitions(
                IntStream.range(0, partitions)
                    .mapToObj(i -> new FetchPartition().setPartition(i))
                    .toList());
    return new FetchRequest(
        new FetchRequestData().setSessionId(id).setSessionEpoch(epoch).setTopics(List.of(topic)),
        (short) 12);
  }

  private Admission admit(int id, int epoch, int partitions) {
    return cache.admit(request(id, epoch, partitions), ALICE, nowNanos);
  }

  private int open(int partitions) {
    return ((Admitted) admit(0, 0, partitions)).sessionId();
  }

  @Test
  void another_user_or_host_can_neither_use_nor_close_a_session() {
    int id = open(1);

    for (Caller other :
        List.of(
            new Caller(Caller.Kind.CLIENT, "bob", "host"),
            new Caller(Caller.Kind.CLIENT, "alice", "elsewhere"))) {
      assertThat(cache.admit(request(id, 1, 0), other, nowNanos)).isEqualTo(NOT_FOUND);
      cache.admit(request(id, -1, 0), other, nowNanos);
    }

    assertThat(admit(id, 1, 0)).isInstanceOf(Admitted.class);
  }

  @Test
  void a_request_with_a_wrong_epoch_or_with_topic_ids_instead_of_names_is_rejected() {
    int id = open(1);
    var withTopicIds = new FetchRequest(request(id, 1, 0).data(), (short) 13);

    assertThat(admit(id, 2, 0)).isEqualTo(new Rejected(Errors.INVALID_FETCH_SESSION_EPOCH));
    assertThat(cache.admit(withTopicIds, ALICE, nowNanos))
        .isEqualTo(new Rejected(Errors.FETCH_SESSION_TOPIC_ID_ERROR));
  }

  @Test
  void a_full_cache_opens_no_session_until_unused_ones_have_expired() {
    int used = open(1);
    int unused = open(1);
    IntStream.range(2, FetchSessionCache.MAX_SESSIONS).forEach(_ -> open(1));
    nowNanos = FetchSessionCache.MAX_IDLE_NANOS - 1;
    admit(used, 1, 0);
    assertThat(open(1)).isZero();

    nowNanos++;

    assertThat(open(1)).isPositive();
    assertThat(admit(used, 2, 0)).isInstanceOf(Admitted.class);
    assertThat(admit(unused, 1, 0)).isEqualTo(NOT_FOUND);
  }

  @Test
  void a_session_that_exceeds_the_memory_limit_is_not_opened_or_is_closed_when_it_grows() {
    assertThat(open(TOO_MANY_PARTITIONS)).isZero();
    int id = open(1);
    assertThat(memory.bytes()).isPositive();

    assertThat(admit(id, 1, TOO_MANY_PARTITIONS)).isEqualTo(NOT_FOUND);

    assertThat(memory.bytes()).isZero();
  }

  @Test
  void an_idle_partition_is_read_again_regularly_only_from_a_follower() {
    FetchSession session = ((Admitted) admit(0, 0, 2)).session();
    List<SessionPartition> both = List.copyOf(session.pollDue(0));
    session.awaitChange(both.getFirst(), /* isAtFollower= */ false, _ -> () -> {});
    session.awaitChange(both.getLast(), /* isAtFollower= */ true, _ -> () -> {});

    assertThat(session.pollDue(FetchSession.FOLLOWER_READ_INTERVAL_NANOS - 1)).isEmpty();
    assertThat(session.pollDue(FetchSession.FOLLOWER_READ_INTERVAL_NANOS))
        .containsExactly(both.getLast());
  }
}
