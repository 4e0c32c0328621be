package io.tidemark.internal.coordinator;

import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The log of a shard that only loads records on trial. */
final class DryRunCoordinatorLog<R> implements CoordinatorLog<R> {
  @Override
  public void appendAll(Supplier<List<R>> records) {}

  @Override
  public <T extends Response> void ask(Request<T> request, Consumer<T> answer) {}

  @Override
  public void warn(String message) {}
}
