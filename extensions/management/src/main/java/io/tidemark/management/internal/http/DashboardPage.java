package io.tidemark.management.internal.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.http.javadsl.model.ContentTypes;
import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.model.headers.RawHeader;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;

/**
 * Assembles the dashboard's HTML, CSS and JavaScript resources into a single HTTP response.
 *
 * <p>The page displays untrusted data, such as record values. As a defence against cross-site
 * scripting, its Content Security Policy lets the browser run only the bundled script and connect
 * only to this server.
 */
final class DashboardPage {
  static final HttpResponse RESPONSE = assemble();

  private DashboardPage() {}

  private static HttpResponse assemble() {
    String style = read("page.css");
    String script =
        read("dom.js")
            + read("views.js")
            + read("machine.js")
            + read("partition.js")
            + read("changes.js")
            + read("page.js");
    String html = read("page.html").replace("/* style */", style).replace("/* script */", script);
    String policy =
        "default-src 'none'; connect-src 'self'; img-src data:; frame-ancestors 'self'; style-src '%s'; script-src '%s'"
            .formatted(hash(style), hash(script));
    return HttpResponse.create()
        .addHeader(RawHeader.create("Content-Security-Policy", policy))
        .withEntity(ContentTypes.TEXT_HTML_UTF8, html);
  }

  /**
   * Reads a resource without its carriage returns. Browsers drop them before hashing, so the hashes
   * in the Content Security Policy would otherwise not match.
   */
  private static String read(String name) {
    try (InputStream in = DashboardPage.class.getResourceAsStream(name)) {
      return new String(in.readAllBytes(), UTF_8).replace("\r", "");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String hash(String text) {
    try {
      return "sha256-"
          + Base64.getEncoder()
              .encodeToString(MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
