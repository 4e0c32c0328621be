package io.tidemark.internal.s3;

import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import java.net.UnknownHostException;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;

/**
 * Converts the AWS SDK's exceptions into {@code ObjectStoreException}s that tell an operator what
 * to fix, such as the credentials, the bucket or the region. It also distinguishes a missing object
 * from a failed request, so that an outage is not mistaken for lost backup data.
 */
record S3ExceptionTranslator(S3Location location) {
  private static final Pattern NEXT_PROVIDER = Pattern.compile(", (?=\\w+CredentialsProvider\\()");
  private static final Pattern NOT_CONFIGURED =
      Pattern.compile(
          "must be specified either via|must be set\\.$|Profile file contained no credentials|environment variables are set\\.$");

  /**
   * Translates the failure of a request for the named object or folder.
   *
   * @param action a verb for the error message, such as "read"
   */
  ObjectStoreException translate(String action, String name, RuntimeException failure) {
    // The SDK wraps the exception for an exceeded limit if it is thrown while a response is read.
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof ObjectStoreException exceededLimit) {
        return exceededLimit;
      }
    }
    String url = location.urlOf(name);
    // Only this error code proves that an object is missing. A bare 404 may come from a proxy.
    if (failure instanceof AwsServiceException errorResponse
        && errorCodeOf(errorResponse).equals("NoSuchKey")) {
      return ObjectStoreException.missing(url);
    }
    String reason =
        failure instanceof AwsServiceException errorResponse
            ? describeErrorResponse(errorResponse)
            : describeClientFailure(failure);
    return new ObjectStoreException("cannot %s %s: %s".formatted(action, url, reason), failure);
  }

  /** Returns whether the server knows the credentials, but does not allow the request. */
  static boolean isAccessDenied(AwsServiceException errorResponse) {
    return errorCodeOf(errorResponse).equals("AccessDenied");
  }

  /** Returns the S3 error code, or the HTTP status for a response without one, as from a proxy. */
  private static String errorCodeOf(AwsServiceException errorResponse) {
    AwsErrorDetails details = errorResponse.awsErrorDetails();
    if (details == null || details.errorCode() == null) {
      return "HTTP " + errorResponse.statusCode();
    }
    return details.errorCode();
  }

  /** Explains an error response from the server, and says what the operator can do about it. */
  private String describeErrorResponse(AwsServiceException errorResponse) {
    String code = errorCodeOf(errorResponse);
    String server = location.serverName();
    String bucket = location.bucket();
    return switch (code) {
      case "NoSuchBucket", "InvalidBucketName", "HTTP 404" ->
          "the bucket '%s' does not exist at %s (%s); create it, or correct the URL"
              .formatted(bucket, server, code);
      case "ExpiredToken", "TokenRefreshRequired" ->
          "the credentials for %s have expired (%s); renew them, or give the node a role, whose credentials renew themselves"
              .formatted(server, code);
      case "SlowDown" ->
          "%s keeps asking for fewer requests (SlowDown); raise its limit, or tidemark.backup.upload-interval"
              .formatted(server);
      case "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken" ->
          "%s rejects the credentials (%s); check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the role"
              .formatted(server, code);
      case "AccessDenied", "HTTP 401", "HTTP 403" ->
          "%s denies access (%s); check the credentials, and that they may list, read, write and delete in the bucket '%s'"
              .formatted(server, code, bucket);
      case "PermanentRedirect", "AuthorizationHeaderMalformed", "HTTP 301" ->
          "the bucket '%s' is in another region (%s); add ?region=NAME to the URL"
              .formatted(bucket, code);
      default -> "%s answers with %s: %s".formatted(server, code, errorResponse.getMessage());
    };
  }

  /**
   * Extracts why each provider of the SDK's chain has failed, such as a refused role. The chain's
   * message is shortened, because the status and the logs cut off long texts. Providers that were
   * simply not configured are left out.
   */
  private static String reasonsOfProviders(String chainMessage) {
    String reasons = chainMessage.replaceFirst("(?s)^.*? : \\[(.*)\\].*$", "$1");
    return NEXT_PROVIDER
        .splitAsStream(reasons)
        .filter(reason -> !NOT_CONFIGURED.matcher(reason).find())
        .map(reason -> reason.replaceFirst("(?s)^(\\w+)\\(.*?\\): ", "$1: "))
        .collect(Collectors.joining("; "));
  }

  /** Explains the failure of a request that got no response, such as a timeout or a DNS error. */
  private String describeClientFailure(RuntimeException failure) {
    String text = String.valueOf(failure.getMessage());
    if (text.startsWith("Unable to load credentials")) {
      return "no credentials were found; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the node a role. "
          + reasonsOfProviders(text);
    }
    if (failure instanceof ApiCallTimeoutException) {
      return location.serverName() + " has not answered in time";
    }
    Throwable cause = failure;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return "the request to %s has failed: %s"
        .formatted(
            location.serverName(),
            cause instanceof UnknownHostException
                ? "unknown host " + cause.getMessage()
                : Objects.requireNonNullElse(cause.getMessage(), cause.toString()));
  }
}
