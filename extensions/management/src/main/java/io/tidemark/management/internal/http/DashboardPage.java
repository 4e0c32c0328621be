package io.tidemark.management.internal.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.http.javadsl.model.ContentTypes;
import akka.http.javadsl.model.HttpCharsets;
import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.model.MediaTypes;
import akka.http.javadsl.model.StatusCodes;
import akka.http.javadsl.model.headers.RawHeader;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Provides the HTTP responses for the dashboard's page and its JavaScript modules.
 *
 * <p>The page displays untrusted data, such as record values. As a defence against cross-site
 * scripting, its Content Security Policy lets the browser connect only to this server, and run only
 * the embedded {@code bootstrap.js} and the modules that it loads. Trusting every script from this
 * server would be weaker, because an application can serve its own content there.
 */
final class DashboardPage {
  static final HttpResponse PAGE = assemblePage();

  /** The responses for the modules in the folder {@code scripts}, by file name. */
  private static final Map<String, HttpResponse> SCRIPTS =
      Stream.of(
              "api.js",
              "changes.js",
              "components.js",
              "dom.js",
              "entity.js",
              "format.js",
              "machine.js",
              "main.js",
              "node-card.js",
              "other-dashboards.js",
              "paged-table.js",
              "partition.js",
              "permissions.js",
              "record-bytes.js",
              "record-search.js",
              "record-table.js",
              "records.js",
              "status.js",
              "tables.js",
              "topic.js",
              "view.js",
              "views.js")
          .collect(Collectors.toUnmodifiableMap(fileName -> fileName, DashboardPage::loadScript));

  private DashboardPage() {}

  /**
   * Returns the response with a JavaScript module, or status 404 if the dashboard has no such file.
   */
  static HttpResponse script(String fileName) {
    return SCRIPTS.getOrDefault(fileName, HttpResponse.create().withStatus(StatusCodes.NOT_FOUND));
  }

  private static HttpResponse loadScript(String fileName) {
    return HttpResponse.create()
        // A cached module might not fit the other modules after an upgrade.
        .addHeader(RawHeader.create("Cache-Control", "no-store"))
        .withEntity(
            MediaTypes.APPLICATION_JAVASCRIPT.toContentType(HttpCharsets.UTF_8),
            readResource("scripts/" + fileName));
  }

  /**
   * Embeds the style sheet and the bootstrap script in the page, and allows both by their hashes.
   */
  private static HttpResponse assemblePage() {
    String style = readResource("page.css") + readResource("records.css");
    String script = readResource("scripts/bootstrap.js");
    String html =
        readResource("page.html").replace("/* style */", style).replace("/* script */", script);
    String policy =
        "default-src 'none'; connect-src 'self'; img-src data:; frame-ancestors 'self'; style-src '%s'; script-src '%s' 'strict-dynamic'"
            .formatted(policyHashOf(style), policyHashOf(script));
    return HttpResponse.create()
        .addHeader(RawHeader.create("Content-Security-Policy", policy))
        .withEntity(ContentTypes.TEXT_HTML_UTF8, html);
  }

  /**
   * Reads a resource without its carriage returns. Browsers drop them before hashing, so the hashes
   * in the Content Security Policy would otherwise not match.
   */
  private static String readResource(String name) {
    try (InputStream in = DashboardPage.class.getResourceAsStream(name)) {
      return new String(in.readAllBytes(), UTF_8).replace("\r", "");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String policyHashOf(String text) {
    try {
      return "sha256-"
          + Base64.getEncoder()
              .encodeToString(MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
