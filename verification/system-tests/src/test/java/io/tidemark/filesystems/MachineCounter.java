package io.tidemark.filesystems;

import akka.actor.typed.ActorSystem;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.machines.Query;
import io.tidemark.testkit.TidemarkTestKit;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.util.concurrent.CompletionStage;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/** Increments a counter that is a state machine. */
record MachineCounter(int id) implements NumberWriter {
  record Increment() implements Command<Long, Long> {}

  record GetCount() implements Query<Long, Long> {}

  record Incremented() {}

  static final MachineType<Incremented, Long> TYPE =
      MachineType.<Incremented, Long>of("counter", 0L)
          .withPartitions(2)
          .onCommand(
              Increment.class,
              (count, command, effects) ->
                  effects.persist(new Incremented()).thenReply(next -> next))
          .onQuery(GetCount.class, (count, query) -> count)
          .onEvent(Incremented.class, (count, event) -> count + 1);

  @Override
  public String name() {
    return "state machine " + id;
  }

  @Override
  public Supplier<CompletionStage<Long>> connect(ActorSystem<Void> node) {
    MachineRef<Long> counter = counterOn(node);
    return () -> counter.ask(new Increment());
  }

  @Override
  public LongPredicate readBack(TidemarkTestKit cluster) {
    cluster.awaitInSync(TYPE.topic());
    long count = InProcessNodes.await(counterOn(cluster.node(1)).ask(new GetCount()));
    return number -> number <= count;
  }

  private MachineRef<Long> counterOn(ActorSystem<Void> node) {
    return Machines.get(node).init(TYPE).refFor("counter-" + id);
  }
}
