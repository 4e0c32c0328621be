package io.tidemark.failover.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.javadsl.Behaviors;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import com.typesafe.config.ConfigFactory;
import io.tidemark.entities.SlowJournal;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class DeepStackExecutorTest {
  /** With the default stack size, 500 stashed commands cause a fatal stack overflow. */
  private static final int COMMANDS = 4_000;

  private static final class Entity extends EventSourcedBehavior<String, String, Integer> {
    private final CountDownLatch reads;

    Entity(CountDownLatch reads) {
      super(PersistenceId.ofUniqueId("entity"));
      this.reads = reads;
    }

    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public CommandHandler<String, String, Integer> commandHandler() {
      return newCommandHandlerBuilder()
          .forAnyState()
          .onCommand(command -> command.equals("write"), command -> Effect().persist("event"))
          .onAnyCommand(command -> Effect().none().thenRun(reads::countDown));
    }

    @Override
    public EventHandler<Integer, String> eventHandler() {
      return newEventHandlerBuilder().forAnyState().onAnyEvent((state, event) -> state + 1);
    }
  }

  @Test
  void unstashing_thousands_of_commands_does_not_overflow_the_stack_of_an_entity()
      throws InterruptedException {
    CountDownLatch reads = new CountDownLatch(COMMANDS);
    ActorSystem<Void> system =
        ActorSystem.create(
            Behaviors.setup(
                context -> {
                  ActorRef<String> entity =
                      context.spawn(
                          new Entity(reads),
                          "entity",
                          DispatcherSelector.fromConfig("tidemark.entity-dispatcher"));
                  entity.tell("write");
                  for (int i = 0; i < COMMANDS; i++) {
                    entity.tell("read");
                  }
                  // The entity gets this answer behind all commands, which it stashes until then.
                  SlowJournal.MAY_RESPOND.countDown();
                  return Behaviors.empty();
                }),
            "stacks",
            ConfigFactory.parseString(
                    """
                    akka.actor.provider = local
                    akka.jvm-exit-on-fatal-error = off
                    akka.persistence.typed.stash-capacity = 10000
                    akka.persistence.journal.plugin = slow
                    slow.class = "io.tidemark.entities.SlowJournal"
                    """)
                .withFallback(ConfigFactory.load()));
    try {
      reads.await(60, TimeUnit.SECONDS);
      assertEquals(0, reads.getCount(), "commands that were not handled");
    } finally {
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().join();
    }
  }
}
