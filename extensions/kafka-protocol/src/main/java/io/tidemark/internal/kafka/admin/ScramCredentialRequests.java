package io.tidemark.internal.kafka.admin;

import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.ControllerGateway;
import io.tidemark.internal.kafka.common.KafkaSettings;
import io.tidemark.internal.kafka.common.SequentialRequests;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.metadata.SettingsOwner;
import io.tidemark.internal.security.Caller;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.CredentialInfo;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AlterUserScramCredentialsRequest;
import org.apache.kafka.common.requests.AlterUserScramCredentialsResponse;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsRequest;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsResponse;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.internals.ScramCredentialUtils;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.jspecify.annotations.Nullable;

/**
 * Handles the Kafka admin requests that list, set and delete users' SASL/SCRAM credentials
 * (KIP-554). The controller stores the credentials in the cluster metadata, so they apply to all
 * nodes. Users that are defined in the node's setting {@code tidemark.kafka.users} are listed, but
 * cannot be changed in this way.
 */
public record ScramCredentialRequests(BrokerApi broker, KafkaSettings settings) {

  public void handleDescribeUserScramCredentials(
      DescribeUserScramCredentialsRequest request,
      Caller caller,
      Consumer<AbstractResponse> respond) {
    Set<String> users = new TreeSet<>();
    if (request.data().users() != null) {
      request.data().users().forEach(it -> users.add(it.name()));
    }
    if (users.isEmpty()) {
      users.addAll(settings.security().users().keySet());
      users.addAll(broker.image().settings().of(SettingsOwner.Kind.SCRAM).keySet());
    }
    var response = new DescribeUserScramCredentialsResponseData().setErrorMessage(null);
    users.forEach(user -> response.results().add(describeUser(user)));
    respond.accept(new DescribeUserScramCredentialsResponse(response));
  }

  private DescribeUserScramCredentialsResult describeUser(String user) {
    var result = new DescribeUserScramCredentialsResult().setUser(user).setErrorMessage(null);
    for (ScramMechanism mechanism : ScramMechanism.values()) {
      String stored = storedCredentialsOf(user).get(mechanism.mechanismName());
      if (isConfigured(user) || stored != null) {
        int iterations =
            isConfigured(user)
                ? mechanism.minIterations()
                : ScramCredentialUtils.credentialFromString(stored).iterations();
        result
            .credentialInfos()
            .add(new CredentialInfo().setMechanism(mechanism.type()).setIterations(iterations));
      }
    }
    if (result.credentialInfos().isEmpty()) {
      result.setErrorCode(Errors.RESOURCE_NOT_FOUND.code());
    }
    return result;
  }

  /** Returns whether the user is defined in the node's setting {@code tidemark.kafka.users}. */
  private boolean isConfigured(String user) {
    return settings.security().users().containsKey(user);
  }

  /** Returns the user's credentials from the cluster metadata, by SCRAM mechanism. */
  private Map<String, String> storedCredentialsOf(String user) {
    return broker.image().settings().of(new SettingsOwner(SettingsOwner.Kind.SCRAM, user));
  }

  /** Collects the changes of one user's credentials, which are applied together or not at all. */
  private static final class CredentialChanges {
    private final Map<String, String> upserts = new HashMap<>();
    private final List<String> deletions = new ArrayList<>();
    private ApiError error = ApiError.NONE;

    /**
     * Returns the SCRAM mechanism with this type code. If it is unknown, or the request already
     * changes it for this user, records an error and returns null.
     */
    @Nullable ScramMechanism validateMechanism(byte type) {
      for (ScramMechanism mechanism : ScramMechanism.values()) {
        if (mechanism.type() == type
            && (upserts.containsKey(mechanism.mechanismName())
                || deletions.contains(mechanism.mechanismName()))) {
          error =
              new ApiError(
                  Errors.DUPLICATE_RESOURCE, "a request may change a credential only once");
          return null;
        } else if (mechanism.type() == type) {
          return mechanism;
        }
      }
      error = new ApiError(Errors.UNSUPPORTED_SASL_MECHANISM, "unknown SCRAM mechanism " + type);
      return null;
    }

