package io.tidemark.internal.coordinator.transaction;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorLog;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.replica.TransactionRequest.InitProducer;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.record.ProducerIds;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class TransactionSharesTest implements CoordinatorLog<TransactionRecord> {
  private final List<TransactionRecord> records = new ArrayList<>();
  private TransactionStore store = new TransactionStore(1, this);
  private long nextId;
  private String memoryError;

  @Override
  public String reserveHeap(long heapBytes) {
    return memoryError;
  }

  @Override
  public void appendAll(Supplier<List<TransactionRecord>> more) {
    records.addAll(more.get());
  }

  @Override
  public <T extends Response> void sendAfterCommit(Request<T> request, Consumer<T> respond) {
    throw new AssertionError("no transaction is open, but it asks " + request);
  }

  @Override
  public void warn(String message) {
    throw new AssertionError(message);
  }

  private TransactionResponse init(int principal, String id) {
    var producer = new TransactionalProducer(id, -1, (short) -1, false);
    var init = new InitProducer(producer, 1_000, new UUID(principal, nextId), "test", principal);
    return new TransactionRules(
            1, store, new TransactionMarkerSender(1, this, it -> {}), () -> nextId++, 100)
        .handleRequest(init, store.all().get(id), 0);
  }

  @Test
  void a_principal_is_limited_to_half_of_the_maximum_transactional_ids_even_after_a_failover() {
    int taken = 0;
    while (init(1, "greedy-" + taken).error() == ErrorCode.NONE) {
      taken++;
    }
    store = new TransactionStore(2, this);
    records.forEach(store::load);

    assertEquals(50_000, taken);
    assertEquals(1, store.principalLimits().usedRatio(taken, TransactionRules.MAX_IDS));
    assertEquals(ErrorCode.INVALID_REQUEST, init(1, "more").error());
    assertEquals(ErrorCode.NONE, init(1, "greedy-0").error());
    assertEquals(ErrorCode.NONE, init(2, "modest").error());
  }

  @Test
  void the_producer_id_belongs_to_the_principal_that_took_the_transactional_id_last() {
    for (int principal : List.of(5, 7, ProducerIds.NO_PRINCIPAL)) {
      var given = (TransactionResponse.Accepted) init(principal, "job");

      assertEquals(principal, ProducerIds.principalOf(given.producerId()));
    }
  }

  @Test
  void with_memory_full_new_transactional_ids_are_rejected_but_existing_ids_are_accepted() {
    init(1, "old");
    memoryError = "full";
    assertEquals(ErrorCode.INVALID_REQUEST, init(1, "new").error());
    assertEquals(ErrorCode.NONE, init(1, "old").error());
    assertEquals(1, store.all().size());

    memoryError = null;
    assertEquals(ErrorCode.NONE, init(1, "new").error());
  }
}
