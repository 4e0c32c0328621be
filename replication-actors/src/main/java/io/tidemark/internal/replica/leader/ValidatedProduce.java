package io.tidemark.internal.replica.leader;

import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.replica.model.ReplicaInput;

/** A produce request with its one valid batch. */
public record ValidatedProduce(ReplicaInput.Asked ask, ProduceRequest request, RecordBatch batch) {}
