package io.tidemark.management.internal.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.NotUsed;
import akka.http.javadsl.model.ContentTypes;
import akka.http.javadsl.model.HttpEntities;
import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.model.StatusCodes;
import akka.http.javadsl.model.headers.RawHeader;
import akka.stream.javadsl.Source;
import akka.util.ByteString;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.common.Header;
import io.tidemark.internal.dispatch.ForeignStages;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Sends one part of a record, whole and unchanged, as a file. Anybody who may write to the topic
 * chooses these bytes, so the response forbids the browser to display, run or embed them.
 *
 * @param part {@code key}, {@code value}, or a part of a header such as {@code header-0-name}
 */
record RecordDownload(String part) {
  private static final Pattern HEADER_PART = Pattern.compile("header-(\\d{1,9})-(name|value)");
  private static final int CHUNK_BYTES = 64 << 10;
  private static final Duration MAX_TIME = Duration.ofMinutes(1);

  /** Limits the downloads, because each keeps a record batch in memory until it has been sent. */
  private static final Semaphore PERMITS = new Semaphore(8);

  private static final List<RawHeader> NEVER_RENDER =
      List.of(
          RawHeader.create("X-Content-Type-Options", "nosniff"),
          RawHeader.create("Content-Security-Policy", "default-src 'none'; sandbox"),
          RawHeader.create("Cross-Origin-Resource-Policy", "same-origin"),
          RawHeader.create("Cache-Control", "no-store"));

  static RecordDownload of(ApiRequest request) {
    String part = request.hasParameter("part") ? request.parameter("part") : "value";
    if (!part.equals("key") && !part.equals("value") && !HEADER_PART.matcher(part).matches()) {
      throw request.invalidParameter(
          "part", "key, value, header-N-name or header-N-value, where N counts from 0");
    }
    return new RecordDownload(part);
  }

  HttpResponse responseFor(ConsumerRecord<ByteBuffer, ByteBuffer> record) {
    ByteBuffer content = contentIn(record);
    if (content == null) {
      throw new HttpException(
          StatusCodes.NOT_FOUND,
          "The %s of the record at offset %s is null".formatted(part, record.offset()));
    }
    String fileName =
        "%s-%s-%s-%s.bin".formatted(record.topic(), record.partition(), record.offset(), part);
    HttpResponse response =
        HttpResponse.create()
            .addHeaders(List.copyOf(NEVER_RENDER))
            .addHeader(
                RawHeader.create(
                    "Content-Disposition", "attachment; filename=\"" + fileName + '"'));
    // Akka HTTP does not allow a streamed entity to be empty.
    if (!content.hasRemaining()) {
      return response.withEntity(
          ContentTypes.APPLICATION_OCTET_STREAM, ByteString.emptyByteString());
    }
    return response.withEntity(
        HttpEntities.create(
            ContentTypes.APPLICATION_OCTET_STREAM, content.remaining(), chunksOf(content.slice())));
  }

  private @Nullable ByteBuffer contentIn(ConsumerRecord<ByteBuffer, ByteBuffer> record) {
    Matcher headerPart = HEADER_PART.matcher(part);
    if (!headerPart.matches()) {
      return part.equals("key") ? record.key() : record.value();
    }
    List<Header> headers = ExactRecord.storedHeaders(record);
    int index = Integer.parseInt(headerPart.group(1));
    if (index >= headers.size()) {
      throw new HttpException(
          StatusCodes.NOT_FOUND,
          "The record at offset %s has %s headers, so it has no %s"
              .formatted(record.offset(), headers.size(), part));
    }
    Header header = headers.get(index);
    return headerPart.group(2).equals("name") ? UTF_8.encode(header.key()) : header.value();
  }

  /** Takes a permit, and returns a source that gives it back when the download has ended. */
  private static Source<ByteString, NotUsed> chunksOf(ByteBuffer content) {
    if (!PERMITS.tryAcquire()) {
      throw new HttpException(
          StatusCodes.TOO_MANY_REQUESTS, "Too many downloads run on this node; try again");
    }
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    // If the client has already gone, the source may never be run.
    ended
        .completeOnTimeout(true, MAX_TIME.toMillis(), TimeUnit.MILLISECONDS)
        .thenRun(PERMITS::release);
    int size = content.remaining();
    return Source.range(0, size - 1, CHUNK_BYTES)
        .map(at -> ByteString.fromByteBuffer(content.slice(at, Math.min(CHUNK_BYTES, size - at))))
        .completionTimeout(MAX_TIME)
        .watchTermination(
            (notUsed, done) -> {
              ForeignStages.detachInline(done).whenComplete((_, _) -> ended.complete(true));
              return notUsed;
            });
  }
}
