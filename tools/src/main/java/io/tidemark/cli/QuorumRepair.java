package io.tidemark.cli;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.Terminated;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.ConfigFactory;
import io.tidemark.log.LogEvent.QuorumVote;
import io.tidemark.log.LogEvent.VoteRecorded;
import io.tidemark.log.LogState;
import io.tidemark.log.PartitionLog;
import io.tidemark.protocol.PartitionId;
import io.tidemark.quorum.Epochs;
import io.tidemark.replica.actor.PartitionReplica;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/**
 * Replaces a damaged epoch in the log of a quorum member.
 *
 * <p>It opens the directory as the node would: with its lock, its recovery and its journal. So it
 * cannot run beside the node, and it leaves what a node can read.
 */
final class QuorumRepair {

  /** The stored epoch before and after; the same when it was sound. */
  record Outcome(int before, int after) {}

  private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();
  private int before;

  private QuorumRepair() {}

  /** The persistence id of a broker's metadata log. */
  static String logOf(int broker) {
    return PartitionReplica.persistenceId(PartitionId.METADATA, broker);
  }

  static Outcome run(Path directory, String log) throws Exception {
    QuorumRepair repair = new QuorumRepair();
    ActorSystem<PartitionLog.Notice> system =
        ActorSystem.create(
            repair.behavior(log),
            "repair",
            ConfigFactory.parseMap(
                    Map.of(
                        "tidemark.storage.directory",
                        directory.toString(),
                        "akka.actor.provider",
                        "local"))
                .withFallback(ConfigFactory.load()));
    try {
      return repair.outcome.get();
    } catch (ExecutionException e) {
      throw new IOException(directory + ": " + e.getCause().getMessage(), e.getCause());
    } finally {
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().get();
    }
  }

  private Behavior<PartitionLog.Notice> behavior(String id) {
    return Behaviors.setup(
        context -> {
          ActorRef<PartitionLog.Command> log =
              context.spawn(
                  PartitionLog.create(
                      id,
                      "tidemark.journal.quorum",
                      "tidemark.log-snapshot-store",
                      context.getSelf()),
                  "log");
          context.watch(log);
          return Behaviors.receive(PartitionLog.Notice.class)
              .onMessage(
                  PartitionLog.Recovered.class,
                  recovered -> {
                    recovered(recovered.state(), log);
                    return Behaviors.same();
                  })
              .onMessage(
                  PartitionLog.Persisted.class,
                  persisted -> {
                    outcome.complete(new Outcome(before, persisted.state().vote().epoch()));
                    return Behaviors.same();
                  })
              .onSignal(
                  Terminated.class,
                  ended -> {
                    outcome.completeExceptionally(
                        new IOException("the controller quorum's log cannot be read or written"));
                    return Behaviors.same();
                  })
              .build();
        });
  }

  private void recovered(LogState state, ActorRef<PartitionLog.Command> log) {
    before = state.vote().epoch();
    if (Epochs.isDamaged(state)) {
      QuorumVote vote = new QuorumVote(Epochs.repaired(state), -1, -1, null);
      log.tell(new PartitionLog.Persist(new VoteRecorded(vote)));
    } else {
      outcome.complete(new Outcome(before, before));
    }
  }
}
