package io.tidemark.internal.cli.admin;

import com.fasterxml.jackson.databind.DeserializationFeature;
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
  /**
   * The environment variable with the password. It is not an option, because other users of the
   * host can see command-line arguments.
   */
  private static final String PASSWORD_VARIABLE = "TIDEMARK_PASSWORD";

  private static final int SHORT_TIMEOUT_MS = 10_000;

  /**
   * The timeout for slow operations. Releasing the lock of an unresponsive holder alone takes 10 s.
   */
  private static final int LONG_TIMEOUT_MS = 30_000;

  @CommandLine.Spec(CommandLine.Spec.Target.MIXEE)
  private CommandLine.Model.CommandSpec spec;

  @Option(
      names = "--at",
      required = true,
      paramLabel = "HOST:PORT",
      description = "The management port of any node (node --http), or its URL.")
  private String address;

  /** The node cannot serve the request now, for example for lack of a controller. */
  static final class UnavailableException extends IOException {
    private UnavailableException(String message) {
      super(message);
    }
  }

  /** The dashboard has rejected the request, so the address is right and the message says why. */
  static final class RejectedException extends IOException {
    private RejectedException(String message) {
      super(message);
    }
  }

  /** Creates the mapper on first use, because every run of the command line constructs a client. */
  private static final class Json {
    static final ObjectMapper MAPPER =
        new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
  }

  String address() {
    return address;
  }

  /** Wraps a connection failure in an error that names the address and says what to check. */
  IOException noResponseError(IOException cause) {
    String reason = cause instanceof UnknownHostException ? "unknown host" : cause.getMessage();
    return new IOException(
        "no answer from %s: %s. Check that this is a node's management port (node --http), and that 'tidemark status' shows an active controller"
            .formatted(address, reason),
        cause);
  }

  /**
   * Returns the URI of an API endpoint on the node that {@code --at} names.
   *
   * @param pathAndQuery the path below /api/, with its query
   */
  URI uri(String pathAndQuery) {
    Matcher parts =
        Pattern.compile("(https?://)?([\\w.-]+|\\[[\\p{XDigit}:]+]):(\\d{1,5})(/[\\w.-]+)*/?")
            .matcher(address);
    if (!parts.matches() || Integer.parseInt(parts.group(3)) > 65_535) {
      throw new CommandLine.ParameterException(
          spec.commandLine(), "--at " + address + "; allowed: host:port");
    }
    return URI.create(
        (parts.group(1) == null ? "http://" : "")
            + address.replaceFirst("(/tidemark)?/?$", "/tidemark/api/")
            + pathAndQuery);
  }

  /** Converts a response, or a part of it, and ignores the fields that the class does not have. */
  static <T> T convert(JsonNode json, Class<T> type) throws IOException {
    return Json.MAPPER.treeToValue(json, type);
  }

  /**
   * Sends a request with the short timeout, and returns the JSON response, which must contain
   * {@code requiredField}.
   */
  static JsonNode fetch(String method, URI uri, String requiredField) throws IOException {
    return fetch(method, uri, requiredField, SHORT_TIMEOUT_MS);
  }

  /**
   * Sends a request with the dashboard's password, if one is set, and returns the JSON response.
   *
   * @throws UnavailableException if the node responds with status 503, so that a retry may succeed
   * @throws RejectedException if the password is missing or wrong, or the dashboard reports an
   *     error
   * @throws IOException if the connection fails, or the response lacks {@code requiredField}
   */
  private static JsonNode fetch(String method, URI uri, String requiredField, int timeoutMs)
      throws IOException {
    Map<String, String> headers = new HashMap<>();
    HttpURLConnection connection =
        (HttpURLConnection)
            HeaderParameters.moveToHeaders(uri, headers::put).toURL().openConnection();
    headers.forEach(connection::setRequestProperty);
    connection.setRequestMethod(method);
    connection.setConnectTimeout(SHORT_TIMEOUT_MS);
    connection.setReadTimeout(timeoutMs);
    String password = System.getenv(PASSWORD_VARIABLE);
    if (password != null) {
      byte[] credentials = (":" + password).getBytes(StandardCharsets.UTF_8);
      connection.setRequestProperty(
          "Authorization", "Basic " + Base64.getEncoder().encodeToString(credentials));
    }
    int statusCode = connection.getResponseCode();
    try (InputStream body =
        statusCode == HttpURLConnection.HTTP_OK
            ? connection.getInputStream()
            : connection.getErrorStream()) {
      if (statusCode == HttpURLConnection.HTTP_UNAUTHORIZED) {
        throw new RejectedException(
            password == null
                ? "the dashboard requires a password. Put the node's tidemark.management.password into the environment variable "
                    + PASSWORD_VARIABLE
                : "the dashboard has rejected the password in the environment variable %s. It must be the node's tidemark.management.password"
                    .formatted(PASSWORD_VARIABLE));
      }
      boolean isJson = body != null && "application/json".equals(connection.getContentType());
      JsonNode response = isJson ? Json.MAPPER.readTree(body) : Json.MAPPER.createObjectNode();
      if (!response.has(requiredField)) {
        String error =
            response.path("error").asText("an unknown answer with HTTP status " + statusCode);
        if (statusCode == HttpURLConnection.HTTP_UNAVAILABLE) {
          throw new UnavailableException(error);
        }
        throw response.has("error") ? new RejectedException(error) : new IOException(error);
      }
      return response;
    }
  }

  /**
   * Sends a request with the longer timeout that state machine operations need, and returns one
   * field of the response.
   */
  JsonNode requestField(String method, String pathAndQuery, String requiredField)
      throws IOException {
    return request(method, pathAndQuery, requiredField).get(requiredField);
  }

  /**
   * Sends a request with the long timeout, and returns the JSON response, which must contain {@code
   * requiredField}.
   */
  JsonNode request(String method, String pathAndQuery, String requiredField) throws IOException {
    try {
      return fetch(method, uri(pathAndQuery), requiredField, LONG_TIMEOUT_MS);
    } catch (SocketException | SocketTimeoutException | UnknownHostException e) {
      throw noResponseError(e);
    }
  }

  static String urlEncode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }
}
