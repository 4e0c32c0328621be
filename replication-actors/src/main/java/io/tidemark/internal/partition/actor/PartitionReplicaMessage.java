package io.tidemark.internal.partition.actor;

import io.tidemark.internal.wire.ReplicaMessage;

/**
 * A message that a {@code PartitionReplica} receives only from its own node. The members of the
 * controller quorum also use {@link ReplicaMessage.Local}, which is therefore not sealed. A new
 * message for a partition replica must implement this type instead, so that the replica does not
 * compile until it handles the message.
 */
public sealed interface PartitionReplicaMessage extends ReplicaMessage.Local
    permits PartitionReplica.UpdateView,
        PartitionReplica.Remove,
        PartitionReplica.ReportLogEnd,
        PartitionReplica.Stop,
        PartitionReplica.WrappedLogNotice,
        PartitionReplica.WrappedControllerResponse,
        PartitionReplica.TimePassed,
        PartitionReplica.ExpireCache,
        FetchResponder.ReadCompleted,
        FetchResponder.RecordsSent,
        LocalReplicas.Request,
        LocalReplicas.LimitCompaction,
        LogMaintenance.CheckRetention,
        LogMaintenance.ErasureCompleted,
        LogMaintenance.CheckCompaction,
        LogMaintenance.CompactionStepCompleted,
        ReplicaBackups.Completed {}
