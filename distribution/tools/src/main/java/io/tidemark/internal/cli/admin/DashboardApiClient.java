package io.tidemark.internal.cli.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.management.internal.http.HeaderParameters;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/**
 * The HTTP client with which commands such as {@code tidemark status} call the JSON API behind a
 * node's web dashboard. As a picocli mixin, it adds the option {@code --at} for the node's address
 * to each command. It reads the password from the environment variable {@code TIDEMARK_PASSWORD}.
 */
final class DashboardApiClient {
  /** The environment variable with the password. It is not an option, because other users of the host can see command-line arguments. */
  private static final String PASSWORD = "TIDEMARK_PASSWORD";

  private static final int TIMEOUT_MS = 10_000;

  /** The timeout for slow operations. Releasing the lock of an unresponsive holder alone takes 10 s. */
  private static final int CALL_TIMEOUT_MS = 30_000;

  @CommandLine.Spec(CommandLine.Spec.Target.MIXEE)
  private CommandLine.Model.CommandSpec spec;

  @Option(
      names = "--at",
      required = true,
      paramLabel = "HOST:PORT",
      description = "The management port of any node (node --http), or its URL.")
  private String at;

  /** The node cannot serve the request now, for example for lack of a controller. */
  static final class UnavailableException extends IOException {
    private UnavailableException(String message) {
      super(message);
    }
  }

  String at() {
    return at;
  }

  /** Wraps a connection failure in an error that names the address and says what to check. */
  IOException noAnswer(IOException cause) {
    String reason = cause instanceof UnknownHostException ? "unknown host" : cause.getMessage();
    return new IOException(
        "no answer from %s: %s. Check that this is a node's management port (node --http), and that 'tidemark status' shows an active controller"
            .formatted(at, reason),
        cause);
  }

  /**
   * Returns the URI of an API endpoint on the node that {@code --at} names.
   *
   * @param call the path below /api/, with its query
   */
  URI uri(String call) {
    Matcher parts =
        Pattern.compile("(https?://)?([\\w.-]+|\\[[\\p{XDigit}:]+]):(\\d{1,5})(/[\\w.-]+)*/?")
            .matcher(at);
    if (!parts.matches() || Integer.parseInt(parts.group(3)) > 65_535) {
      throw new CommandLine.ParameterException(
          spec.commandLine(), "--at " + at + "; allowed: host:port");
    }
    return URI.create(
        (parts.group(1) == null ? "http://" : "")
            + at.replaceFirst("(/tidemark)?/?$", "/tidemark/api/")
            + call);
  }

  /**
   * Sends a GET request, and returns the JSON response.
   *
   * @param field a JSON field that every successful response contains
   */
  static JsonNode fetch(URI uri, ObjectMapper mapper, String field) throws IOException {
    return fetch("GET", uri, mapper, field);
  }

  /** Sends a request with the short timeout, and returns the JSON response, which must contain {@code field}. */
  static JsonNode fetch(String method, URI uri, ObjectMapper mapper, String field)
      throws IOException {
    return fetch(method, uri, mapper, field, TIMEOUT_MS);
  }

  /**
   * Sends a request with the dashboard's password, if one is set, and returns the JSON response.
   *
   * @throws UnavailableException if the node responds with status 503, so that a retry may succeed
   * @throws IOException if the connection fails, or the response lacks {@code field}
   */
  private static JsonNode fetch(
      String method, URI uri, ObjectMapper mapper, String field, int timeoutMs) throws IOException {
    Map<String, String> headers = new HashMap<>();
    HttpURLConnection connection =
        (HttpURLConnection)
            HeaderParameters.moveToHeaders(uri, headers::put).toURL().openConnection();
    headers.forEach(connection::setRequestProperty);
    connection.setRequestMethod(method);
    connection.setConnectTimeout(TIMEOUT_MS);
    connection.setReadTimeout(timeoutMs);
    String password = System.getenv(PASSWORD);
    if (password != null) {
      byte[] login = (":" + password).getBytes(StandardCharsets.UTF_8);
      connection.setRequestProperty(
          "Authorization", "Basic " + Base64.getEncoder().encodeToString(login));
    }
    int code = connection.getResponseCode();
    try (InputStream body =
        code == HttpURLConnection.HTTP_OK
            ? connection.getInputStream()
            : connection.getErrorStream()) {
      if (code == HttpURLConnection.HTTP_UNAUTHORIZED) {
        throw new IOException("it needs the dashboard's password in the variable " + PASSWORD);
      }
      boolean isJson = body != null && "application/json".equals(connection.getContentType());
      JsonNode answer = isJson ? mapper.readTree(body) : mapper.createObjectNode();
      if (!answer.has(field)) {
        String error = answer.path("error").asText("an unknown answer with HTTP status " + code);
        throw code == HttpURLConnection.HTTP_UNAVAILABLE
            ? new UnavailableException(error)
            : new IOException(error);
      }
      return answer;
    }
  }

  /**
   * Sends a request with the longer timeout that state machine operations need, and returns one
   * field of the response.
   */
  JsonNode call(String method, String call, String field) throws IOException {
    return request(method, call, field).get(field);
  }

  /** Sends a request with the long timeout, and returns the JSON response, which must contain {@code field}. */
  JsonNode request(String method, String call, String field) throws IOException {
    try {
      return fetch(method, uri(call), new ObjectMapper(), field, CALL_TIMEOUT_MS);
    } catch (SocketException | SocketTimeoutException | UnknownHostException e) {
      throw noAnswer(e);
    }
  }

  static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }
}
