package io.tidemark.internal.log.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.tidemark.common.Compression;
import io.tidemark.internal.record.ProducerIds;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProducersOfPrincipalsTest {
  private static RecordBatch batchOf(int principal, long producer) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 100);
    batch.setProducer(ProducerIds.of(principal, producer), (short) 0, 0);
    batch.append(/* timestamp= */ 0, /* key= */ null, /* value= */ null, List.of());
    return RecordBatch.at(batch.build(0, -1), 0);
  }

  @Test
  void a_principal_that_exceeds_the_producer_limit_evicts_only_its_own_producers() {
    RecordBatch victim = batchOf(1, 0);
    ProducerStates states = ProducerStates.EMPTY.append(victim, 0, 0);

    for (int i = 1; i < ProducerStates.MAX_PRODUCERS + 500; i++) {
      states = states.append(batchOf(2, i), i, i);
    }

    assertInstanceOf(ProducerStates.Verdict.Duplicate.class, states.check(victim));
    assertFalse(states.asMap().containsKey(ProducerIds.of(2, 1)));
    assertThat(states.asMap().size()).isLessThanOrEqualTo(ProducerStates.MAX_PRODUCERS);
  }

  /** Each eviction scans all producers, which takes a millisecond. */
  @Test
  void exceeding_the_producer_limit_evicts_producers_in_bulk_down_to_10_000() {
    ProducerStates states = ProducerStates.EMPTY;

    for (int i = 0; i <= ProducerStates.MAX_PRODUCERS; i++) {
      states = states.append(batchOf(1, i), i, i);
    }

    assertEquals(10_000, states.asMap().size());
  }
}
