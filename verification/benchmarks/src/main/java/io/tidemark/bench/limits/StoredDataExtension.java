package io.tidemark.bench.limits;

import akka.actor.AbstractActor;
import akka.actor.AbstractExtensionId;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.Props;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.pattern.Patterns;
import io.tidemark.cluster.Tidemark;
import io.tidemark.machines.Machines;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Lets a node run the entities of {@link EntityClient} and the map of {@link CheckedMap}. The map
 * starts only on request, so that it costs nothing while other workloads are measured.
 */
public final class StoredDataExtension extends AbstractExtensionId<Extension> {
  /** The settings that each node needs. */
  public static final String SETTINGS =
      "include required(classpath(\"tidemark-journal.conf\"))\nakka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider\nakka.extensions += \"%s\""
          .formatted(StoredDataExtension.class.getName());

  static final String ACTOR_NAME = "stored-data";

  /** Starts the map, and is answered when the node is ready. */
  static final String START = "start";

  @Override
  public Extension createExtension(ExtendedActorSystem system) {
    system.systemActorOf(Props.create(Receiver.class, Receiver::new), ACTOR_NAME);
    return new Extension() {};
  }

  private static final class Receiver extends AbstractActor {
    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .matchEquals(START, start -> reply(start()))
          .match(String.class, text -> reply(run(EntityRequest.parse(text))))
          .build();
    }

    private CompletionStage<Object> start() {
      ActorSystem<?> system = Adapter.toTyped(getContext().getSystem());
      CheckedMap.open(Machines.get(system));
      return Tidemark.get(system).whenReady().thenApply(ready -> START);
    }

    /** Completes with the text of the most serious outcome, once all entities have finished. */
    private CompletionStage<Object> run(EntityRequest request) {
      var worst = CompletableFuture.completedFuture(EntityOutcome.DONE);
      for (int i = 0; i < request.count(); i++) {
        int id = request.firstId() + i;
        var outcome = new CompletableFuture<EntityOutcome>();
        getContext()
            .actorOf(
                Props.create(CheckedEntity.class, () -> new CheckedEntity(id, request, outcome)));
        worst = worst.thenCombine(outcome, (a, b) -> a.compareTo(b) > 0 ? a : b);
      }
      return worst.thenApply(EntityOutcome::name);
    }

    private void reply(CompletionStage<Object> result) {
      Patterns.pipe(result, getContext().getDispatcher()).to(getSender());
    }
  }
}
