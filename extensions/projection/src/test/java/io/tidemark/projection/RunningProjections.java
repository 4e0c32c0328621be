package io.tidemark.projection;

import static io.tidemark.entities.SharedNode.result;

import akka.Done;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Adapter;
import akka.pattern.Patterns;
import akka.projection.Projection;
import akka.projection.ProjectionBehavior;
import akka.projection.ProjectionId;
import akka.projection.javadsl.Handler;
import akka.projection.javadsl.ProjectionManagement;
import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.projection.ProjectionOffsets;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.projection.ProjectionBacklog;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.internal.supervision.BackgroundFailures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** Starts and stops the projections of one test. */
final class RunningProjections {
  static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(60);

  private final ActorSystem<?> system;
  private final List<ActorRef<ProjectionBehavior.Command>> running = new ArrayList<>();

  RunningProjections(ActorSystem<?> system) {
    this.system = system;
  }

  void start(Projection<?> projection) {
    running.add(
        system.systemActorOf(
            ProjectionBehavior.create(projection), "test-" + UUID.randomUUID(), Props.empty()));
  }

  /** Akka drops a request to an instance that has not registered yet, and repeats it much later. */
  void awaitManageable(ProjectionId id) {
    CompletableFuture<Boolean> response = new CompletableFuture<>();
    eventually()
        .until(
            () -> {
              ProjectionManagement.get(system).isPaused(id).thenAccept(response::complete);
              return response.isDone();
            });
  }

  /** Returns when all instances have saved their last offset and have stopped. */
  void stopAll() {
    for (ActorRef<ProjectionBehavior.Command> instance : running) {
      result(
          Patterns.gracefulStop(
              Adapter.toClassic(instance), AWAIT_TIMEOUT, ProjectionBehavior.stopMessage()));
    }
    running.clear();
  }

  /** Returns the projections that have yet to process a write of the entity. */
  List<String> laggingProjections(String persistenceId) {
    ProjectionBacklog backlog =
        result(
            JournalStores.of(system)
                .call(
                    it ->
                        CompletableFuture.completedFuture(new ProjectionBacklog(it.partitions()))));
    String type = StreamId.Kind.EVENTS.of(persistenceId).entityType();
    return result(ProjectionOffsets.get(system).list()).stream()
        .filter(backlog::isSourceOf)
        .filter(
            it ->
                it.trackedQuery()
                    .filter(query -> query.isBySlices() && !query.selection().name().equals(type))
                    .isEmpty())
        .filter(it -> result(backlog.isBehind(it, persistenceId::equals)))
        .map(it -> it.id().name())
        .distinct()
        .toList();
  }

  void awaitCaughtUp(String persistenceId) {
    eventually().until(() -> laggingProjections(persistenceId), List::isEmpty);
  }

  /** Returns whether an instance has stored the positions at which its query begins. */
  boolean hasStarted(ProjectionId id) {
    var recordId = new ProjectionRecordId.Instance(id.name(), id.key());
    return result(ProjectionOffsets.get(system).call(store -> store.read(recordId)))
            .record()
            .phase()
        != ProjectionRecord.Phase.NEW;
  }

  /** Returns the readers for which a deletion waits. */
  Set<String> awaitedReaders() {
    return Services.of(Node.of(system)).standbys().status().stream()
        .flatMap(it -> it.readerWaitRatios().keySet().stream())
        .collect(Collectors.toSet());
  }

  String failures() {
    return BackgroundFailures.get(system).current().toString();
  }

  static ConditionFactory eventually() {
    return Awaitility.await().atMost(AWAIT_TIMEOUT).pollInterval(Duration.ofMillis(10));
  }

  static <E> Handler<E> handler(Consumer<E> action) {
    return Handler.fromFunction(
        envelope -> {
          action.accept(envelope);
          return CompletableFuture.completedFuture(Done.done());
        });
  }

  /** Returns one persistence ID for each of the default journal's partitions. */
  static List<String> idsInAllPartitions(String entityType) {
    return IntStream.range(0, JournalTopic.MAX_PARTITIONS)
        .mapToObj(partition -> idIn(entityType, partition))
        .toList();
  }

  private static String idIn(String entityType, int partition) {
    return IntStream.range(0, 100_000)
        .mapToObj(it -> entityType + "|" + it)
        .filter(it -> JournalTopic.DEFAULT.partitionOf(StreamId.Kind.EVENTS.of(it)) == partition)
        .findFirst()
        .orElseThrow();
  }
}
