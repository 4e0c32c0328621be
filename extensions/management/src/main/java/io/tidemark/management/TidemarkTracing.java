package io.tidemark.management;

import akka.annotation.ApiMayChange;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.RecordMetadata;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.management.internal.TraceHeaders;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates OpenTelemetry spans for sending and processing records. A record carries its trace
 * context from producer to consumer in the W3C headers {@code traceparent} and {@code tracestate}.
 * This class is thread-safe.
 *
 * <pre>{@code
 * TidemarkTracing tracing = new TidemarkTracing(openTelemetry);
 * tracing.send(producer, new ProducerRecord<>("orders", order));
 * // In the consumer:
 * tracing.process(record, () -> ship(record.value()));
 * }</pre>
 */
@ApiMayChange
public final class TidemarkTracing {
  private static final String PARTITION_ATTRIBUTE = "messaging.destination.partition.id";
  private static final String OFFSET_ATTRIBUTE = "messaging.tidemark.offset";

  private final Tracer tracer;

  /** Creates an instance whose spans have the instrumentation scope {@code io.tidemark}. */
  public TidemarkTracing(OpenTelemetry telemetry) {
    this.tracer = telemetry.getTracer("io.tidemark");
  }

  /**
   * Sends a record within a new child of the current span. The new span ends when the record is
   * acknowledged or has failed.
   *
   * @return the outcome of the producer's {@code send}
   */
  public <K, V> CompletionStage<RecordMetadata> send(
      Producer<K, V> producer, ProducerRecord<K, V> record) {
    Span span = newSpanBuilder("send", record.topic(), SpanKind.PRODUCER).startSpan();
    return runInSpan(
        span,
        () ->
            producer
                .send(TraceHeaders.inject(span, record))
                .thenApply(
                    metadata -> {
                      span.setAttribute(PARTITION_ATTRIBUTE, String.valueOf(metadata.partition()));
                      span.setAttribute(OFFSET_ATTRIBUTE, metadata.offset());
                      return metadata;
                    }));
  }

  /**
   * Returns a copy of the record that carries the current trace, for use with a producer's sink or
   * flow. The span marks only the creation of the record, and ends immediately.
   */
  public <K, V> ProducerRecord<K, V> traced(ProducerRecord<K, V> record) {
    Span span = newSpanBuilder("create", record.topic(), SpanKind.PRODUCER).startSpan();
    span.end();
    return TraceHeaders.inject(span, record);
  }

  /**
   * Processes a record within a child of the span that sent it. If the record has no valid trace
   * context, a new trace begins.
   *
   * @param work is called on this thread with the new span as the current span, which ends when the
   *     stage completes
   * @return the outcome of {@code work}; a failure is also recorded in the span
   */
  public <T> CompletionStage<T> process(
      ConsumerRecord<?, ?> record, Supplier<CompletionStage<T>> work) {
    Span span =
        newSpanBuilder("process", record.topic(), SpanKind.CONSUMER)
            .setParent(TraceHeaders.extract(record.headers()))
            .setAttribute(PARTITION_ATTRIBUTE, String.valueOf(record.partition()))
            .setAttribute(OFFSET_ATTRIBUTE, record.offset())
            .startSpan();
    return runInSpan(span, work);
  }

  private SpanBuilder newSpanBuilder(String operation, String topic, SpanKind kind) {
    return tracer
        .spanBuilder(operation + " " + topic)
        .setSpanKind(kind)
        .setAttribute("messaging.system", "tidemark")
        .setAttribute("messaging.operation.name", operation)
        .setAttribute("messaging.operation.type", operation)
        .setAttribute("messaging.destination.name", topic);
  }

  /**
   * Starts the work with the span as the current span, and ends the span when the work completes or
   * throws.
   */
  private static <T> CompletionStage<T> runInSpan(Span span, Supplier<CompletionStage<T>> work) {
    try {
      return ForeignStages.detach(Context.current().with(span).wrapSupplier(work).get())
          .whenComplete((result, failure) -> endSpan(span, failure));
    } catch (RuntimeException e) {
      endSpan(span, e);
      throw e;
    }
  }

  private static void endSpan(Span span, @Nullable Throwable failure) {
    if (failure != null) {
      Throwable cause = FailureCauses.unwrap(failure);
      span.recordException(cause)
          .setStatus(StatusCode.ERROR)
          .setAttribute("error.type", cause.getClass().getName());
    }
    span.end();
  }
}
