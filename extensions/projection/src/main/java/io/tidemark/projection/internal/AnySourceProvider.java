package io.tidemark.projection.internal;

import akka.NotUsed;
import akka.projection.OffsetVerification;
import akka.projection.scaladsl.SourceProvider;
import akka.projection.scaladsl.VerifiableSourceProvider;
import akka.stream.scaladsl.Source;
import io.tidemark.client.TopicPartition;
import io.tidemark.internal.dispatch.ForeignStages;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import scala.Function0;
import scala.Option;
import scala.concurrent.ExecutionContext;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;
import scala.jdk.javaapi.OptionConverters;

/**
 * Presents a source provider of the Java API or of the Scala API as the Scala provider that Akka's
 * implementation needs, and can transform its source.
 *
 * @param original the application's provider, whose class says more about the source
 * @param partition the partition that the provider reads, if it is Tidemark's provider for topics
 */
public record AnySourceProvider<O, E>(
    Object original,
    Optional<TopicPartition> partition,
    Function<Function0<Future<Option<O>>>, Future<Source<E, NotUsed>>> sourceFactory,
    Function<E, O> offsetExtractor,
    ToLongFunction<E> creationTimeExtractor)
    implements VerifiableSourceProvider<O, E> {

  public static <O, E> AnySourceProvider<O, E> ofScala(
      SourceProvider<O, E> provider, Optional<TopicPartition> partition) {
    return new AnySourceProvider<>(
        provider,
        partition,
        provider::source,
        provider::extractOffset,
        provider::extractCreationTime);
  }

  public static <O, E> AnySourceProvider<O, E> ofJava(
      akka.projection.javadsl.SourceProvider<O, E> provider, Optional<TopicPartition> partition) {
    return new AnySourceProvider<>(
        provider,
        partition,
        offset -> scalaSourceOf(provider, offset),
        provider::extractOffset,
        provider::extractCreationTime);
  }

  /** Calls a Java provider in the way in which Akka calls a Scala provider. */
  public static <O, E> Future<Source<E, NotUsed>> scalaSourceOf(
      akka.projection.javadsl.SourceProvider<O, E> provider, Function0<Future<Option<O>>> offset) {
    CompletionStage<akka.stream.javadsl.Source<E, NotUsed>> source =
        provider.source(
            () ->
                ForeignStages.detach(FutureConverters.asJava(offset.apply()))
                    .thenApply(stored -> OptionConverters.toJava(stored)));
    return FutureConverters.asScala(
        ForeignStages.detach(source).thenApply(akka.stream.javadsl.Source::asScala));
  }

  /** Returns a provider that transforms each source as soon as the original has created it. */
  AnySourceProvider<O, E> mapSource(
      UnaryOperator<Source<E, NotUsed>> change, ExecutionContext executor) {
    return new AnySourceProvider<>(
        original,
        partition,
        offset -> sourceFactory.apply(offset).map(change::apply, executor),
        offsetExtractor,
        creationTimeExtractor);
  }

  @Override
  public Future<Source<E, NotUsed>> source(Function0<Future<Option<O>>> offset) {
    return sourceFactory.apply(offset);
  }

  @Override
  public O extractOffset(E envelope) {
    return offsetExtractor.apply(envelope);
  }

  @Override
  public long extractCreationTime(E envelope) {
    return creationTimeExtractor.applyAsLong(envelope);
  }

  @Override
  @SuppressWarnings("unchecked")
  public OffsetVerification verifyOffset(O offset) {
    if (original instanceof VerifiableSourceProvider<?, ?> provider) {
      return ((VerifiableSourceProvider<O, E>) provider).verifyOffset(offset);
    }
    if (original instanceof akka.projection.javadsl.VerifiableSourceProvider<?, ?> provider) {
      return ((akka.projection.javadsl.VerifiableSourceProvider<O, E>) provider)
          .verifyOffset(offset);
    }
    return OffsetVerification.verificationSuccess();
  }
}
