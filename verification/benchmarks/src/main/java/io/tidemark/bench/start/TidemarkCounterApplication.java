package io.tidemark.bench.start;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;

/** Runs a counter state machine on a new single node, and prints its first reply. */
public final class TidemarkCounterApplication {
  /**
   * The README's configuration with entities and fast failover. The port and the protocol are
   * placeholders.
   */
  static final String SETTINGS =
      """
      include required(classpath("tidemark-node.conf"))
      include required(classpath("tidemark-journal.conf"))
      include required(classpath("tidemark-failover.conf"))
      akka.remote.artery.canonical { hostname = "127.0.0.1", port = %1$s }
      akka.cluster.seed-nodes = ["%2$s://shop@127.0.0.1:%1$s"]
      tidemark.broker.id = 1
      tidemark.controller.voters = ["127.0.0.1:%1$s"]
      tidemark.controller.single-node-bootstrap-delay = 0 s
      tidemark.storage.directory = data/node-1
      """;

  record Add(long amount) implements Command<Long, Long> {}

  record Added(long amount) {}

  private TidemarkCounterApplication() {}

  public static void main(String[] args) {
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "shop");
    MachineType<Added, Long> counter =
        MachineType.<Added, Long>of("counter", 0L)
            .onCommand(
                Add.class,
                (total, command, effects) ->
                    effects.persist(new Added(command.amount())).thenReply(newTotal -> newTotal))
            .onEvent(Added.class, (total, event) -> total + event.amount());
    FirstReply.printAndExit(Machines.get(system).init(counter).refFor("invoices").ask(new Add(1)));
  }
}