    void delete(ScramCredentialDeletion deletion) {
      ScramMechanism mechanism = validateMechanism(deletion.mechanism());
      if (mechanism != null) {
        deletions.add(mechanism.mechanismName());
      }
    }

    void upsert(ScramCredentialUpsertion upsertion) {
      ScramMechanism mechanism = validateMechanism(upsertion.mechanism());
      if (mechanism == null) {
        return;
      }
      if (upsertion.iterations() < mechanism.minIterations()
          || upsertion.iterations() > mechanism.maxIterations()) {
        error =
            new ApiError(
                Errors.UNACCEPTABLE_CREDENTIAL,
                "%s iterations; allowed: %s to %s"
                    .formatted(
                        upsertion.iterations(),
                        mechanism.minIterations(),
                        mechanism.maxIterations()));
      } else if (upsertion.salt().length == 0 || upsertion.saltedPassword().length == 0) {
        error = new ApiError(Errors.UNACCEPTABLE_CREDENTIAL, "the salt or the password is empty");
      } else {
        upserts.put(
            mechanism.mechanismName(),
            ScramCredentialUtils.credentialToString(deriveCredential(mechanism, upsertion)));
      }
    }
  }

  /**
   * Derives the keys with which the server verifies a login. The salted password is not stored,
   * because anyone who read it could log in.
   */
  private static ScramCredential deriveCredential(
      ScramMechanism mechanism, ScramCredentialUpsertion upsertion) {
    try {
      return new ScramFormatter(mechanism)
          .generateCredential(upsertion.salt(), upsertion.saltedPassword(), upsertion.iterations());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has it", e);
    }
  }

  public CompletableFuture<AbstractResponse> handleAlterUserScramCredentials(
      AlterUserScramCredentialsRequest request, Caller caller) {
    Map<String, CredentialChanges> changes = new TreeMap<>();
    request
        .data()
        .deletions()
        .forEach(
            it -> changes.computeIfAbsent(it.name(), user -> new CredentialChanges()).delete(it));
    request
        .data()
        .upsertions()
        .forEach(
            it -> changes.computeIfAbsent(it.name(), user -> new CredentialChanges()).upsert(it));
    var response = new AlterUserScramCredentialsResponseData();
    SequentialRequests steps = new SequentialRequests();
    changes.forEach(
        (user, change) ->
            steps.add(
                () -> alterCredentials(user, change, caller),
                error ->
                    response
                        .results()
                        .add(
                            new AlterUserScramCredentialsResponseData
                                    .AlterUserScramCredentialsResult()
                                .setUser(user)
                                .setErrorCode(error.error().code())
                                .setErrorMessage(error.message()))));
    return steps.runAll(() -> new AlterUserScramCredentialsResponse(response));
  }

  private CompletableFuture<ApiError> alterCredentials(
      String user, CredentialChanges change, Caller caller) {
    if (change.error.isFailure()) {
      return CompletableFuture.completedFuture(change.error);
    } else if (user.isEmpty()) {
      return ControllerGateway.rejection(
          Errors.UNACCEPTABLE_CREDENTIAL, "a user's name must not be empty");
    } else if (isConfigured(user)) {
      return ControllerGateway.rejection(
          Errors.UNACCEPTABLE_CREDENTIAL,
          "this user is in tidemark.kafka.users; change it there, or remove it there first");
    } else if (!storedCredentialsOf(user).keySet().containsAll(change.deletions)) {
      return ControllerGateway.rejection(
          Errors.RESOURCE_NOT_FOUND, "this user has no such credential");
    }
    var owner = new SettingsOwner(SettingsOwner.Kind.SCRAM, user);
    return new ControllerGateway(broker)
        .forward(
            caller,
            new ControllerRequest.AlterSettings(owner, change.upserts, change.deletions, false));
  }
}
