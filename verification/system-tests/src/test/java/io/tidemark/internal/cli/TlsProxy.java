package io.tidemark.internal.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.tidemark.bench.security.CertificateAuthority;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * A reverse proxy with TLS, as the guide recommends in front of the dashboard. It serves the
 * dashboard under a path of its own, and responds with an HTML page and status 502 while the node
 * is down, so that the browser never sees a refused connection.
 */
final class TlsProxy implements AutoCloseable {
  private static final String PATH = "/operations/shop";

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final HttpsServer server;
  private final int nodePort;

  TlsProxy(Path keyFolder, int nodePort) throws IOException, GeneralSecurityException {
    this.nodePort = nodePort;
    new CertificateAuthority().issue(keyFolder, "CN=proxy", "127.0.0.1");
    server = HttpsServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(CertificateAuthority.contextFor(keyFolder)));
    server.createContext(PATH, this::forward);
    server.setExecutor(threads);
    server.start();
  }

  /** Returns the proxy's {@code host:port}. */
  String address() {
    return "127.0.0.1:" + server.getAddress().getPort();
  }

  /** Returns the dashboard's URL, with the password in it. */
  String url(String password) {
    return "https://operator:" + password + "@" + address() + PATH;
  }

  private void forward(HttpExchange exchange) throws IOException {
    String rest = exchange.getRequestURI().toString().substring(PATH.length());
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + nodePort + "/tidemark" + rest))
            .method(exchange.getRequestMethod(), HttpRequest.BodyPublishers.noBody());
    String authorization = exchange.getRequestHeaders().getFirst("Authorization");
    if (authorization != null) {
      request.header("Authorization", authorization);
    }
    HttpResponse<byte[]> response;
    try {
      response = client.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
    } catch (IOException e) {
      respond(exchange, 502, "<h1>Bad Gateway</h1>".getBytes(UTF_8));
      return;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      exchange.close();
      return;
    }
    exchange.getResponseHeaders().putAll(response.headers().map());
    exchange.getResponseHeaders().remove("Connection");
    respond(exchange, response.statusCode(), response.body());
  }

  private static void respond(HttpExchange exchange, int status, byte[] body) throws IOException {
    try (exchange) {
      exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
      exchange.getResponseBody().write(body);
    }
  }

  @Override
  public void close() {
    server.stop(0);
    client.shutdownNow();
    threads.shutdownNow();
  }
}
