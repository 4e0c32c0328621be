package io.tidemark.internal.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.tidemark.internal.backup.archive.store.ObjectStore;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;

/**
 * A bucket in memory, behind an HTTP server on the loopback address. Unlike a local S3 server, it
 * has a latency, and gives the answers of Amazon's service under load, for narrow permissions and
 * for expired credentials.
 */
final class FakeS3 implements AutoCloseable {
  /** An entry of a key's history, which is a delete marker if it has no content. */
  private record Version(String id, byte[] content) {}

  /** The time before each response. It is a tenth of Amazon's, to keep the tests quick. */
  volatile Duration latency = Duration.ofMillis(20);

  /** How many of the next requests get {@code SlowDown}. */
  final AtomicInteger slowDowns = new AtomicInteger();

  /** Requests for which this holds get {@code AccessDenied}. It receives their method and URI. */
  volatile Predicate<String> denies = _ -> false;

  volatile boolean answers403ForMissingKeys;
  volatile String expiredAccessKey = "expired";
  volatile boolean isVersioned;
  volatile boolean listsInOrder = true;

  /** Whether uploads are accepted, and then never read. */
  volatile boolean stallsUploads;

  final AtomicInteger requests = new AtomicInteger();

  /** The history of each key, newest first. */
  private final NavigableMap<String, List<Version>> histories = new TreeMap<>();

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server;

  /** Starts a server, which uses TLS unless the context is null. */
  FakeS3(SSLContext tls) throws IOException {
    InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    server = tls == null ? HttpServer.create(address, 1_000) : HttpsServer.create(address, 1_000);
    if (server instanceof HttpsServer https) {
      https.setHttpsConfigurator(new HttpsConfigurator(tls));
    }
    server.setExecutor(threads);
    server.createContext("/", this::handle);
    server.start();
  }

  ObjectStore open() {
    return open(() -> AwsBasicCredentials.create("key", "secret"), Duration.ofMinutes(1));
  }

  ObjectStore open(AwsCredentialsProvider credentials, Duration timeout) {
    return new S3ObjectStore(S3Location.parse(URI.create(url()), Map.of()), credentials, timeout);
  }

  String url() {
    return "s3://shop/backups?region=any&endpoint=%s://127.0.0.1:%s"
        .formatted(server instanceof HttpsServer ? "https" : "http", server.getAddress().getPort());
  }

  /** Returns the number of all versions and delete markers. */
  synchronized int versionCount() {
    return histories.values().stream().mapToInt(List::size).sum();
  }

  private record Response(int status, byte[] body) {
    static Response of(int status, String xml) {
      return new Response(status, xml.getBytes(UTF_8));
    }

    static Response error(int status, String code) {
      return of(status, "<Error><Code>" + code + "</Code></Error>");
    }
  }

