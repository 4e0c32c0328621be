package io.tidemark.simulation.mutant;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.producer.AbortedTransactionIndex;
import io.tidemark.internal.log.producer.LogTransactions;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.TransactionRequest.EndTransaction;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.TransactionMarker;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.internal.replica.model.ReplicaInput.Asked;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.simulation.ConsumeTransformProduceClient;
import io.tidemark.simulation.MutationPoints;
import io.tidemark.simulation.SimulatedCoordinatorRuntime;
import io.tidemark.simulation.SimulatedReplica;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Deliberate bugs in Kafka-style transactions, such as accepting a commit marker from a replaced
 * coordinator or forgetting aborted transactions in a restart. Tests enable one {@link Mutant} at a
 * time, to prove that the simulator detects it.
 */
final class TransactionMutants {
  private TransactionMutants() {}

  /** Changes the requests that replicas get. */
  private abstract static class OtherRequests extends MutationPoints {
    abstract ReplicaRequest<?> instead(SimulatedReplica replica, ReplicaRequest<?> request);

    @Override
    public void input(SimulatedReplica replica, ReplicaInput input) {
      replica.step(
          input instanceof Asked ask
              ? new Asked(
                  ask.token(), instead(replica, ask.request()), ask.internal(), ask.wallClockMs())
              : input);
    }
  }

  private static WriteMarkerRequest with(
      WriteMarkerRequest request, boolean commit, int coordinatorEpoch) {
    return new WriteMarkerRequest(
        request.partition(),
        new TransactionMarker(
            request.marker().producerId(),
            request.marker().producerEpoch(),
            commit,
            coordinatorEpoch,
            request.marker().transaction()),
        request.legacy());
  }

  private static LogState with(LogState log, AbortedTransactionIndex aborted) {
    LogTransactions t = log.transactions();
    return log.with(
        new LogTransactions(t.open(), t.markers(), t.recent(), t.undoableFrom(), aborted));
  }

  static final class OldCoordinatorAccepted extends OtherRequests {
    @Override
    ReplicaRequest<?> instead(SimulatedReplica replica, ReplicaRequest<?> request) {
      return request instanceof WriteMarkerRequest it
          ? with(it, it.marker().commit(), Integer.MAX_VALUE)
          : request;
    }
  }

  /** As in Kafka, a late marker ends whichever transaction is open in its epoch. */
  static final class MarkerNumberIgnored extends OtherRequests {
    @Override
    ReplicaRequest<?> instead(SimulatedReplica replica, ReplicaRequest<?> request) {
      if (!(request instanceof WriteMarkerRequest it)) {
        return request;
      }
      TransactionMarker m = it.marker();
      return new WriteMarkerRequest(
          it.partition(),
          new TransactionMarker(
              m.producerId(), m.producerEpoch(), m.commit(), m.coordinatorEpoch()),
          it.legacy());
    }
  }

  static final class StableAtAppend extends MutationPoints {
    @Override
    public LogState reported(LogState log) {
      LogTransactions t = log.transactions();
      return log.with(
          new LogTransactions(t.open(), t.markers(), List.of(), t.undoableFrom(), t.aborted()));
    }
  }

  static final class MarkerConfirmedAtAppend extends MutationPoints {
    private boolean inside;

    @Override
    public void input(SimulatedReplica replica, ReplicaInput input) {
      if (!inside
          && replica.core().isLeader()
          && input instanceof Asked ask
          && ask.request() instanceof WriteMarkerRequest marker) {
        inside = true;
        replica.asked(marker, ignored -> {});
        inside = false;
        replica.perform(
            new ReplicaEffect.Answer(
                ask.token(),
                new ProduceResponse(
                    ErrorCode.NONE,
                    replica.core().log().endOffset(),
                    0,
                    CurrentLeader.UNKNOWN,
                    "")));
      } else {
        replica.step(input);
      }
    }
  }

  static final class NoEpochBump extends OtherRequests {
    @Override
    ReplicaRequest<?> instead(SimulatedReplica replica, ReplicaRequest<?> request) {
      if (request instanceof CoordinatorRequest it && it.body() instanceof EndTransaction end) {
        TransactionalProducer p = end.producer();
        return new CoordinatorRequest(
            it.partition(),
            new EndTransaction(
                new TransactionalProducer(p.transactionalId(), p.producerId(), p.epoch(), true),
                end.commit()));
      }
      return request;
    }
  }

