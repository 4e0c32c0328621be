package io.tidemark.machine;

import com.fasterxml.jackson.databind.JavaType;
import io.tidemark.machine.internal.PayloadCodec;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The handlers of a type, by the simple names of their classes. Immutable. */
record Handlers<E, S>(
    Map<String, Entry<CommandHandler<E, S, Object, ?>>> commands,
    Map<String, Entry<BiFunction<S, Object, ?>>> queries,
    Map<String, Entry<BiFunction<S, Object, S>>> events) {

  /**
   * @param reply the declared type of the reply; for an event, its own type
   */
  record Entry<H>(String name, JavaType type, JavaType reply, H handler) {}

  static <E, S> Handlers<E, S> none() {
    return new Handlers<>(Map.of(), Map.of(), Map.of());
  }

  <R, C> Handlers<E, S> onCommand(Class<C> type, CommandHandler<E, S, C, R> handler) {
    CommandHandler<E, S, Object, R> any =
        (state, it, to) -> handler.apply(state, type.cast(it), to);
    return new Handlers<>(plus(commands, type, Command.class, any), queries, events);
  }

  <Q> Handlers<E, S> onQuery(Class<Q> type, BiFunction<S, Q, ?> handler) {
    BiFunction<S, Object, ?> any = (state, it) -> handler.apply(state, type.cast(it));
    return new Handlers<>(commands, plus(queries, type, Query.class, any), events);
  }

  <T> Handlers<E, S> onEvent(Class<T> type, BiFunction<S, T, S> handler) {
    BiFunction<S, Object, S> any = (state, it) -> handler.apply(state, type.cast(it));
    return new Handlers<>(commands, queries, plus(events, type, null, any));
  }

  private static <H> Map<String, Entry<H>> plus(
      Map<String, Entry<H>> known, Class<?> type, @Nullable Class<?> withReply, H handler) {
    Map<String, Entry<H>> all = new HashMap<>(known);
    for (Class<?> each : classesOf(type).toList()) {
      String name = each.getSimpleName();
      JavaType own = PayloadCodec.typeOf(each);
      JavaType reply = withReply == null ? own : PayloadCodec.argumentOf(each, withReply);
      Entry<H> other = all.put(name, new Entry<>(name, own, reply, handler));
      if (other != null) {
        throw new IllegalArgumentException(
            "%s and %s have handlers and the same simple name; keep one, or rename one"
                .formatted(other.type().getRawClass().getName(), each.getName()));
      }
    }
    return Map.copyOf(all);
  }

  private static Stream<Class<?>> classesOf(Class<?> type) {
    if (type.isEnum() || type.isArray() || !Modifier.isAbstract(type.getModifiers())) {
      return Stream.of(type);
    }
    if (!type.isSealed()) {
      throw new IllegalArgumentException(
          type.getName() + " is abstract; seal it, or add a handler for each of its classes");
    }
    return Stream.of(type.getPermittedSubclasses()).flatMap(Handlers::classesOf).distinct();
  }
}
