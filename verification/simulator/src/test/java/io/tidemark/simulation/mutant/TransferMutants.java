package io.tidemark.simulation.mutant;

import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.DeliverMessages;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.protocol.replica.SessionResponse.Delivered;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedState;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machine.internal.core.call.ExternalCallEnding;
import io.tidemark.machine.internal.core.call.ExternalCallProgress;
import io.tidemark.machine.internal.core.lists.ListRecord;
import io.tidemark.machine.internal.core.messaging.Delivery;
import io.tidemark.machine.internal.core.messaging.ParkedMessages;
import io.tidemark.machine.internal.core.messaging.SimMachines;
import io.tidemark.machine.internal.core.model.ExternalCallRecords;
import io.tidemark.machine.internal.core.model.MessageEnvelope;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.TimerRecord;
import io.tidemark.simulation.MutationPoints;
import io.tidemark.simulation.SimulatedNode;
import io.tidemark.simulation.SimulatedStandby;
import io.tidemark.simulation.model.AccountPosting;
import io.tidemark.simulation.mutant.MachineMutants.Wrapped;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Deliberate bugs in state machines' messages to each other, their external calls and their lists
 * (indexes by state), such as sending a message before it is committed. They wrap the real code and
 * alter its records or requests. Tests enable one {@link Mutant} at a time, to prove that the
 * simulator detects it.
 */
final class TransferMutants {
  private TransferMutants() {}

  private static MutationPoints wrapping(UnaryOperator<ReplicatedState> wrapper) {
    return new MutationPoints() {
      @Override
      public ReplicatedState state(ReplicatedState right) {
        return wrapper.apply(right);
      }
    };
  }

  static MutationPoints sendBeforeCommit() {
    return wrapping(it -> new ActsEarly(it, SimMachines::isMessage));
  }

  static MutationPoints callBeforeCommit() {
    return wrapping(it -> new ActsEarly(it, record -> SimMachines.workOf(record) != null));
  }

  /** Takes some of a command's records for committed at once. */
  private static final class ActsEarly extends Wrapped {
    private final Predicate<Record> which;
    private final Set<Long> applied = new HashSet<>();

    ActsEarly(ReplicatedState state, Predicate<Record> which) {
      super(state);
      this.which = which;
    }

    @Override
    public void afterApply() {
      uncommitted.stream()
          .map(Appended::record)
          .filter(it -> which.test(it) && applied.add(it.offset()))
          .forEach(it -> state.apply(it, null));
      super.afterApply();
    }

    @Override
    public void apply(Record record, Object attachment) {
      if (applied.remove(record.offset()) && which.test(record)) {
        uncommitted.poll();
      } else {
        super.apply(record, attachment);
      }
    }
  }

  static final class UncommittedMarkAcknowledged extends MutationPoints {
    private final Map<ByteBuffer, Consumer<Response>> senders = new HashMap<>();

    @Override
    public void session(
        SimulatedStandby standby, SessionRequest request, Consumer<Response> answer) {
      if (request instanceof DeliverMessages) {
        senders.put(request.payload().slice(), answer);
      }
      super.session(standby, request, answer);
    }

    @Override
    public ReplicatedState state(ReplicatedState right) {
      return new Wrapped(right) {
        @Override
        public void delivered(ByteBuffer delivery, Consumer<SessionResponse> answer) {
          super.delivered(delivery, answer.andThen(senders.get(delivery)));
        }
      };
    }
  }

  static MutationPoints uncommittedMarkKept() {
    return wrapping(
        right ->
            new Wrapped(right) {
              @Override
              public void stepDown() {
                uncommitted.stream()
                    .filter(it -> SimMachines.isMark(it.record().key()))
                    .forEach(it -> state.apply(it.record(), null));
                super.stepDown();
              }
            });
  }

  static MutationPoints markInNextGroup() {
    return new MachineMutants.LastInNextBatch(it -> SimMachines.isMark(it.key()));
  }

  /** Changes the records of a batch that deletes a machine. */
  private static MutationPoints afterDeletion(Predicate<Record> which, ByteBuffer value) {
    return new MachineMutants.Rewriting() {
      private boolean deletes;

      @Override
      public void standbyAsks(
          SimulatedStandby standby,
          ReplicaRequest<?> request,
          Consumer<Response> answer,
          Next next) {
        deletes =
            request instanceof ProduceRequest it
                && MachineMutants.recordsOf(it).stream().anyMatch(SimMachines::isDeletion);
        super.standbyAsks(standby, request, answer, next);
      }

      @Override
      Record changed(Record it) {
        return deletes && which.test(it)
            ? new Record(it.offset(), it.timestamp(), it.key(), value, it.headers())
            : it;
      }
    };
  }

  static MutationPoints markDeletedWithMachine() {
    return afterDeletion(it -> SimMachines.isMark(it.key()), null);
  }

