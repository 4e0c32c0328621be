package io.tidemark.management.http;

import akka.actor.typed.ActorSystem;
import io.tidemark.common.Acl.Operation;
import io.tidemark.machine.Machines;
import io.tidemark.machine.ParkedTimers;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** Lists, retries and discards the parked timers of a type of machine. */
final class TimerRoutes {
  private TimerRoutes() {}

  static CompletionStage<?> list(ApiRequest request, ActorSystem<?> system) {
    return timers(request, Operation.READ, system).list().thenApply(it -> Map.of("timers", it));
  }

  static CompletionStage<?> retry(ApiRequest request, ActorSystem<?> system) {
    return timers(request, Operation.WRITE, system)
        .retry(name(request, "machine"), name(request, "key"))
        .thenApply(it -> Map.of("found", it));
  }

  static CompletionStage<?> discard(ApiRequest request, ActorSystem<?> system) {
    return timers(request, Operation.WRITE, system)
        .discard(name(request, "machine"), name(request, "key"))
        .thenApply(it -> Map.of("found", it));
  }

  private static String name(ApiRequest request, String parameter) {
    if (!request.has(parameter)) {
      throw request.wrong(parameter, "that of a parked timer");
    }
    return request.text(parameter);
  }

  private static ParkedTimers timers(
      ApiRequest request, Operation operation, ActorSystem<?> system) {
    String type = request.text("type");
    MachineRoutes.requireType(request, operation, type);
    return Machines.get(system).parkedTimers(type);
  }
}
