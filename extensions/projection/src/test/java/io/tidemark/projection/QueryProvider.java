package io.tidemark.projection;

import akka.NotUsed;
import akka.persistence.query.Offset;
import akka.projection.javadsl.SourceProvider;
import akka.stream.javadsl.Source;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** An application's own provider, which does not say which slices it reads. */
final class QueryProvider<E> extends SourceProvider<Offset, E> {
  private final Function<Optional<Offset>, Source<E, NotUsed>> query;
  private final Function<E, Offset> offsetOf;

  QueryProvider(
      Function<Optional<Offset>, Source<E, NotUsed>> query, Function<E, Offset> offsetOf) {
    this.query = query;
    this.offsetOf = offsetOf;
  }

  @Override
  public CompletionStage<Source<E, NotUsed>> source(
      Supplier<CompletionStage<Optional<Offset>>> stored) {
    return stored.get().thenApply(query);
  }

  @Override
  public Offset extractOffset(E envelope) {
    return offsetOf.apply(envelope);
  }

  @Override
  public long extractCreationTime(E envelope) {
    return 0;
  }
}