  static MutationPoints deletedMachineListed() {
    return afterDeletion(
        it -> it.value() == null && ListRecord.of(it) != null, LengthPrefixedList.NONE);
  }

  /** Changes each delivery at its receiver. Messages that it removes count as accepted. */
  private abstract static class Receiving extends MutationPoints {
    List<ByteBuffer> messagesOf(Delivery delivery) {
      return delivery.messages();
    }

    UUID clusterOf(Delivery delivery, SimulatedStandby receiver) {
      return delivery.cluster();
    }

    @Override
    public void session(
        SimulatedStandby standby, SessionRequest request, Consumer<Response> answer) {
      if (!(request instanceof DeliverMessages)) {
        super.session(standby, request, answer);
        return;
      }
      Delivery right = Delivery.decode(request.payload().slice());
      Delivery wrong =
          new Delivery(
              clusterOf(right, standby),
              right.from(),
              right.type(),
              messagesOf(right),
              right.accepted());
      int removed = right.messages().size() - wrong.messages().size();
      super.session(
          standby,
          request.withPayload(wrong.encode()),
          it ->
              answer.accept(
                  it instanceof Delivered delivered
                      ? new Delivered(delivered.accepted() + removed)
                      : it));
    }
  }

  static final class PredecessorIgnored extends Receiving {
    @Override
    List<ByteBuffer> messagesOf(Delivery it) {
      return it.messages().stream().skip(it.messages().size() > 2 ? 1 : 0).toList();
    }
  }

  /** Each message without a result seems to have a sender of its own. */
  static final class ParkedMessageOvertaken extends Receiving {
    @Override
    List<ByteBuffer> messagesOf(Delivery delivery) {
      return delivery.messages().stream().map(MessageEnvelope::read).map(this::renamed).toList();
    }

    private ByteBuffer renamed(MessageEnvelope it) {
      String from = it.role() == MessageEnvelope.Role.REQUEST ? it.from() : it.from() + it.offset();
      return new MessageEnvelope(it.epoch(), it.offset(), from, it.to(), it.role(), it.payload())
          .value();
    }
  }

  static final class ClusterIdIgnored extends Receiving {
    @Override
    UUID clusterOf(Delivery delivery, SimulatedStandby receiver) {
      return receiver.host.image().clusterId();
    }
  }

  static MutationPoints poisonDropped() {
    return new MachineMutants.ParkedDeleted(ParkedMessages::isKey);
  }

  static final class ResultMatchedByKey extends MutationPoints {
    private final Map<String, BiConsumer<Payload, Throwable>> newest = new HashMap<>();

    @Override
    public BiConsumer<Payload, Throwable> outcomeOf(
        SimulatedNode node, AccountPosting call, BiConsumer<Payload, Throwable> right) {
      String key = node + " " + call.pair();
      newest.put(key, right);
      return right.andThen((reply, thrown) -> newest.get(key).accept(reply, thrown));
    }
  }

  /** Changes the value of the record that stores a failed attempt. */
  private static MutationPoints afterFailedAttempt(Function<TimerRecord, ByteBuffer> value) {
    return new MachineMutants.Rewriting() {
      @Override
      Record changed(Record it) {
        TimerRecord call =
            SimMachines.workOf(it) == null || it.value() == null
                ? null
                : TimerRecord.read(it.value());
        return call != null && ExternalCallRecords.isFailedCall(call)
            ? new Record(it.offset(), it.timestamp(), it.key(), value.apply(call), it.headers())
            : it;
      }
    };
  }

  static MutationPoints failedCallDropped() {
    return afterFailedAttempt(call -> null);
  }

  static MutationPoints attemptsForgotten() {
    return afterFailedAttempt(
        call ->
            new TimerRecord(
                    call.id(),
                    call.timer(),
                    call.startedMs(),
                    ExternalCallProgress.ofNew(call.progress().id()),
                    null)
                .value());
  }

  static final class CallOutlivesFailure extends MachineMutants.Rewriting {
    @Override
    Record changed(Record it) {
      ExternalCallEnding ending = ExternalCallEnding.in(it.headers());
      return ending != null && ending.kind() == ExternalCallEnding.Kind.FAILURE
          ? new Record(
              it.offset(), it.timestamp(), TimerRecord.keyOf("other", "timer"), null, List.of())
          : it;
    }
  }

  static final class CallDuringRestore extends MutationPoints {
    @Override
    public ReplicatedStateContext host(ReplicatedStateContext right) {
      return (ReplicatedStateContext)
          Proxy.newProxyInstance(
              ReplicatedStateContext.class.getClassLoader(),
              new Class<?>[] {ReplicatedStateContext.class},
              (proxy, method, it) ->
                  method.getName().equals("pausesSideEffects")
                      ? Boolean.FALSE
                      : method.invoke(right, it));
    }
  }
}
