package io.tidemark.machines;

import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.machines.internal.MachineTypeLogic.RequestWithReply;
import io.tidemark.machines.internal.codec.ValueCodec;
import io.tidemark.machines.internal.codec.schema.TypeIntrospection;
import io.tidemark.machines.internal.core.call.ExternalCallProgress;
import io.tidemark.machines.internal.core.call.UnstorableResultException;
import io.tidemark.machines.internal.core.model.MachineLogic.CallClass;
import io.tidemark.machines.internal.core.model.MachineLogic.ExternalCallAction;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.ResultCommand;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Connects the runtime, which handles only bytes, to the functions that an application has
 * registered for a state machine type's external calls (side effects such as HTTP requests). It
 * deserializes a stored request, invokes its function and serializes the result.
 */
final class ExternalCallAdapter {
  private record Attempt(String callId, long number) implements CallAttempt {}

  private final String typeName;
  private final ValueCodec.Factory codecs;

  /**
   * Whether a call without a registered function is rejected. It is false in handlers' unit tests.
   */
  private final boolean requiresFunctions;

  private final Map<Class<?>, ExternalCalls.Chain.Entry> functions;
  private final ValueCodec requestCodec;

  /** The codec for the result of each class of call that has a result handler. */
  private final Map<Class<?>, ValueCodec> replyCodecs = new HashMap<>();

  /** Codecs created on demand when handlers run without functions, as in a unit test. */
  private final Map<Class<?>, ValueCodec> undeclaredCodecs = new ConcurrentHashMap<>();

  /**
   * Creates the codecs for a type's external calls and their results.
   *
   * @param calls the registered functions, or null if only the handlers are run, as in a unit test.
   *     Handlers may then request any call
   */
  ExternalCallAdapter(
      String typeName,
      ValueCodec.Factory codecs,
      @Nullable ExternalCalls calls,
      HandlerRegistry<?, ?> handlers) {
    this.typeName = typeName;
    this.codecs = codecs;
    this.requiresFunctions = calls != null;
    this.functions = calls instanceof ExternalCalls.Chain it ? it.entries : Map.of();
    List<Class<?>> callsWithResultHandler =
        handlers.results().keySet().stream().filter(ExternalCall.class::isAssignableFrom).toList();
    callsWithResultHandler.forEach(it -> replyCodecs.put(it, createReplyCodec(it)));
    this.requestCodec =
        codecs.forExternalCalls(
            Stream.of(functions.keySet(), handlers.results().keySet(), handlers.failures().keySet())
                .flatMap(Set::stream)
                .filter(ExternalCall.class::isAssignableFrom)
                .distinct()
                .toList());
  }

  /**
   * Serializes an external call that a handler has requested, or a cancellation if the call is
   * null.
   */
  ExternalCallAction encode(String key, @Nullable ExternalCall<?> call) {
    if (call == null) {
      return new ExternalCallAction(key, null, false);
    }
    Class<?> type = TypeIntrospection.storedClassOf(call);
    if (requiresFunctions) {
      // Fail the effect now, rather than store a call that no function can perform.
      requireFunction(call);
    }
    ValueCodec codec =
        requiresFunctions
            ? requestCodec
            : undeclaredCodecs.computeIfAbsent(type, it -> codecs.forExternalCalls(List.of(it)));
    return new ExternalCallAction(key, codec.encode(call), replyCodecs.containsKey(type));
  }

  Object decode(Payload request) {
    return requestCodec.decodeNonNull(request);
  }

  /** Deserializes a finished external call together with its result or failure. */
  RequestWithReply decode(ResultCommand result) {
    Object call = decode(result.request());
    return new RequestWithReply(
        call, result.isFailure() ? result.failure() : replyCodecFor(call).decode(result.reply()));
  }

  /** Returns the class name and the retry policy of a serialized external call. */
  CallClass callClassOf(Payload request) {
    Object call = decode(request);
    return new CallClass(
        TypeIntrospection.storedClassOf(call).getName(), requireFunction(call).policy().settings);
  }

  /**
   * Invokes the application's function for a stored external call once.
   *
   * @param onOutcome receives the serialized result or the exception
   * @return an action that cancels the attempt
   */
  Runnable startAttempt(
      ExternalCallAction stored,
      ExternalCallProgress progress,
      BiConsumer<@Nullable Payload, @Nullable Throwable> onOutcome) {
    Object call = decode(stored.requireRequest());
    ValueCodec codec = stored.wantsResult() ? replyCodecFor(call) : null;
    CompletionStage<?> stage =
        Objects.requireNonNull(
            requireFunction(call)
                .function()
                .apply(
                    call, new Attempt(progress.callId().toString(), progress.failedAttempts() + 1)),
            "the function of an external call returned no stage");
    ForeignStages.detach(stage)
        .thenApply(reply -> codec == null ? Payload.NONE : encodeResult(codec, reply))
        .whenComplete((reply, e) -> onOutcome.accept(reply, FailureCauses.unwrap(e)));
    return () -> cancel(stage);
  }

  private static Payload encodeResult(ValueCodec codec, @Nullable Object reply) {
    try {
      return codec.encode(reply);
    } catch (Throwable e) {
      throw new UnstorableResultException(e);
    }
  }

  private static void cancel(CompletionStage<?> stage) {
    try {
      if (stage instanceof Future<?> it) {
        it.cancel(true);
      }
    } catch (RuntimeException unsupported) {
      // A stage need not support cancellation. Its outcome is ignored either way.
    }
  }

  /**
   * Returns the codec for an external call's result, and creates one if this release has no result
   * handler for the call. A call that an earlier release stored must still run, and only its result
   * is then parked.
   */
  private ValueCodec replyCodecFor(Object call) {
    ValueCodec codec = replyCodecs.get(TypeIntrospection.storedClassOf(call));
    return codec == null ? createReplyCodec(TypeIntrospection.storedClassOf(call)) : codec;
  }

  private ValueCodec createReplyCodec(Class<?> callClass) {
    return codecs.forReplies(
        callClass, TypeIntrospection.replyTypeOf(callClass, ExternalCall.class));
  }

  /** Returns the function and retry policy registered for a call, or throws if there are none. */
  private ExternalCalls.Chain.Entry requireFunction(Object call) {
    ExternalCalls.Chain.Entry entry = functions.get(TypeIntrospection.storedClassOf(call));
    if (entry == null) {
      throw new IllegalArgumentException(
          "type '%s' has no function for the external call %2$s; start it with ExternalCalls.on(%2$s.class, ...)"
              .formatted(typeName, TypeIntrospection.storedClassOf(call).getSimpleName()));
    }
    return entry;
  }
}
