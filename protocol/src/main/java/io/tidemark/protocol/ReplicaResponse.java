package io.tidemark.protocol;

/** A replica's response to a {@link ReplicaRequest}. */
public sealed interface ReplicaResponse extends Response
    permits FetchResponse,
        ProduceResponse,
        OffsetsForLeaderEpochResponse,
        ListOffsetsResponse,
        DeleteRecordsResponse,
        FetchSnapshotResponse,
        TransactionResponse,
        DescribeProducersResponse {}
