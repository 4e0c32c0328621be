package io.tidemark.internal.protocol;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProducerConnectionsTest {
  private static final long PRODUCER_ID = 7;
  private static final TransactionalProducer ON_OLD = producer(PRODUCER_ID).onConnection(1);
  private static final TransactionalProducer ON_NEW = producer(PRODUCER_ID).onConnection(2);
  private static final int REQUEST = 10;
  private static final int OTHER_REQUEST = 11;

  private final ProducerConnections connections = new ProducerConnections();

  private static TransactionalProducer producer(long id) {
    return new TransactionalProducer("payments", id, (short) 0, /* legacy= */ true);
  }

  @Test
  void an_unknown_connection_is_admitted_from_the_retry_of_its_first_request_on() {
    assertFalse(connections.admit(ON_NEW, REQUEST));
    assertTrue(connections.admit(ON_NEW, REQUEST));
    assertTrue(connections.admit(ON_NEW, OTHER_REQUEST));
  }

  @Test
  void a_connection_is_no_longer_admitted_after_the_producer_has_used_another_connection() {
    connections.confirm(ON_OLD);
    assertTrue(connections.admit(ON_OLD, REQUEST));

    assertFalse(connections.admit(ON_NEW, REQUEST));

    assertFalse(connections.admit(ON_OLD, REQUEST));
  }

  @Test
  void a_second_delayed_request_on_an_abandoned_connection_does_not_pass_as_a_retry() {
    assertFalse(connections.admit(ON_OLD, REQUEST));
    assertFalse(connections.admit(ON_OLD, OTHER_REQUEST));
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 1_000})
  void a_producer_that_retries_several_requests_in_turn_is_admitted_in_the_second_round(int count) {
    IntStream.range(0, count).forEach(request -> assertFalse(connections.admit(ON_NEW, request)));

    IntStream.range(0, count).forEach(request -> assertTrue(connections.admit(ON_NEW, request)));
  }

  @Test
  void a_producer_that_retries_only_its_last_two_requests_in_turn_is_admitted() {
    int count = 2 * ProducerConnections.MAX_REJECTED_REQUESTS;
    IntStream.range(0, count).forEach(request -> assertFalse(connections.admit(ON_NEW, request)));

    assertTrue(connections.admit(ON_NEW, count - 2));
  }

  @Test
  void a_delayed_retry_is_not_admitted_after_the_producer_has_used_another_connection() {
    assertFalse(connections.admit(ON_OLD, REQUEST));
    assertFalse(connections.admit(ON_OLD, OTHER_REQUEST));
    assertFalse(connections.admit(ON_NEW, REQUEST));

    assertFalse(connections.admit(ON_OLD, REQUEST));
    assertFalse(connections.admit(ON_OLD, OTHER_REQUEST));
  }

  @Test
  void after_an_abort_even_the_current_connection_must_retry() {
    connections.confirm(ON_OLD);

    connections.handleAbort(PRODUCER_ID);

    assertFalse(connections.admit(ON_OLD, REQUEST));
  }

  @Test
  void a_producer_that_gets_a_new_epoch_for_each_transaction_never_has_to_retry() {
    var producer = new TransactionalProducer("payments", 1, (short) 0, /* legacy= */ false);

    assertTrue(connections.admit(producer, REQUEST));
  }

  @Test
  void with_too_many_producers_the_least_recently_used_producer_is_forgotten() {
    for (int id = 0; id < ProducerConnections.MAX_PRODUCERS; id++) {
      connections.confirm(producer(id));
    }
    assertTrue(connections.admit(producer(0), REQUEST));

    connections.confirm(producer(ProducerConnections.MAX_PRODUCERS));

    assertTrue(connections.admit(producer(0), REQUEST));
    assertFalse(connections.admit(producer(1), REQUEST));
  }
}
