package io.tidemark.replica;

import io.tidemark.protocol.ProduceRequest;
import io.tidemark.record.RecordBatch;

/** A produce request with its one valid batch. */
record Write(ReplicaInput.Asked ask, ProduceRequest request, RecordBatch batch) {}
