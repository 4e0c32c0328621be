package io.tidemark.internal.s3;

import io.tidemark.internal.backup.archive.store.BoundedListing;
import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.archive.store.StoreLimits;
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
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.utils.BinaryUtils;

/**
 * Stores Tidemark's backups in a bucket of Amazon S3 or a compatible service, using blocking calls
 * of the AWS SDK.
 *
 * <p>Each object is written with a single PUT instead of a multipart upload, so a crash never
 * leaves an incomplete upload that would need cleaning up.
 */
final class S3ObjectStore implements ObjectStore {

  private static final int RANGE_NOT_SATISFIABLE = 416;
  private static final int MAX_KEYS_PER_PAGE = 1_000;
  private static final int MAX_PAGES = 10_000;

  private final S3Location location;
  private final AwsCredentialsProvider credentials;
  private final Duration timeout;

  /**
   * The SDK's client. It is created on first use, because finding the region may need the network.
   */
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
    execute(
        "write",
        name,
        s3 -> s3.putObject(it -> it.bucket(bucket()).key(keyOf(name)).contentMD5(md5), body));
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
    String lastPosition =
        maxBytes == Integer.MAX_VALUE ? "" : Long.toString(position + maxBytes - 1);
    String range = "bytes=" + position + "-" + lastPosition;
    return execute(
        "read",
        name,
        s3 -> {
          try {
            return s3.getObject(
                request -> request.bucket(bucket()).key(keyOf(name)).range(range),
                (response, body) -> readBody(response, body, position, maxBytes, urlOf(name)));
          } catch (S3Exception e) {
            if (e.statusCode() == RANGE_NOT_SATISFIABLE) {
              // The position is at or beyond the end of the object, so there is nothing to read.
              return ByteBuffer.allocate(0);
            }
            // S3 answers 403 for a missing key if the permission to list is limited to a prefix.
            if (S3ExceptionTranslator.isAccessDenied(e) && !isListed(name)) {
              throw ObjectStoreException.missing(urlOf(name));
            }
            throw e;
          }
        });
  }

  /** Returns whether a listing has the object, or may have it if the store cannot be listed. */
  private boolean isListed(String name) {
    try {
      return listAllPages(
              name,
              newListRequest(name).maxKeys(1).build(),
              new BoundedListing(this, name, "", 1),
              page -> page.contents().stream().map(S3Object::key))
          .contains(name);
    } catch (ObjectStoreException alsoDenied) {
      return true;
    }
  }

  /**
   * Reads a response's body. It fails if the server has ignored the range or sent too few bytes,
   * because an intact object would otherwise appear damaged.
   */
  private static ByteBuffer readBody(
      GetObjectResponse response, InputStream body, long position, int maxBytes, String url)
      throws IOException {
    if (position > 0 && response.contentRange() == null) {
      throw new IllegalStateException("it does not support reads of a range");
    }
    if (response.contentLength() == null) {
      byte[] bytes = body.readNBytes(StoreLimits.bytesToRead(maxBytes));
      return ByteBuffer.wrap(bytes, 0, StoreLimits.requireReadable(bytes.length, url));
    }
    byte[] bytes =
        new byte[StoreLimits.requireReadable(Math.min(maxBytes, response.contentLength()), url)];
    int bytesRead = body.readNBytes(bytes, 0, bytes.length);
    if (bytesRead < bytes.length) {
      throw RetryableException.create(
          "the answer ended after %s of %s bytes".formatted(bytesRead, bytes.length));
    }
    return ByteBuffer.wrap(bytes);
  }

  @Override
  public List<String> list(String folder, String startAfter, int limit) {
    ListObjectsV2Request request =
        newListRequest(folder)
            .startAfter(startAfter.compareTo(folder) > 0 ? location.prefix() + startAfter : null)
            .maxKeys(Math.min(limit, MAX_KEYS_PER_PAGE))
            .build();
    return listAllPages(
        folder,
        request,
        new BoundedListing(this, folder, startAfter, limit),
        // Skip the empty objects with which consoles and copying tools mark folders.
        page -> page.contents().stream().map(S3Object::key).filter(key -> !key.endsWith("/")));
  }

  @Override
  public List<String> listFolders(String folder) {
    return listAllPages(
        folder,
        newListRequest(folder).delimiter("/").build(),
        new BoundedListing(this, folder, "", Integer.MAX_VALUE),
        page -> page.commonPrefixes().stream().map(CommonPrefix::prefix));
  }

  /**
   * Requests one page of a listing after the other, until the listing is complete or has reached
   * its limit, and returns the names.
   *
   * @param keys extracts the wanted S3 keys from a page
   */
  private List<String> listAllPages(
      String folder,
      ListObjectsV2Request request,
      BoundedListing listing,
      Function<ListObjectsV2Response, Stream<String>> keys) {
    return execute(
        "list",
        folder,
        s3 -> {
          int pages = 0;
          String lastToken = "";
          String lastKey = "";
          for (ListObjectsV2Response page : s3.listObjectsV2Paginator(request)) {
            lastKey = requireAscending(page, folder, lastKey);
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

  /**
   * Fails unless the folder's own objects are listed in ascending order, and returns the last key.
   * A listing that starts after a key or stops at a limit would otherwise miss objects. Subfolders
   * are left out, because some stores sort them without their slash.
   */
  private String requireAscending(ListObjectsV2Response page, String folder, String previousKey) {
    String prefix = keyOf(folder);
    String lastKey = previousKey;
    for (S3Object object : page.contents()) {
      String key = object.key();
      if (key.startsWith(prefix)
          && key.indexOf('/', prefix.length()) < 0
          && StoreLimits.isValidName(nameOf(key))) {
        if (key.compareTo(lastKey) < 0) {
          throw new ObjectStoreException(
              "cannot list %s: %s".formatted(urlOf(folder), S3Location.UNORDERED_BUCKET), null);
        }
        lastKey = key;
      }
    }
    return lastKey;
  }

  private ListObjectsV2Request.Builder newListRequest(String folder) {
    return ListObjectsV2Request.builder().bucket(bucket()).prefix(keyOf(folder));
  }

  @Override
  public void delete(String name) {
    deleteOrHide(name);
  }

  @Override
  public void deleteWithoutHistory(String name) {
    if (!deleteOrHide(name)) {
      return;
    }
    String folder = name.substring(0, name.lastIndexOf('/') + 1);
    try {
      new DeletedVersions(getOrCreateClient(), bucket()).removeBelow(keyOf(folder));
    } catch (SdkException ignored) {
      // The object is deleted, and the next deletion tries again. A bucket's owner may also forbid
      // removing versions on purpose, which must not stop backups.
    }
  }

  /** Deletes the object, and returns whether a versioned bucket has only hidden it by a marker. */
  private boolean deleteOrHide(String name) {
    try {
      return Boolean.TRUE.equals(
          execute("delete", name, s3 -> s3.deleteObject(it -> it.bucket(bucket()).key(keyOf(name))))
              .deleteMarker());
    } catch (ObjectStoreException e) {
      // Deleting a missing object must succeed, but some S3-compatible stores report an error.
      if (!e.isMissingOrDamaged()) {
        throw e;
      }
      return false;
    }
  }

  @Override
  public String urlOf(String name) {
    return location.urlOf(name);
  }

  private String bucket() {
    return location.bucket();
  }

  private String keyOf(String name) {
    return location.prefix() + StoreLimits.requireValidName(name);
  }

  private String nameOf(String key) {
    return key.substring(location.prefix().length());
  }

  /**
   * Runs a request with the SDK's client, and translates any failure into an {@link
   * ObjectStoreException}.
   *
   * @param action a verb for the error message, such as "read"
   * @param name the object or folder that the request is about
   */
  private <T> T execute(String action, String name, Function<S3Client, T> request) {
    try {
      return request.apply(client == null ? getOrCreateClient() : client);
    } catch (RuntimeException e) {
      throw new S3ExceptionTranslator(location).translate(action, name, e);
    }
  }

  private synchronized S3Client getOrCreateClient() {
    if (client == null) {
      client = S3Clients.create(location, credentials, timeout);
    }
    return client;
  }

  @Override
  public void close() {
    if (client != null) {
      client.close();
    }
  }
}
