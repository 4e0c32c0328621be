package io.tidemark.internal.s3;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.archive.store.BoundedListing;
import io.tidemark.internal.archive.store.ObjectStore;
import io.tidemark.internal.archive.store.ObjectStoreException;
import io.tidemark.internal.archive.store.StoreLimits;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.utils.BinaryUtils;

/**
 * Stores Tidemark's backups and tiered log data in a bucket of Amazon S3 or a compatible service,
 * using blocking calls of the AWS SDK.
 *
 * <p>Each object is written with a single PUT instead of a multipart upload, so a crash never
 * leaves an incomplete upload that would need cleaning up.
 */
final class S3ObjectStore implements ObjectStore {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(30);
  private static final int RANGE_NOT_SATISFIABLE = 416;
  private static final int PAGE = 1_000;
  private static final int MAX_PAGES = 10_000;

  private final S3Location location;
  private final AwsCredentialsProvider credentials;
  private final Duration timeout;

  /** The SDK's client. It is created on first use, because finding the region may need the network. */
  private volatile @Nullable S3Client client;

  /**
   * Creates the store without contacting the server.
   *
   * @param credentials the provider of credentials, which is closed with the store
   * @param timeout the time limit for one request, including its retries
   */
  S3ObjectStore(S3Location location, AwsCredentialsProvider credentials, Duration timeout) {
    this.location = location;
    this.credentials = credentials;
    this.timeout = timeout;
  }

  @Override
  public void put(String name, List<ByteBuffer> content) {
    long size = content.stream().mapToLong(ByteBuffer::remaining).sum();
    RequestBody body =
        RequestBody.fromContentProvider(() -> streamOf(content), size, "application/octet-stream");
    String md5 = md5Of(content);
    call(
        "write",
        name,
        s3 -> s3.putObject(it -> it.bucket(bucket()).key(key(name)).contentMD5(md5), body));
  }

  private static InputStream streamOf(List<ByteBuffer> content) {
    List<InputStream> parts = new ArrayList<>();
    for (ByteBuffer buffer : content) {
      if (buffer.hasArray()) {
int start = buffer.arrayOffset() + buffer.position();
parts.add(new ByteArrayInputStream(buffer.array(), start, buffer.remaining()));
} else {
parts.add(BinaryUtils.toStream(buffer));
}
    }
    return new SequenceInputStream(Collections.enumeration(parts));
  }

  /**
   * Computes the checksum with which the server rejects an upload that was corrupted in transit.
   */
  private static String md5Of(List<ByteBuffer> content) {
    try {
      MessageDigest md5 = MessageDigest.getInstance("MD5");
      content.forEach(it -> md5.update(it.duplicate()));
      return Base64.getEncoder().encodeToString(md5.digest());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("S3 needs MD5, which this JVM does not have", e);
    }
  }

  @Override
  public ByteBuffer get(String name, long position, int maxBytes) {
    String last = maxBytes == Integer.MAX_VALUE ? "" : Long.toString(position + maxBytes - 1);
    String range = "bytes=" + position + "-" + last;
    return call(
        "read",
        name,
        s3 -> {
          try {
            return s3.getObject(
                request -> request.bucket(bucket()).key(key(name)).range(range),
                (answer, body) -> read(answer, body, position, maxBytes, urlOf(name)));
          } catch (S3Exception e) {
            if (e.statusCode() == RANGE_NOT_SATISFIABLE) {
// The position is at or beyond the end of the object, so there is nothing to read.
              return ByteBuffer.allocate(0);
            }
            throw e;
          }
        });
  }

  /**
   * Reads a response's body. It fails if the server has ignored the range or sent too few bytes,
   * because an intact object would otherwise appear damaged.
   */
  private static ByteBuffer read(
      GetObjectResponse answer, InputStream body, long position, int maxBytes, String url)
      throws IOException {
    if (position > 0 && answer.contentRange() == null) {
      throw new IllegalStateException("it does not support reads of a range");
    }
    if (answer.contentLength() == null) {
      byte[] bytes = body.readNBytes(StoreLimits.bytesToRead(maxBytes));
      return ByteBuffer.wrap(bytes, 0, StoreLimits.requireReadable(bytes.length, url));
    }
    byte[] bytes =
        new byte[StoreLimits.requireReadable(Math.min(maxBytes, answer.contentLength()), url)];
    int read = body.readNBytes(bytes, 0, bytes.length);
    if (read < bytes.length) {
      throw RetryableException.create(
          "the answer ended after %s of %s bytes".formatted(read, bytes.length));
    }
    return ByteBuffer.wrap(bytes);
  }

  @Override
  public List<String> list(String folder, String after, int limit) {
    ListObjectsV2Request request =
        listing(folder)
            .startAfter(after.compareTo(folder) > 0 ? location.prefix() + after : null)
            .maxKeys(Math.min(limit, PAGE))
            .build();
    return collect(
        folder,
        request,
        new BoundedListing(this, folder, after, limit),
        // Skip the empty objects with which consoles and copying tools mark folders.
        page -> page.contents().stream().map(S3Object::key).filter(key -> !key.endsWith("/")));
  }

