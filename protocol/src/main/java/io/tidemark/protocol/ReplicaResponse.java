package io.tidemark.protocol;

/** A replica's response to a {@code ReplicaRequest}. */
public sealed interface ReplicaResponse extends Response
    permits FetchResponse,
        ProduceResponse,
        OffsetsForLeaderEpochResponse,
        ListOffsetsResponse,
        DeleteRecordsResponse,
        FetchSnapshotResponse,
        TransactionResponse,
        SessionResponse,
        CompactResponse,
        BackupResponse,
        ReadStreamResponse,
        DescribeProducersResponse {}
