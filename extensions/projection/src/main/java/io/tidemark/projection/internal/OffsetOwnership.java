package io.tidemark.projection.internal;

import akka.actor.ActorPaths;
import akka.actor.Address;
import akka.actor.typed.ActorSystem;
import akka.cluster.Cluster;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord.Owner;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.internal.entityjournal.projection.ProjectionStore;
import io.tidemark.internal.entityjournal.projection.StoredProjection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/**
 * Decides whether an instance of a projection may take a record of offsets over. Two different
 * projections that had the same name by mistake would otherwise share their offsets, and each would
 * skip the events that the other has handled.
 *
 * <p>A second projection can look exactly like the next release of the first, except that both run
 * at once. Each record therefore names an actor that lives for as long as its owner runs, and a
 * successor is refused while that actor answers. An owner that does not answer is deposed, so a
 * failover never depends on it.
 *
 * @param actorPath the path of this instance's actor, or empty if it has none
 */
record OffsetOwnership(ActorSystem<?> system, InstanceOffsets offsets, String actorPath) {
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(2);

  /**
   * Writes a changed revision of a record with this instance as its owner, or fails with the reason
   * why the record belongs to another instance.
   */
  CompletionStage<StoredProjection> takeOver(
      ProjectionRecordId id, String slices, UnaryOperator<ProjectionRecord> change) {
    return offsets
        .read(id)
        .thenCompose(
            seen -> {
              List<Owner> owners =
                  addTo(seen.owners(), new Owner(offsets.id.key(), slices, actorPath));
              return isRunningElsewhere(seen.owner().map(Owner::actorPath).orElse(""))
                  .thenCompose(
                      isRunning ->
                          offsets.store.call(
                              store ->
                                  store.takeOver(
                                      id,
                                      old -> {
                                        if (isRunning || !old.owners().equals(seen.owners())) {
                                          throw refusal(
                                              "the instance with the key '%s', which has the same offsets, is still running. During a deployment, this ends by itself. Otherwise, give each projection its own name"
                                                  .formatted(
                                                      old.owner().map(Owner::key).orElse("")));
                                        }
                                        return change.apply(old).withOwners(owners);
                                      })));
            });
  }

  /**
   * Returns a record's owners with this instance last, unless it seems to be another projection.
   */
  private List<Owner> addTo(List<Owner> previous, Owner self) {
    Owner known =
        previous.stream().filter(it -> it.slices().equals(self.slices())).findAny().orElse(null);
    if (known != null && !known.key().equals(self.key())) {
      throw refusal(
          "the projection already reads the same events with the key '%s'. Give each projection its own name, and keep the keys of its instances"
              .formatted(known.key()));
    }
    // Slices that have owned the record before need no declaration, so that a rollback works.
    if (known == null && !previous.isEmpty() && !offsets.isResized()) {
      throw refusal(
          "the projection has read the slices %s, so an instance for the slices %s would share that progress. Give each projection its own name. If you have changed the number of instances, add the projection's name to %s"
              .formatted(previous.get(0).slices(), self.slices(), ProjectionStore.RESIZED_SETTING));
    }
    List<Owner> owners = new ArrayList<>(previous);
    owners.remove(known);
    owners.add(self);
    return owners;
  }

  private CompletionStage<Boolean> isRunningElsewhere(String owner) {
    // In a restored copy of a cluster, the records name the nodes of the original.
    if (owner.isEmpty()
        || owner.equals(actorPath)
        || !isInCluster(ActorPaths.fromString(owner).address())) {
      return CompletableFuture.completedFuture(false);
    }
    return ForeignStages.detach(
            system.classicSystem().actorSelection(owner).resolveOne(ANSWER_TIMEOUT))
        .handle((actor, notFound) -> actor != null);
  }

  private boolean isInCluster(Address address) {
    return address.equals(system.address())
        || Cluster.get(system).state().members().exists(it -> it.address().equals(address));
  }

  private JournalException refusal(String reason) {
    return new JournalException(
        ErrorCode.INVALID_CONFIG, offsets.id.describe() + " cannot start, because " + reason);
  }
}
