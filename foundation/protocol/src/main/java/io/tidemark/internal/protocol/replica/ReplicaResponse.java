package io.tidemark.internal.protocol.replica;

import io.tidemark.internal.protocol.Response;

/** A replica's response to a {@code ReplicaRequest}. */
public sealed interface ReplicaResponse extends Response
    permits FetchResponse,
        ProduceResponse,
        OffsetsForLeaderEpochResponse,
        ConfirmEpochResponse,
        WakeFollowerResponse,
        FetchProducersResponse,
        PushHighWatermarkResponse,
        ListOffsetsResponse,
        DeleteRecordsResponse,
        FetchSnapshotResponse,
        TransactionResponse,
        SessionResponse,
        CompactResponse,
        BackupResponse,
        ReadStreamResponse,
        DescribeProducersResponse {}
