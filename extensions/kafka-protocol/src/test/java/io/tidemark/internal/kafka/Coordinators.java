package io.tidemark.internal.kafka;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sends single requests to coordinators, and repeats them on the same connection while those are
 * not ready.
 */
record Coordinators(ThreeBrokers brokers) {
  private static final Set<Errors> NOT_READY =
      Set.of(
          Errors.COORDINATOR_LOAD_IN_PROGRESS,
          Errors.COORDINATOR_NOT_AVAILABLE,
          Errors.NOT_COORDINATOR,
          Errors.CONCURRENT_TRANSACTIONS,
          Errors.NOT_ENOUGH_REPLICAS);

  Node ofGroup(String id) {
    return find(id, 0);
  }

  Node ofTransaction(String id) {
    return find(id, 1);
  }

  private Node find(String id, int type) {
    var request = new FindCoordinatorRequestData().setKey(id).setKeyType((byte) type);
    return brokers.node(
        sendUntilReady(brokers.node(1), request, 3, FindCoordinatorResponseData::errorCode)
            .nodeId());
  }

  static <T extends ApiMessage> T sendUntilReady(
      Node node, ApiMessage request, int version, ToIntFunction<T> error) {
    AtomicReference<T> last = new AtomicReference<>();
    try (var connection = new WireConnection(node)) {
      ThreeBrokers.until(
          () -> {
            last.set(connection.send(request, version));
            return !NOT_READY.contains(Errors.forCode((short) error.applyAsInt(last.get())));
          });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return last.get();
  }

  static <T extends ApiMessage> int errorOf(
      Node node, ApiMessage request, int version, ToIntFunction<T> error) {
    return error.applyAsInt(sendUntilReady(node, request, version, error));
  }
}
