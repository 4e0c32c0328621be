package io.tidemark.internal.partition.leader;

import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.record.RecordBatch;

/**
 * A produce request whose record batch has passed the format and size checks. The leader still has
 * to check it against the producer's sequence numbers and transaction before appending it.
 */
public record ValidatedProduce(
    ReplicaInput.RequestReceived received, ProduceRequest request, RecordBatch batch) {}