  /** A batch joins its producer's open transaction, whatever the epoch of that one. */
  static final class OlderTransactionJoined extends OtherRequests {
    @Override
    ReplicaRequest<?> instead(SimulatedReplica replica, ReplicaRequest<?> request) {
      if (!(request instanceof ProduceRequest it)
          || it.transaction() == null
          || !replica.core().isLeader()) {
        return request;
      }
      long id = it.transaction().producerId();
      short open = replica.core().log().transactions().openOf(id).producerEpoch();
      if (open < 0 || open >= it.transaction().epoch()) {
        return request;
      }
      var known = replica.core().log().producers().asMap().get(id);
      RecordBatchBuilder batch =
          new RecordBatchBuilder(Compression.NONE, 128)
              .producer(id, open, known.get(known.size() - 1).lastSequence() + 1);
      RecordBatch.at(it.batches(), 0)
          .records()
          .forEach(r -> batch.append(r.timestamp(), null, r.value(), List.of()));
      return new ProduceRequest(
          it.partition(),
          -1,
          it.acks(),
          batch.buildTransactional(),
          new TransactionalProducer(it.transaction().transactionalId(), id, open, false));
    }
  }

  static final class OffsetsBeforeMarker extends MutationPoints {
    @Override
    public void coordinate(
        SimulatedCoordinatorRuntime coordinators, Request<?> request, Consumer<Response> answer) {
      coordinators.take(
          request,
          response -> {
            if (request instanceof GroupRequest.CommitInTransaction it) {
              TransactionMarker early =
                  new TransactionMarker(
                      it.producer().producerId(), Short.MAX_VALUE, true, Integer.MAX_VALUE);
              coordinators.ask(
                  new WriteMarkerRequest(PartitionId.METADATA, early, false), ignored -> {});
            }
            answer.accept(response);
          });
    }
  }

  static final class AbortedIndexNotTruncated extends MutationPoints {
    @Override
    public void input(SimulatedReplica replica, ReplicaInput input) {
      LogState before = replica.core().log();
      replica.step(
          input instanceof ReplicaInput.LogPersisted it && it.log().endOffset() < before.endOffset()
              ? new ReplicaInput.LogPersisted(with(it.log(), before.transactions().aborted()))
              : input);
    }
  }

  static final class AbortedIndexNotRecovered extends MutationPoints {
    @Override
    public void input(SimulatedReplica replica, ReplicaInput input) {
      replica.step(
          input instanceof ReplicaInput.LogRecovered it
              ? new ReplicaInput.LogRecovered(with(it.log(), AbortedTransactionIndex.EMPTY))
              : input);
    }
  }

  /** The leader asks the coordinator, but does not wait for its answer. */
  static final class FirstWriteUnverified extends MutationPoints {
    @Override
    public void effect(SimulatedReplica replica, ReplicaEffect effect) {
      if (effect instanceof ReplicaEffect.Verify verify) {
        replica.verified(
            verify, new TransactionResponse.Accepted(ErrorCode.NONE, 0, (short) 0, 0, 0));
      }
      replica.perform(effect);
    }
  }

  /** Markers that are still unwritten after the transaction's timeout become abort markers. */
  static final class PreparedTimesOut extends OtherRequests {
    private final Map<Long, Long> since = new HashMap<>();

    @Override
    ReplicaRequest<?> instead(SimulatedReplica replica, ReplicaRequest<?> request) {
      long now = replica.node.sim.now;
      return request instanceof WriteMarkerRequest it
              && now
                      - since.computeIfAbsent(
                          it.marker().producerId() << 16 | it.marker().producerEpoch(), key -> now)
                  > ConsumeTransformProduceClient.TIMEOUT_MS * MS
          ? with(it, false, it.marker().coordinatorEpoch())
          : request;
    }
  }

  /** The log has room for one producer's transaction. */
  static final class OpenTransactionForgotten extends MutationPoints {
    @Override
    public LogState reported(LogState log) {
      LogTransactions t = log.transactions();
      return t.open().size() < 2
          ? log
          : log.with(
              new LogTransactions(
                  t.open().minus(Collections.min(t.open().keySet())),
                  t.markers(),
                  t.recent(),
                  t.undoableFrom(),
                  t.aborted()));
    }
  }
}
