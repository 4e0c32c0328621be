package io.tidemark.cli;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.cli.local.Progress;
import io.tidemark.management.status.Status;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Prints the first sentence of the dashboard, the problems, and what to do about them. */
@Command(
    name = "status",
    mixinStandardHelpOptions = true,
    version = Version.TEXT,
    description = {
      "Says whether a cluster is healthy, what is wrong, and what to do.",
      "If the dashboard has a password, put it into the variable TIDEMARK_PASSWORD.",
      "Exit code 0: healthy. 1: not healthy. 2: wrong arguments. 3: the node gives no status."
    })
final class StatusCommand implements Callable<Integer> {
  /** Not an option, because other users of the machine can see those. */
  private static final String PASSWORD = "TIDEMARK_PASSWORD";

  private static final int NO_STATUS = 3;
  private static final int TIMEOUT_MS = 10_000;
  private static final String CLEAR_SCREEN = "\033[H\033[2J";

  @CommandLine.Spec private CommandLine.Model.CommandSpec spec;

  @Option(
      names = "--at",
      required = true,
      paramLabel = "HOST:PORT",
      description = "The management port of any node (node --http), or its URL.")
  private String at;

  @Option(names = "--json", description = "Prints one line of JSON, with the field 'healthy'.")
  private boolean json;

  @Option(names = "--watch", description = "Refreshes every second, until Ctrl-C.")
  private boolean watch;

  private record Outcome(int exitCode, String text) {}

  @Override
  public Integer call() throws InterruptedException {
    URI uri = uri();
    ObjectMapper mapper =
        new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
    String clear = watch && !json && Progress.hasTerminal() ? CLEAR_SCREEN : "";
    while (true) {
      Outcome outcome = ask(uri, mapper);
      System.out.println(clear + outcome.text());
      if (!watch || System.out.checkError()) {
        return outcome.exitCode();
      }
      TimeUnit.SECONDS.sleep(1);
    }
  }

  private URI uri() {
    Matcher parts =
        Pattern.compile("(https?://)?([\\w.-]+|\\[[\\p{XDigit}:]+]):(\\d{1,5})(/[\\w.-]+)*/?")
            .matcher(at);
    if (!parts.matches() || Integer.parseInt(parts.group(3)) > 65_535) {
      throw new CommandLine.ParameterException(
          spec.commandLine(), "--at " + at + "; allowed: host:port");
    }
    return URI.create(
        (parts.group(1) == null ? "http://" : "")
            + at.replaceFirst("(/tidemark)?/?$", "/tidemark/api/status"));
  }

  private Outcome ask(URI uri, ObjectMapper mapper) {
    try {
      JsonNode answer = fetch(uri, mapper);
      Status status = mapper.treeToValue(answer, Status.class);
      return new Outcome(
          status.healthy() ? 0 : 1, json ? answer.toString() : StatusText.of(status));
    } catch (IOException e) {
      String reason = e instanceof UnknownHostException ? "unknown host" : e.getMessage();
      String text =
          "No status from %s: %s. Check that this is a node's management port (node --http), or ask another node"
              .formatted(at, reason);
      return new Outcome(
          NO_STATUS,
          json
              ? mapper.createObjectNode().put("healthy", false).put("summary", text).toString()
              : text);
    }
  }

  private static JsonNode fetch(URI uri, ObjectMapper mapper) throws IOException {
    HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection();
    connection.setConnectTimeout(TIMEOUT_MS);
    connection.setReadTimeout(TIMEOUT_MS);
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
      if (!answer.has("problems")) {
        throw new IOException(
            answer.path("error").asText("an unknown answer with HTTP status " + code));
      }
      return answer;
    }
  }
}
