package io.tidemark.testkit.simulation;

import io.tidemark.machine.core.MachineLogic;
import io.tidemark.machine.core.MachineSettings;
import io.tidemark.machine.core.Payload;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;

/** The application's handlers on one node. It reports each of their steps to the checks. */
record CheckedLogic<S>(
    int node, MachineLogic<S> logic, MachineSettings settings, HandlerChecks<S> checks)
    implements MachineLogic<S> {

  @Override
  public String name() {
    return logic.name();
  }

  @Override
  public S empty() {
    return logic.empty();
  }

  @Override
  public Object decodeCall(Payload call) {
    return logic.decodeCall(call);
  }

  @Override
  public boolean wasEmpty(Payload snapshot) {
    return logic.wasEmpty(snapshot);
  }

  @Override
  public boolean mayDelete(S state, int version) {
    return logic.mayDelete(state, version);
  }

  @Override
  public Decision<S> decide(S state, Payload command, Context context) {
    return checks.decide(node, state, command, context);
  }

  @Override
  public S apply(S state, Payload event) {
    return checks.apply(state, event);
  }

  /** The checks call the application's queries. This one returns the whole state. */
  @Override
  public Payload query(S state, Payload query) {
    return new Payload("", StandardCharsets.UTF_8.encode(Contents.of(state)));
  }

  @Override
  public Payload snapshot(S state) {
    return serializing(() -> logic.snapshot(state));
  }

  @Override
  public S restore(Payload snapshot) {
    return serializing(() -> logic.restore(snapshot));
  }

  @Override
  public boolean matches(S state, Payload snapshot) {
    return serializing(() -> logic.matches(state, snapshot));
  }

  private <T> T serializing(Supplier<T> step) {
    return checks.guarded(() -> "A snapshot", step);
  }
}
