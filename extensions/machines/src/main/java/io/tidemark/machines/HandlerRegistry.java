package io.tidemark.machines;

import io.tidemark.machines.internal.codec.schema.EnumConstants;
import io.tidemark.machines.internal.codec.schema.SchemaHistory;
import io.tidemark.machines.internal.codec.schema.TypeIntrospection;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Holds, in immutable collections, the code that an application has registered on a {@code
 * MachineType}: the handler for each class of command, query and event, and the predicates that
 * select state machines for secondary indexes. It also holds the type's schema changes.
 */
record HandlerRegistry<E, S>(
    Map<Class<?>, CommandHandler<E, S, Object, ?>> commands,
    Map<Class<?>, BiFunction<S, Object, ?>> queries,
    Map<Class<?>, BiFunction<S, Object, S>> events,
    Map<String, Predicate<? super S>> lists,
    SchemaHistory schemaHistory) {

  static <E, S> HandlerRegistry<E, S> none() {
    return new HandlerRegistry<>(Map.of(), Map.of(), Map.of(), Map.of(), SchemaHistory.NONE);
  }

  <R, C> HandlerRegistry<E, S> onCommand(Class<C> type, CommandHandler<E, S, C, R> handler) {
    CommandHandler<E, S, Object, R> untyped =
        (state, it, effects) -> handler.apply(state, type.cast(it), effects);
    var updated = withHandler(commands, type, untyped);
    return new HandlerRegistry<>(updated, queries, events, lists, schemaHistory);
  }

  <Q> HandlerRegistry<E, S> onQuery(Class<Q> type, BiFunction<S, Q, ?> handler) {
    BiFunction<S, Object, ?> untyped = (state, it) -> handler.apply(state, type.cast(it));
    var updated = withHandler(queries, type, untyped);
    return new HandlerRegistry<>(commands, updated, events, lists, schemaHistory);
  }

  <T> HandlerRegistry<E, S> onEvent(Class<T> type, BiFunction<S, T, S> handler) {
    BiFunction<S, Object, S> untyped = (state, it) -> handler.apply(state, type.cast(it));
    var updated = withHandler(events, type, untyped);
    return new HandlerRegistry<>(commands, queries, updated, lists, schemaHistory);
  }

  HandlerRegistry<E, S> withList(String name, Predicate<? super S> condition) {
    Map<String, Predicate<? super S>> updated = new HashMap<>(lists);
    if (updated.put(name, condition) != null) {
      throw new IllegalArgumentException(
          "the list '%s' is declared twice; keep one".formatted(name));
    }
    return new HandlerRegistry<>(commands, queries, events, Map.copyOf(updated), schemaHistory);
  }

  HandlerRegistry<E, S> withSchemaHistory(SchemaHistory schema) {
    return new HandlerRegistry<>(commands, queries, events, lists, schema);
  }

  /**
   * Returns the handler for a message's class, or throws an exception that says how to add one.
   *
   * @param handlerKind the kind of handler for the error message, such as "Command" or "Event"
   */
  static <H> H requireHandler(
      String typeName, Map<Class<?>, H> handlers, String handlerKind, Object message) {
    H handler = handlers.get(TypeIntrospection.storedClassOf(message));
    if (handler == null) {
      throw new IllegalArgumentException(
          "type '%s' has no handler for the %s %s; add it with on%s"
              .formatted(
                  typeName,
                  handlerKind.toLowerCase(Locale.ROOT),
                  TypeIntrospection.storedClassOf(message).getSimpleName(),
                  handlerKind));
    }
    return handler;
  }

  /**
   * Returns a copy of the map with the handler added for a class, or for each implementation of a
   * sealed type. Throws if one of those classes already has a handler.
   */
  private static <H> Map<Class<?>, H> withHandler(
      Map<Class<?>, H> handlers, Class<?> type, H handler) {
    Map<Class<?>, H> updated = new HashMap<>(handlers);
    for (Class<?> concreteClass : concreteClassesOf(type).toList()) {
      if (updated.put(concreteClass, handler) != null) {
        throw new IllegalArgumentException(concreteClass.getName() + " has two handlers; keep one");
      }
    }
    return Map.copyOf(updated);
  }

  /** Returns the class itself if it is concrete, or all implementations if it is a sealed type. */
  private static Stream<Class<?>> concreteClassesOf(Class<?> type) {
    if (EnumConstants.isEnum(type) || type.isArray() || !Modifier.isAbstract(type.getModifiers())) {
      return Stream.of(type);
    }
    if (!type.isSealed()) {
      throw new IllegalArgumentException(
          type.getName() + " is abstract; seal it, or add a handler for each of its classes");
    }
    return Stream.of(type.getPermittedSubclasses())
        .flatMap(HandlerRegistry::concreteClassesOf)
        .distinct();
  }
}
