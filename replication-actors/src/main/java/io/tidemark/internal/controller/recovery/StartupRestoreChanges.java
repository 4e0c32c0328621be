package io.tidemark.internal.controller.recovery;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.config.FeatureLevelChanges;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.BackupsImage;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.protocol.metadata.RestoreState;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Makes the controller of a new cluster reject requests such as topic creation until the restore
 * configured in {@code tidemark.restore.from} has completed. Otherwise, applications could start
 * working on empty state.
 *
 * <p>A node sends its {@code tidemark.restore} settings (a {@link RestoreOrder}) when it registers.
 * They are recorded in the same atomic batch as the registration, so that node never sees the
 * cluster as usable but empty.
 */
public final class StartupRestoreChanges {
  /**
   * The requests that must wait for the restore, because they would write data or return results
   * from the empty cluster.
   */
  private static final Set<Class<?>> BLOCKED_REQUESTS =
      Set.of(
          ControllerRequest.CreateTopic.class,
          ControllerRequest.CreateInternalTopic.class,
          ControllerRequest.HostState.class,
          ControllerRequest.InitProducerId.class,
          ControllerRequest.CreatePartitions.class,
          ControllerRequest.AlterTopicConfigs.class,
          ControllerRequest.DescribeTopicConfigs.class,
          ControllerRequest.AlterAcls.class,
          ControllerRequest.ListAcls.class);

  private final Set<Integer> votersWithoutRestore = new HashSet<>();
  private final long activatedAtNanos;

  public StartupRestoreChanges(long nowNanos) {
    this.activatedAtNanos = nowNanos;
  }

  /**
   * Returns the rejection of a request that must wait because no broker has registered yet, or
   * null. The restore settings may be on only one voter. A node without them therefore cannot be
   * the first to register until all voters have asked to register, or ten seconds have passed.
   */
  public @Nullable ControllerResponse checkRequestAtFirstStart(
      ControllerRequest request, MetadataImage committed, List<Voter> voters, long nowNanos) {
    if (!committed.brokers().isEmpty()) {
      return null;
    }
    boolean waits = BLOCKED_REQUESTS.contains(request.getClass());
    if (request instanceof ControllerRequest.RegisterBroker node) {
      List<Integer> ids = voters.stream().map(Voter::id).toList();
      boolean hasNoOrder = RestoreOrder.NONE.equals(node.restore());
      if (hasNoOrder && ids.contains(node.brokerId())) {
        votersWithoutRestore.add(node.brokerId());
      }
      waits =
          hasNoOrder
              && !votersWithoutRestore.containsAll(ids)
              && nowNanos - activatedAtNanos
                  < FeatureLevelChanges.FIRST_REGISTRATIONS_TIMEOUT_NANOS;
    }
    return waits
        ? reject(ErrorCode.LEADER_NOT_AVAILABLE, "the new cluster waits for its voters; try again")
        : null;
  }

  /** Returns a rejection if the request must wait for the restore, and otherwise null. */
  public static @Nullable ControllerResponse checkRequest(
      ControllerRequest request, MetadataImage image) {
    if (!image.backups().isClosedForRestore() || !BLOCKED_REQUESTS.contains(request.getClass())) {
      return null;
    }
    if (image.backups().restore().cancelled()) {
      return reject(ErrorCode.RESTORING, "%s", RestoreState.CANCELLED_TEXT);
    }
    return reject(ErrorCode.RESTORING, "the cluster is being restored; try again");
  }

  /**
   * Records the restore settings with which a node has registered, so that a restart can correct or
   * remove them. They are ignored while a restore runs, and in a cluster that already has data.
   */
  public static void recordRestoreOrder(
      int brokerId, RestoreOrder order, MetadataBatchBuilder changes) {
    MetadataImage image = changes.image();
    BackupsImage backups = image.backups();
    boolean isNew =
        image.topicsById().isEmpty()
            && image.deletedTopics().isEmpty()
            && image.nextProducerId() == 0;
    if ((isNew || backups.isClosedForRestore())
        && !backups.restore().running()
        && !order.equals(backups.restoreOrders().getOrDefault(brokerId, RestoreOrder.NONE))) {
      changes.add(new MetadataRecord.RestoreOrdered(brokerId, order));
    }
  }
}
