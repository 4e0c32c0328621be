package io.tidemark.machine;

import io.tidemark.machine.internal.MachineTypeLogic.RequestWithReply;
import io.tidemark.machine.internal.codec.ValueCodec;
import io.tidemark.machine.internal.codec.schema.TypeIntrospection;
import io.tidemark.machine.internal.core.model.MachineLogic.CallLimit;
import io.tidemark.machine.internal.core.model.MachineLogic.ExternalCallAction;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.ResultCommand;
import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Serializes a type's calls to the outside and their results, and runs their functions. */
final class ExternalCallAdapter {
  private final String name;
  private final ValueCodec.Factory codecs;
  private final boolean needsFunctions;
  private final Map<Class<?>, ExternalCalls.Chain.Entry> functions;
  private final ValueCodec requests;
  private final Map<Class<?>, ValueCodec> replies = new HashMap<>();

  /**
   * @param calls null where only handlers run. They may then make any call
   * @param answered the classes that have a result handler
   */
  ExternalCallAdapter(
      String name,
      ValueCodec.Factory codecs,
      @Nullable ExternalCalls calls,
      Set<Class<?>> answered) {
    this.name = name;
    this.codecs = codecs;
    this.needsFunctions = calls != null;
    this.functions = calls instanceof ExternalCalls.Chain it ? it.entries : Map.of();
    List<Class<?>> withResults =
        answered.stream().filter(ExternalCall.class::isAssignableFrom).toList();
    withResults.forEach(it -> replies.put(it, newReplies(it)));
    this.requests =
        codecs.outsideCalls(
            Stream.concat(functions.keySet().stream(), withResults.stream()).distinct().toList());
  }

  ExternalCallAction encode(String key, @Nullable ExternalCall<?> call) {
    if (call == null) {
      return new ExternalCallAction(key, null, false);
    }
    Class<?> type = TypeIntrospection.classOf(call);
    if (needsFunctions) {
      entryOf(call);
    }
    ValueCodec codec = needsFunctions ? requests : codecs.outsideCalls(List.of(type));
    return new ExternalCallAction(key, codec.encode(call), replies.containsKey(type));
  }

  Object decode(Payload request) {
    return requests.decode(request);
  }

  RequestWithReply decode(ResultCommand result) {
    Object call = decode(result.request());
    return new RequestWithReply(call, repliesTo(call).decode(result.reply()));
  }

  CallLimit limitOf(Payload request) {
    Object call = decode(request);
    return new CallLimit(TypeIntrospection.classOf(call).getName(), entryOf(call).maxRunning());
  }

  Runnable attempt(ExternalCallAction stored, BiConsumer<Payload, Throwable> outcome) {
    Object call = decode(stored.request());
    ValueCodec codec = stored.wantsResult() ? repliesTo(call) : null;
    CompletionStage<?> stage =
        Objects.requireNonNull(
            entryOf(call).function().apply(call), "the function of a call returned no stage");
    stage
        .thenApply(reply -> codec == null ? Payload.NONE : codec.encode(reply))
        .whenComplete(
            (reply, e) ->
                outcome.accept(
                    reply,
                    e instanceof CompletionException && e.getCause() != null ? e.getCause() : e));
    // A stage that nobody can complete must not keep its call in the heap.
    var open = new WeakReference<>(stage);
    return () -> cancel(open.get());
  }

  /** A stage may refuse it. */
  private static void cancel(@Nullable CompletionStage<?> stage) {
    try {
      if (stage instanceof Future<?> it) {
        it.cancel(true);
      }
    } catch (RuntimeException refused) {
      // Its call is retried anyway.
    }
  }

  /** A call of a release that had a result handler still runs. Only its result is parked. */
  private ValueCodec repliesTo(Object call) {
    ValueCodec known = replies.get(TypeIntrospection.classOf(call));
    return known == null ? newReplies(TypeIntrospection.classOf(call)) : known;
  }

  private ValueCodec newReplies(Class<?> call) {
    return codecs.replies(call, TypeIntrospection.replyOf(call, ExternalCall.class));
  }

  private ExternalCalls.Chain.Entry entryOf(Object call) {
    ExternalCalls.Chain.Entry found = functions.get(TypeIntrospection.classOf(call));
    if (found == null) {
      throw new IllegalArgumentException(
          "type '%s' has no function for the call %2$s; start it with ExternalCalls.on(%2$s.class, ...)"
              .formatted(name, TypeIntrospection.classOf(call).getSimpleName()));
    }
    return found;
  }
}
