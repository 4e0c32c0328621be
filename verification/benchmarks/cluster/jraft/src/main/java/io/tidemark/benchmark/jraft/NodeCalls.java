package io.tidemark.benchmark.jraft;

import io.tidemark.bench.callers.Callers;
import io.tidemark.benchmark.Nodes;
import java.util.List;
import java.util.function.Consumer;

/**
 * Routes the commands of a load generator that runs inside a SOFAJRaft server, as an embedded
 * application would. A command is submitted directly if this node leads its Raft group, and is
 * otherwise forwarded through {@link MachineClient}. When several commands are to share a log
 * entry, local commands also go through that client, because it forms the batches.
 */
record NodeCalls(int node, int groups, MachineService local, MachineClient others)
    implements Callers.Service {
  @Override
  public void add(int counter, Consumer<Throwable> done) {
    call(counter % groups, Calls.number(counter), done);
  }

  @Override
  public void place(Callers.Request request, Consumer<Throwable> done) {
    call(request.customer() % groups, Customers.encode(request), done);
  }

  private void call(int group, byte[] command, Consumer<Throwable> done) {
    if (group % Nodes.COUNT == node && !local.batchesEntries()) {
      local.run(new Calls(group, false, List.of(command)), sums -> done.accept(sums.thrown()));
    } else {
      others.call(group, command, done);
    }
  }
}
