package io.tidemark.management.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.context.propagation.TextMapPropagator;
import io.tidemark.client.ProducerRecord;
import io.tidemark.common.Header;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads the W3C headers {@code traceparent} and {@code tracestate} of a record, so that
 * an OpenTelemetry trace continues from the producer to the consumer.
 */
public final class TraceHeaders implements TextMapGetter<List<Header>> {
  private static final TextMapPropagator W3C = W3CTraceContextPropagator.getInstance();

  private TraceHeaders() {}

  /**
   * Returns a copy of the record whose trace headers refer to the span, replacing any earlier ones.
   * If tracing is disabled, the span is invalid and the record is returned unchanged.
   */
  public static <K, V> ProducerRecord<K, V> inject(Span span, ProducerRecord<K, V> record) {
    if (!span.getSpanContext().isValid()) {
      return record;
    }
    List<Header> headers = new ArrayList<>(record.headers());
    headers.removeIf(it -> W3C.fields().contains(it.key()));
    W3C.inject(
        Context.root().with(span),
        headers,
        (all, key, value) -> all.add(new Header(key, ByteBuffer.wrap(value.getBytes(UTF_8)))));
    return new ProducerRecord<>(
        record.topic(),
        record.partition(),
        record.timestamp(),
        record.key(),
        record.value(),
        headers);
  }

  /** Returns the trace context in a record's headers, or the root context if they contain none. */
  public static Context extract(List<Header> headers) {
    return W3C.extract(Context.root(), headers, new TraceHeaders());
  }

  // Deprecated, but an application may have an older version, in which the method is abstract.
  @SuppressWarnings("deprecation")
  @Override
  public Iterable<String> keys(List<Header> headers) {
    return headers.stream().map(Header::key).toList();
  }

  @Override
  public @Nullable String get(@Nullable List<Header> headers, String key) {
    if (headers == null) {
      return null;
    }
    return headers.stream()
        .filter(it -> it.key().equals(key))
        .map(Header::value)
        .filter(Objects::nonNull)
        .reduce((earlier, later) -> later)
        .map(it -> UTF_8.decode(it.duplicate()).toString())
        .orElse(null);
  }
}
