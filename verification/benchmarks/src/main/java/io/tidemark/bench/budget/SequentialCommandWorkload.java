package io.tidemark.bench.budget;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import akka.actor.AbstractExtensionId;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.typed.javadsl.Adapter;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineRef;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;

/**
 * The workload {@code command} of the performance regression check {@code bench budget}, which
 * counts the cost of a state machine command without batching. It increments one replicated
 * counter, and waits for each reply before it sends the next command.
 */
public final class SequentialCommandWorkload implements BudgetWorkload {
  private static final int COMMANDS = 400;

  public record Add(long n) implements Command<Long, Long> {}

  public record Added(long n) {}

  static final MachineType<Added, Long> COUNTER =
      MachineType.<Added, Long>of("budget", 0L)
          .onCommand(
              Add.class,
              (sum, add, effect) -> effect.persist(new Added(add.n())).thenReply(after -> after))
          .onEvent(Added.class, (sum, added) -> sum + added.n());

  /** Starts the type on a node. */
  public static final class OnNode extends AbstractExtensionId<Extension> {
    @Override
    public Extension createExtension(ExtendedActorSystem system) {
      Machines.get(Adapter.toTyped(system)).init(COUNTER);
      return new Extension() {};
    }
  }

  private MachineRef<Long> counter;

  @Override
  public String name() {
    return "command";
  }

  @Override
  public String nodeSettings() {
    return "akka.extensions += \"" + OnNode.class.getName() + "\"";
  }

  @Override
  public void prepare(ProcessCluster cluster) throws Exception {
    counter = connect(cluster).refFor("counter");
  }

  static MachineSet<?, Long> connect(ProcessCluster cluster) throws Exception {
    cluster.awaitInSync("topic ready", COUNTER.topic());
    return Machines.connect(cluster.system(), cluster.nodes().clientAddresses()).init(COUNTER);
  }

  @Override
  public long run() throws Exception {
    for (int i = 0; i < COMMANDS; i++) {
      await(counter.ask(new Add(1)));
    }
    return COMMANDS;
  }
}
