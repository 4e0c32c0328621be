package io.tidemark.management;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import akka.stream.javadsl.Sink;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.context.Context;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.Tidemark;
import io.tidemark.common.Header;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class TracingTest {
  private final InMemorySpanExporter spans = InMemorySpanExporter.create();
  private final OpenTelemetry telemetry =
      OpenTelemetrySdk.builder()
          .setTracerProvider(
              SdkTracerProvider.builder()
                  .addSpanProcessor(SimpleSpanProcessor.create(spans))
                  .build())
          .build();
  private final TidemarkTracing tracing = new TidemarkTracing(telemetry);
  private final ProducerRecord<String, String> order = new ProducerRecord<>("orders", "tea");

  @Test
  @Tag("long")
  void the_trace_context_propagates_from_producer_to_consumer_in_a_record_header() {
    try (TidemarkTestKit kit = TidemarkTestKit.singleNode().start()) {
      TidemarkClient client = Tidemark.get(kit.node(1)).client();
      client.createTopic("orders", 1, 1, Map.of()).toCompletableFuture().join();
      var producer =
          Producer.create(
              ProducerSettings.create(client, Serializer.string(), Serializer.string()));
      Span request = telemetry.getTracer("shop").spanBuilder("request").startSpan();

      Context.root()
          .with(request)
          .wrapSupplier(() -> tracing.send(producer, order))
          .get()
          .toCompletableFuture()
          .join();
      var record =
          client
              .reader("orders", 0)
              .thenCompose(it -> it.source(0).runWith(Sink.head(), kit.node(1)))
              .toCompletableFuture()
              .join();
      Span current =
          tracing
              .process(record, () -> CompletableFuture.completedFuture(Span.current()))
              .toCompletableFuture()
              .join();

      SpanData send = spans.getFinishedSpanItems().get(0);
      SpanData process = spans.getFinishedSpanItems().get(1);
      assertEquals(
          List.of("send orders", SpanKind.PRODUCER, request.getSpanContext()),
          List.of(send.getName(), send.getKind(), send.getParentSpanContext()));
      assertEquals(
          List.of("process orders", SpanKind.CONSUMER, send.getSpanId()),
          List.of(process.getName(), process.getKind(), process.getParentSpanId()));
      assertEquals(process.getSpanContext(), current.getSpanContext());
      assertEquals("traceparent", record.headers().get(0).key());
      assertThat(UTF_8.decode(record.headers().get(0).value()).toString())
          .startsWith("00-" + send.getTraceId() + "-" + send.getSpanId());
    }
  }

  @Test
  void a_forwarded_record_has_one_trace_header_and_keeps_it_when_tracing_is_disabled() {
    var forwarded = tracing.traced(tracing.traced(order));

    assertEquals(1, forwarded.headers().size());
    assertEquals(forwarded, new TidemarkTracing(OpenTelemetry.noop()).traced(forwarded));
  }

  @Test
  void
      a_malformed_trace_header_starts_a_new_trace_and_a_processing_failure_sets_the_error_status() {
    var record =
        new ConsumerRecord<>(
            "orders",
            /* partition= */ 0,
            /* offset= */ 0,
            /* nextOffset= */ 1,
            /* leaderEpoch= */ 0,
            /* timestamp= */ 0,
            /* key= */ "",
            /* value= */ "",
            List.of(new Header("traceparent", UTF_8.encode("?")), new Header("tracestate", null)));

    tracing.process(record, () -> CompletableFuture.failedFuture(new IOException("no tea")));

    SpanData span = spans.getFinishedSpanItems().get(0);
    assertFalse(span.getParentSpanContext().isValid());
    assertEquals(StatusCode.ERROR, span.getStatus().getStatusCode());
  }
}
