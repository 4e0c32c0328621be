package io.tidemark.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.client.internal.producer.ProducerModel;
import io.tidemark.jvm.Seeds;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * The producer's core against a model of what it promises. Longer, or again: {@code
 * -Dtidemark.producer.rounds=10000 -Dtidemark.producer.seed=<seed>}.
 */
class ProducerModelTest {
  private static final long SEED = Seeds.fromProperty("tidemark.producer.seed");
  private static final int ROUNDS = Integer.getInteger("tidemark.producer.rounds", 300);
  private static final int STEPS = 600;

  @Test
  void records_are_written_once_and_in_order_and_every_send_gets_a_result_under_any_fault() {
    System.out.println("ProducerModelTest: -Dtidemark.producer.seed=" + SEED);
    Random seeds = new Random(SEED);
    int acknowledged = 0;
    int failed = 0;
    int rejected = 0;
    int failedAsInvalid = 0;
    for (int round = 0; round < ROUNDS; round++) {
      ProducerModel model = new ProducerModel(seeds.nextLong());
      try {
        for (int step = 0; step < STEPS; step++) {
          model.step();
        }
        model.heal();
        model.check();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed %s, round %s".formatted(SEED, round), e);
      }
      acknowledged += model.acknowledged;
      failed += model.failed;
      rejected += model.rejected;
      failedAsInvalid += model.failedAsInvalid;
    }
    String done =
        "acknowledged %s, failed %s, refused %s".formatted(acknowledged, failed, rejected);
    System.out.println(done);
    assertThat(acknowledged).as(done).isGreaterThan(ROUNDS);
    assertThat(failed).as(done).isGreaterThan(ROUNDS);
    assertThat(rejected).as(done).isGreaterThan(0);
    assertThat(failedAsInvalid).isGreaterThan(ROUNDS);
  }
}
