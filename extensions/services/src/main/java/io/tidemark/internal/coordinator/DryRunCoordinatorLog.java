package io.tidemark.internal.coordinator;

import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A coordinator log that discards everything. Before a {@code Coordinator} writes the records that
 * store its state, such as consumer groups or transactions, it checks that they can be replayed by
 * loading them into a throwaway state, which gets this log so that the check has no side effects.
 */
final class DryRunCoordinatorLog<R> implements CoordinatorLog<R> {
  @Override
  public void appendAll(Supplier<List<R>> records) {}

  @Override
  public <T extends Response> void sendAfterCommit(Request<T> request, Consumer<T> callback) {}

  @Override
  public void warn(String message) {}
}
