package io.tidemark.management.internal.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.http.javadsl.model.HttpHeader;
import akka.http.javadsl.model.HttpRequest;
import akka.http.javadsl.model.Query;
import akka.http.javadsl.model.StatusCodes;
import java.net.URI;
import java.net.URLDecoder;
import java.util.Base64;
import java.util.StringJoiner;
import java.util.function.BiConsumer;

/**
 * Moves long query parameters of the dashboard's API into HTTP headers on the client, and restores
 * them on the server.
 *
 * <p>A state machine's ID can take 9,000 bytes when percent-encoded, but Akka HTTP by default
 * limits a URI to 2 KiB, and Tidemark cannot raise that limit because the application configures
 * the server. In Base64, the same ID takes at most 4,000 bytes, which fits the default limit of 8
 * KiB for a header.
 */
public final class HeaderParameters {
  /**
   * The headers' name prefix, followed by a counter. Each value is {@code name=value} in Base64.
   */
  private static final String HEADER_PREFIX = "tidemark-parameter-";

  private static final int MAX_LENGTH_IN_URI = 500;

  private HeaderParameters() {}

  /**
   * Encodes each long query parameter as a header, passes it to {@code addHeader}, and returns the
   * URI without those parameters.
   */
  public static URI moveToHeaders(URI uri, BiConsumer<String, String> addHeader) {
    if (uri.getRawQuery() == null) {
      return uri;
    }
    StringJoiner shortenedUri = new StringJoiner("&", uri.toString().split("\\?", 2)[0] + "?", "");
    int headerCount = 0;
    for (String parameter : uri.getRawQuery().split("&", -1)) {
      if (parameter.length() > MAX_LENGTH_IN_URI) {
        byte[] decoded = URLDecoder.decode(parameter, UTF_8).getBytes(UTF_8);
        addHeader.accept(
            HEADER_PREFIX + headerCount++, Base64.getEncoder().encodeToString(decoded));
      } else {
        shortenedUri.add(parameter);
      }
    }
    return URI.create(shortenedUri.toString());
  }

  /** Returns the request's query parameters, including those that the client moved into headers. */
  static Query queryOf(HttpRequest request) {
    Query query = request.getUri().query();
    for (HttpHeader header : request.getHeaders()) {
      if (header.lowercaseName().startsWith(HEADER_PREFIX)) {
        String[] parts = decode(header).split("=", 2);
        query = query.withParam(parts[0], parts.length == 2 ? parts[1] : "");
      }
    }
    return query;
  }

  private static String decode(HttpHeader header) {
    try {
      return new String(Base64.getDecoder().decode(header.value()), UTF_8);
    } catch (IllegalArgumentException e) {
      throw new HttpException(
          StatusCodes.BAD_REQUEST, "The header %s must be in Base64".formatted(header.name()));
    }
  }
}