  @Override
  public List<String> folders(String folder) {
    return collect(
        folder,
        listing(folder).delimiter("/").build(),
        new BoundedListing(this, folder, "", Integer.MAX_VALUE),
        page -> page.commonPrefixes().stream().map(CommonPrefix::prefix));
  }

  /**
   * Requests one page of a listing after the other, until the listing is complete or has reached its limit, and returns the names.
   *
   * @param keys extracts the wanted S3 keys from a page
   */
  private List<String> collect(
      String folder,
      ListObjectsV2Request request,
      BoundedListing listing,
      Function<ListObjectsV2Response, Stream<String>> keys) {
    return call(
        "list",
        folder,
        s3 -> {
          int pages = 0;
          String lastToken = "";
          for (ListObjectsV2Response page : s3.listObjectsV2Paginator(request)) {
            keys.apply(page)
                .filter(key -> key.startsWith(location.prefix()))
                .forEach(key -> listing.add(nameOf(key)));
            String token = page.nextContinuationToken();
            if (listing.isFull() || token == null || token.isEmpty()) {
              break;
            }
            // A faulty server could otherwise keep this thread listing forever.
if (++pages == MAX_PAGES || token.equals(lastToken)) {
              throw new IllegalStateException(
                  "the listing repeats itself, or has over %s pages".formatted(MAX_PAGES));
            }
            lastToken = token;
          }
          return listing.names();
        });
  }

  private ListObjectsV2Request.Builder listing(String folder) {
    return ListObjectsV2Request.builder().bucket(bucket()).prefix(key(folder));
  }

  @Override
  public void copy(String from, String to) {
    try {
      call(
          "copy",
          from,
          s3 ->
              s3.copyObject(
                  request ->
                      request
                          .sourceBucket(bucket())
                          .sourceKey(key(from))
                          .destinationBucket(bucket())
                          .destinationKey(key(to))));
    } catch (ObjectStoreException e) {
      if (e.getCause() instanceof S3Exception) {
        // Read the source to find out whether it is missing. Servers report that in different ways
        // for a copy, but uniformly for a read.
        get(from, 0, 1);
      }
      throw e;
    }
  }

  @Override
  public void delete(String name) {
    try {
      call("delete", name, s3 -> s3.deleteObject(it -> it.bucket(bucket()).key(key(name))));
    } catch (ObjectStoreException e) {
      // Deleting a missing object must succeed, but some S3-compatible stores report an error.
      if (!e.isLost()) {
        throw e;
      }
    }
  }

  @Override
  public String urlOf(String name) {
    return location.urlOf(name);
  }

  private String bucket() {
    return location.bucket();
  }

  private String key(String name) {
    return location.prefix() + StoreLimits.requireValidName(name);
  }

  private String nameOf(String key) {
    return key.substring(location.prefix().length());
  }

  /**
   * Runs a request with the SDK's client, and translates any failure into an {@link ObjectStoreException}.
   *
   * @param action a verb for the error message, such as "read"
   * @param name the object or folder that the request is about
   */
  private <T> T call(String action, String name, Function<S3Client, T> request) {
    try {
      return request.apply(client == null ? connect() : client);
    } catch (RuntimeException e) {
      throw new S3ExceptionTranslator(location).of(action, name, e);
    }
  }

  private synchronized S3Client connect() {
    if (client == null) {
      S3ClientBuilder builder =
          S3Client.builder()
              .region(region())
              .credentialsProvider(credentials)
              // Many S3-compatible stores reject the SDK's default checksums and chunked encoding.
              .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
              .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
              .serviceConfiguration(it -> it.chunkedEncodingEnabled(false))
              .overrideConfiguration(it -> it.apiCallTimeout(timeout))
              .httpClientBuilder(
                  UrlConnectionHttpClient.builder()
                      .connectionTimeout(CONNECT_TIMEOUT)
                      .socketTimeout(SILENCE_TIMEOUT));
      if (location.endpoint() != null) {
        // Use path-style URLs, because few S3-compatible stores have a host name per bucket.
        builder.endpointOverride(location.endpoint()).forcePathStyle(true);
      }
      client = builder.build();
    }
    return client;
  }

  /** Returns the region from the URL, or else from the SDK's default provider chain, or else {@code us-east-1}. */
  private Region region() {
    try {
      return location.region() != null
          ? Region.of(location.region())
          : new DefaultAwsRegionProviderChain().getRegion();
    } catch (SdkClientException noneIsSet) {
      // Most S3-compatible stores accept this region, and Amazon S3 reports a wrong one.
      return Region.US_EAST_1;
    }
  }

  @Override
  public void close() {
    if (client != null) {
      client.close();
    }
  }
}
