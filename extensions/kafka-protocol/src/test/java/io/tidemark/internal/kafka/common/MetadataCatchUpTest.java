package io.tidemark.internal.kafka.common;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.security.Caller;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.ObjLongConsumer;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.DeleteTopicsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.junit.jupiter.api.Test;

/** The node has applied no metadata yet, while the controller has committed one record. */
class MetadataCatchUpTest {
  private static final AbstractRequest DELETION =
      new DeleteTopicsRequest.Builder(new DeleteTopicsRequestData()).build();

  private final Deque<ObjLongConsumer<ControllerResponse>> controllerRequests = new ArrayDeque<>();
  private final Deque<Runnable> timers = new ArrayDeque<>();
  private final BrokerApi broker =
      (BrokerApi)
          Proxy.newProxyInstance(
              BrokerApi.class.getClassLoader(),
              new Class<?>[] {BrokerApi.class},
              (proxy, method, arguments) -> handleCall(method.getName(), arguments));
  private final MetadataCatchUp catchUp = new MetadataCatchUp(broker);
  private MetadataImage image = MetadataImage.EMPTY;
  private int served;

  @SuppressWarnings("unchecked")
  private Object handleCall(String method, Object[] arguments) {
    switch (method) {
      case "sendToControllerWithOffset" ->
          controllerRequests.add((ObjLongConsumer<ControllerResponse>) arguments[2]);
      case "schedule" -> timers.add((Runnable) arguments[1]);
      default -> {
        return image;
      }
    }
    return null;
  }

  private void receive(AbstractRequest request) {
    catchUp.runWhenCaughtUp(request, () -> served++);
  }

  private void controllerResponds() {
    controllerRequests.remove().accept(new ControllerResponse.Done(ErrorCode.NONE), 1);
  }

  private void fireTimers() {
    for (int i = timers.size(); i > 0; i--) {
      timers.remove().run();
    }
  }

  private void applyRecord() {
    image = image.apply(0, new MetadataRecord.NoOperation());
    fireTimers();
  }

  @Test
  void a_deletion_or_a_lookup_of_an_unknown_topic_waits_until_the_node_has_caught_up() {
    receive(DELETION);
    receive(new MetadataRequest.Builder(List.of("orders"), false).build());
    controllerResponds();
    controllerResponds();
    fireTimers();
    assertThat(served).isZero();

    applyRecord();

    assertThat(served).isEqualTo(2);
  }

  @Test
  void a_lookup_without_unknown_topics_is_served_at_once() {
    receive(new MetadataRequest.Builder(List.of(), false).build());

    assertThat(served).isOne();
  }

  @Test
  void requests_stop_waiting_until_an_unreachable_controller_responds_again() {
    receive(DELETION);
    fireTimers();
    receive(DELETION);
    assertThat(served).isEqualTo(2);

    controllerResponds();
    receive(DELETION);

    assertThat(served).isEqualTo(2);
  }

  @Test
  void a_change_is_reported_only_when_this_node_shows_it() {
    var result =
        new ControllerGateway(broker)
            .forward(
                Caller.APPLICATION,
                new ControllerRequest.AlterPartitionReassignment("orders", 0, null));
    controllerResponds();
    assertThat(result).isNotDone();

    applyRecord();

    assertThat(result).isCompleted();
  }
}