  private void handle(HttpExchange call) throws IOException {
    try (call) {
      requests.incrementAndGet();
      Thread.sleep(
          stallsUploads && call.getRequestMethod().equals("PUT") ? Duration.ofDays(1) : latency);
      Response response = respond(call, call.getRequestBody().readAllBytes());
      call.sendResponseHeaders(
          response.status(), response.body().length == 0 ? -1 : response.body().length);
      call.getResponseBody().write(response.body());
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized Response respond(HttpExchange call, byte[] body) {
    if (call.getRequestHeaders().getFirst("Authorization").contains("=" + expiredAccessKey + "/")) {
      return Response.error(400, "ExpiredToken");
    } else if (slowDowns.getAndUpdate(it -> Math.max(0, it - 1)) > 0) {
      return Response.error(503, "SlowDown");
    } else if (denies.test(call.getRequestMethod() + " " + call.getRequestURI())) {
      return Response.error(403, "AccessDenied");
    }
    String key = call.getRequestURI().getPath().replaceFirst("^/shop/?", "");
    Map<String, String> query = new HashMap<>();
    for (String option : Objects.toString(call.getRequestURI().getRawQuery(), "").split("&", -1)) {
      String[] parts = (option + "=").split("=", -1);
      query.put(parts[0], URLDecoder.decode(parts[1], UTF_8));
    }
    return switch (call.getRequestMethod()) {
      case "PUT" -> add(key, body);
      case "DELETE" -> delete(call, key, query.get("versionId"));
      case String _ when query.containsKey("versions") -> listVersions(query);
      default -> key.isEmpty() ? list(query) : read(call, key);
    };
  }

  private Response add(String key, byte[] content) {
    List<Version> history = histories.computeIfAbsent(key, _ -> new ArrayList<>());
    if (!isVersioned) {
      history.clear();
    }
    history.addFirst(new Version(UUID.randomUUID().toString(), content));
    return Response.of(200, "");
  }

  private Response delete(HttpExchange call, String key, String versionId) {
    if (isVersioned && versionId == null) {
      add(key, null);
      call.getResponseHeaders().add("x-amz-delete-marker", "true");
    } else if (histories.containsKey(key)) {
      histories.get(key).removeIf(it -> versionId == null || it.id().equals(versionId));
      histories.values().removeIf(List::isEmpty);
    }
    return Response.of(204, "");
  }

  private byte[] contentOf(String key) {
    return histories.containsKey(key) ? histories.get(key).getFirst().content() : null;
  }

  private Response read(HttpExchange call, String key) {
    byte[] content = contentOf(key);
    if (content == null) {
      return answers403ForMissingKeys
          ? Response.error(403, "AccessDenied")
          : Response.error(404, "NoSuchKey");
    }
    String[] range = call.getRequestHeaders().getFirst("Range").split("[=-]", -1);
    int first = Integer.parseInt(range[1]);
    if (first >= content.length) {
      return Response.error(416, "InvalidRange");
    }
    int last =
        Math.min(
            content.length - 1,
            range[2].isEmpty() ? Integer.MAX_VALUE : Integer.parseInt(range[2]));
    call.getResponseHeaders()
        .add("Content-Range", "bytes %s-%s/%s".formatted(first, last, content.length));
    return new Response(206, Arrays.copyOfRange(content, first, last + 1));
  }

  private Response list(Map<String, String> query) {
    String prefix = query.getOrDefault("prefix", "");
    String after = query.getOrDefault("continuation-token", query.getOrDefault("start-after", ""));
    List<String> names =
        (listsInOrder ? histories : histories.descendingMap())
            .keySet().stream()
                .filter(key -> key.startsWith(prefix) && contentOf(key) != null)
                .map(
                    key -> {
                      int slash =
                          query.containsKey("delimiter") ? key.indexOf('/', prefix.length()) : -1;
                      return slash < 0 ? key : key.substring(0, slash + 1);
                    })
                .filter(name -> name.compareTo(after) > 0)
                .distinct()
                .toList();
    int count = Math.min(names.size(), Integer.parseInt(query.getOrDefault("max-keys", "1000")));
    StringBuilder xml = new StringBuilder("<ListBucketResult>");
    for (String name : names.subList(0, count)) {
      xml.append(
          name.endsWith("/")
              ? "<CommonPrefixes><Prefix>%s</Prefix></CommonPrefixes>".formatted(name)
              : "<Contents><Key>%s</Key></Contents>".formatted(name));
    }
    if (count < names.size()) {
      xml.append(
          "<NextContinuationToken>%s</NextContinuationToken>".formatted(names.get(count - 1)));
    }
    return Response.of(200, xml + "</ListBucketResult>");
  }

  private Response listVersions(Map<String, String> query) {
    int room = Integer.parseInt(query.get("max-keys"));
    StringBuilder xml = new StringBuilder("<ListVersionsResult>");
    String lastKey = "";
    for (var entry : histories.subMap(query.get("prefix"), query.get("prefix") + "~").entrySet()) {
      for (Version version : entry.getValue()) {
        if (room-- == 0) {
          return Response.of(
              200,
              xml
                  + "<IsTruncated>true</IsTruncated><NextKeyMarker>%s</NextKeyMarker></ListVersionsResult>"
                      .formatted(lastKey));
        }
        xml.append(
            "<%1$s><Key>%2$s</Key><VersionId>%3$s</VersionId><IsLatest>%4$s</IsLatest></%1$s>"
                .formatted(
                    version.content() == null ? "DeleteMarker" : "Version",
                    entry.getKey(),
                    version.id(),
                    !entry.getKey().equals(lastKey)));
        lastKey = entry.getKey();
      }
    }
    return Response.of(200, xml + "</ListVersionsResult>");
  }

  @Override
  public void close() {
    threads.shutdownNow();
    server.stop(0);
  }
}
