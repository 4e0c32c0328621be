package io.tidemark.internal.broker.actor;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.BehaviorTestKit;
import akka.actor.typed.javadsl.Behaviors;
import io.tidemark.internal.broker.BrokerEffect;
import io.tidemark.internal.log.repair.MissingRange;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.wire.BrokerMessage;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A broker with a slow disk, from which other brokers request the batches that they have lost. */
class LogFileEffectExecutorTest {
  private static final UUID ID = new UUID(7, 7);

  private final List<CompletableFuture<byte[]>> reads = new ArrayList<>();
  private LogFileEffectExecutor executor;

  @BeforeEach
  void createExecutor() {
    var disk =
        (LogFileOperations)
            Proxy.newProxyInstance(
                LogFileOperations.class.getClassLoader(),
                new Class<?>[] {LogFileOperations.class},
                (proxy, method, arguments) -> {
                  var read = new CompletableFuture<byte[]>();
                  reads.add(read);
                  return read;
                });
    BehaviorTestKit.create(
        Behaviors.<BrokerMessage>setup(
            context -> {
              executor = new LogFileEffectExecutor(1, disk, null, context, PartitionId::toString);
              return Behaviors.empty();
            }));
  }

  @Test
  void a_retried_range_request_starts_no_read_until_the_first_read_has_finished() {
    request(2, 0);
    request(2, 0);
    assertThat(reads).hasSize(1);

    reads.get(0).completeExceptionally(new IOException("the disk failed"));
    request(2, 0);
    assertThat(reads).hasSize(2);
  }

  @Test
  void a_request_for_the_same_range_from_another_broker_is_not_treated_as_a_retry() {
    request(2, 0);
    request(3, 0);

    assertThat(reads).hasSize(2);
  }

  @Test
  void the_number_of_running_reads_is_bounded() {
    for (int offset = 0; offset <= LogFileEffectExecutor.MAX_CONCURRENT_READS; offset++) {
      request(2, offset);
    }

    assertThat(reads).hasSize(LogFileEffectExecutor.MAX_CONCURRENT_READS);
  }

  private void request(int brokerId, long offset) {
    MetadataImage image =
        MetadataImage.EMPTY.apply(0, BrokerFixtures.registrationRecord(brokerId, ID, ID, "host:1"));
    executor.execute(
        new BrokerEffect.SupplyRange(
            new PartitionId(ID, 0),
            image.brokers().get(brokerId),
            new MissingRange(offset, offset + 1, /* epoch= */ 1),
            1 << 10));
  }
}
