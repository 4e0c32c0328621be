package io.tidemark.internal.s3;

import java.net.URI;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The parsed URL of an S3 store for backups, which has the form {@code
 * s3://BUCKET/PREFIX?endpoint=URL&region=NAME}.
 *
 * @param prefix the prefix of all object keys, which is empty or ends with {@code /}
 * @param endpoint the address of an S3-compatible server, or null for Amazon S3
 * @param region the bucket's AWS region, or null to let the AWS SDK determine the region
 */
record S3Location(String bucket, String prefix, @Nullable URI endpoint, @Nullable String region) {
  static final String UNORDERED_BUCKET =
      "the bucket does not list its objects in order, which backups need; use a general purpose bucket instead of a directory bucket";

  /**
   * Parses the URL. Error messages never quote it, because an invalid URL may contain a secret.
   *
   * @param environment the environment variables, which may set the endpoint as for other AWS tools
   * @throws IllegalArgumentException when the URL is wrong
   */
  static S3Location parse(URI url, Map<String, String> environment) {
    if (url.toString().contains("@")) {
      throw invalidUrl(
          "must not contain credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    }
    if (url.getAuthority() == null || !url.getAuthority().matches("[\\w.-]+")) {
      throw invalidUrl(
          "must begin with a bucket; use s3://BUCKET/PREFIX?endpoint=http://HOST:PORT");
    }
    // Amazon reserves these suffixes for directory buckets and their access points.
    if (url.getAuthority().matches(".*--xa?-s3")) {
      throw invalidUrl("cannot be used: " + UNORDERED_BUCKET);
    }
    Map<String, String> options = new HashMap<>();
    for (String option : url.getQuery() == null ? new String[0] : url.getQuery().split("&")) {
      String[] parts = option.split("=", 2);
      if (!option.matches("(endpoint|region)=.+")) {
        throw invalidUrl(
            "has the option '%s'; allowed: endpoint=URL, region=NAME".formatted(parts[0]));
      }
      options.put(parts[0], parts[1]);
    }
    String defaultEndpoint =
        environment.getOrDefault(
            "AWS_ENDPOINT_URL_S3", environment.getOrDefault("AWS_ENDPOINT_URL", ""));
    String endpoint = options.getOrDefault("endpoint", defaultEndpoint);
    if (!endpoint.isEmpty() && !endpoint.matches("https?://[\\w.:\\[\\]/-]+")) {
      throw invalidUrl(
          "needs an endpoint like https://HOST:PORT; check its option and AWS_ENDPOINT_URL");
    }
    return new S3Location(
        url.getAuthority(),
        (url.getPath() + "/").replaceAll("/+", "/").substring(1),
        endpoint.isEmpty() ? null : URI.create(endpoint),
        options.get("region"));
  }

  private static IllegalArgumentException invalidUrl(String reason) {
    return new IllegalArgumentException("the URL of the S3 store " + reason);
  }

  String urlOf(String name) {
    return "s3://" + bucket + "/" + prefix + name;
  }

  /** Returns the name of the server for use in error messages. */
  String serverName() {
    return endpoint == null ? "Amazon S3" : endpoint.toString();
  }
}
