package io.tidemark.cluster.internal;

import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.actor.ControllerBackups;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.metadata.BackupsImage;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.partition.actor.LogAccess;
import io.tidemark.internal.partition.actor.ReplicaBackups;
import io.tidemark.internal.partition.leader.Uploads;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.BackupStatus;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.wire.ReplicaMessage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Stands in for the backup module on a node that lacks it. Such a node has no backup settings, but
 * its cluster may: the module may have been forgotten on this node, or be in the middle of a
 * rolling deployment or a rollback.
 *
 * <p>Invariant: whatever needs the module on this node fails at once, or appears as a problem in
 * the cluster's status, with the name of the dependency to add.
 */
final class MissingBackups implements NodeBackups {
  private static final Logger LOG = EscapingLogger.of(MissingBackups.class);
  private static final String UPLOAD_TASK = "The backup";
  private static final String RESTORE_TASK = "The restore";

  private final NodeContext node;
  private final BackgroundFailures failures;

  MissingBackups(NodeContext node) {
    this.node = node;
    this.failures = BackgroundFailures.get(node.system());
  }

  private String adviceFor(String problem) {
    return "node %s %s, because it lacks the dependency tidemark-backup. Add it to the application on all nodes"
        .formatted(node.brokerId(), problem);
  }

  /** Reports a problem while the cluster takes backups, which would lack this node's records. */
  @Override
  public void onMetadataChanged(MetadataImage metadata) {
    if (node.settings().hasStorage() && metadata.backups().status().enabled()) {
      failures.report(
          UPLOAD_TASK, adviceFor("uploads nothing") + ", with the same tidemark.backup.url");
    } else {
      failures.clear(UPLOAD_TASK);
    }
  }

  @Override
  public RestoreOrder restoreOrder() {
    return RestoreOrder.NONE;
  }

  @Override
  public Uploads.@Nullable Factory uploads() {
    return null;
  }

  /**
   * Returns backups whose reads all fail. A restoring replica retries a failed read and reports the
   * reason to the controller, so the restore continues once the node has the module.
   */
  @Override
  public ReplicaBackups open(
      ActorContext<ReplicaMessage> context,
      PartitionId partition,
      LogAccess log,
      Consumer<Throwable> failureListener) {
    return effect -> {
      // There are no uploads on this node, so the effect can only be a read.
      long requestId = ((ReplicaEffect.ReadBackup) effect).requestId();
      String reason = adviceFor("cannot read a backup");
      var result = new ReplicaInput.BackupRead(requestId, null, reason, /* lost= */ false);
      context.getSelf().tell(new ReplicaBackups.Completed(() -> result));
    };
  }

  @Override
  public ControllerBackups forController(ControllerBackups.Host host) {
    return new Controller(host);
  }

  /**
   * Records that backups are off, as a controller without {@code tidemark.backup.url} does. The
   * nodes that have a store then report the difference, and topics are deleted without a final
   * backup, which this controller could never take.
   */
  private final class Controller implements ControllerBackups {
    private final Host host;
    private boolean active;
    private boolean isTurningOff;
    private boolean blocksRestore;

    Controller(Host host) {
      this.host = host;
    }

    @Override
    public void setActive(boolean active) {
      this.active = active;
      handleMetadataChanged();
    }

    @Override
    public void handleMetadataChanged() {
      BackupsImage backups = host.metadata().get().backups();
      reportRestore(active && (backups.restore().running() || backups.isClosedForRestore()));
      if (active && backups.status().enabled() && !isTurningOff) {
        isTurningOff = true;
        host.context().getSelf().tell(new Callback(this::turnOff));
      }
    }

    private void turnOff() {
      LOG.warn("Backups stop: {}", adviceFor("is the active controller but cannot take backups"));
      MetadataDecision change =
          changes -> {
            changes.add(new MetadataRecord.BackupsChanged(BackupStatus.OFF));
            return new ControllerResponse.Done(ErrorCode.NONE);
          };
      host.submit().accept(change, response -> isTurningOff = false);
    }

    private void reportRestore(boolean isBlocked) {
      if (isBlocked && !blocksRestore) {
        String reason = adviceFor("is the active controller but cannot run a restore");
        LOG.warn("The restore cannot continue: {}", reason);
        failures.report(RESTORE_TASK, reason);
      } else if (!isBlocked) {
        failures.clear(RESTORE_TASK);
      }
      blocksRestore = isBlocked;
    }

    @Override
    public void handleRequest(ControllerRequest request, Consumer<ControllerResponse> respond) {
      if (request instanceof ControllerRequest.RunBackupTask) {
        String reason = adviceFor("is the active controller but cannot take or restore backups");
        respond.accept(new ControllerResponse.Failed(ErrorCode.INVALID_CONFIG, reason));
      } else {
        // A deletion arrives here only until the metadata says that backups are off.
        handleMetadataChanged();
        respond.accept(
            new ControllerResponse.Failed(
                ErrorCode.LEADER_NOT_AVAILABLE, "backups are being turned off; try again"));
      }
    }
  }
}
