package io.tidemark.testkit.internal.simulation;

import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineLogic.Context;
import io.tidemark.machines.internal.core.model.MachineLogic.Decision;
import io.tidemark.machines.internal.core.model.MachineSettings;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.reflect.FormerClasses;
import io.tidemark.machines.internal.reflect.ValueConverters;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Wraps the application's state machine handlers on a node of the test kit's simulation. The
 * runtime calls it like the real handlers, but it runs them through {@link HandlerChecks}, which
 * detects exceptions, mutated state and nondeterminism.
 */
record CheckedMachineLogic<S>(
    int nodeId, MachineLogic<S> logic, MachineSettings settings, HandlerChecks<S> checks)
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
  public ValueConverters converters() {
    return logic.converters();
  }

  @Override
  public FormerClasses classesOf(int version) {
    return logic.classesOf(version);
  }

  @Override
  public Object decodeCall(Payload call) {
    return logic.decodeCall(call);
  }

  @Override
  public boolean isCurrentOrFormerEmptyState(Payload snapshot) {
    return logic.isCurrentOrFormerEmptyState(snapshot);
  }

  @Override
  public boolean mayDelete(S state, int version) {
    return logic.mayDelete(state, version);
  }

  @Override
  public Decision<S> decide(S state, Payload command, Context context) {
    return checks.decide(nodeId, state, command, context);
  }

  @Override
  public Map<String, Predicate<? super S>> lists() {
    Map<String, Predicate<? super S>> checked = new TreeMap<>(logic.lists());
    checked.replaceAll((name, it) -> (S state) -> checks.isListed(name, state));
    return checked;
  }

  @Override
  public S apply(S state, Payload event) {
    return checks.apply(state, event);
  }

  /**
   * Runs a query. The simulation uses a query with an empty type name to get a dump of the state.
   */
  @Override
  public Payload query(S state, Payload query) {
    if (!query.type().isEmpty()) {
      Payload reply =
          checks.runOrFailTest(
              () -> "The handler of " + query.type(), () -> logic.query(state, query));
      checks.recordQuerySample(state, query, reply);
      return reply;
    }
    return new Payload("", StandardCharsets.UTF_8.encode(checks.dump(state)));
  }

  @Override
  public Payload snapshot(S state) {
    return runSnapshotOperation(() -> logic.snapshot(state));
  }

  @Override
  public S restore(Payload snapshot) {
    return runSnapshotOperation(() -> logic.restore(snapshot));
  }

  @Override
  public boolean matchesSnapshot(S state, Payload snapshot) {
    return runSnapshotOperation(() -> logic.matchesSnapshot(state, snapshot));
  }

  private <T> T runSnapshotOperation(Supplier<T> operation) {
    return checks.runOrFailTest(() -> "A snapshot", operation);
  }
}
