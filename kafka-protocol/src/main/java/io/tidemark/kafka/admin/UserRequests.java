package io.tidemark.kafka.admin;

import com.typesafe.config.Config;
import io.tidemark.common.Acl;
import io.tidemark.kafka.common.KafkaSettings;
import io.tidemark.security.Caller;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.EntityData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.EntryData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.ValueData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.CredentialInfo;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeClientQuotasRequest;
import org.apache.kafka.common.requests.DescribeClientQuotasResponse;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsRequest;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsResponse;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;

/**
 * Describes this node's users and their quotas (KIP-546, KIP-554). Only its settings change them.
 */
public record UserRequests(KafkaSettings settings) {
  private static final String QUOTAS = "tidemark.security.quotas";

  /** Kafka has no quota of requests per second. */
  private static final Map<String, String> RATES =
      Map.of("bytes-in", "producer_byte_rate", "bytes-out", "consumer_byte_rate");

  public void describeQuotas(
      DescribeClientQuotasRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    Config usual = settings.node().getConfig(QUOTAS);
    List<EntryData> entries = new ArrayList<>(List.of(entry(null, usual)));
    for (Config own : usual.getConfigList("overrides")) {
      String user = own.getString("principal").substring(Acl.USER.length());
      entries.add(entry(user, own.withFallback(usual)));
    }
    entries.removeIf(it -> it.values().isEmpty() || !matches(request.data(), it.entity().get(0)));
    answer.accept(
        new DescribeClientQuotasResponse(
            new DescribeClientQuotasResponseData().setErrorMessage(null).setEntries(entries)));
  }

  /**
   * @param user null for all users without quotas of their own
   */
  private static EntryData entry(String user, Config rates) {
    var entry = new EntryData();
    entry.entity().add(new EntityData().setEntityType(ClientQuotaEntity.USER).setEntityName(user));
    RATES.forEach(
        (own, kafka) -> {
          if (rates.getBytes(own) > 0) {
            entry
                .values()
                .add(new ValueData().setKey(kafka).setValue(rates.getBytes(own).doubleValue()));
          }
        });
    return entry;
  }

  private static boolean matches(DescribeClientQuotasRequestData filter, EntityData user) {
    return filter.components().isEmpty()
        ? !filter.strict()
        : filter.components().stream().allMatch(it -> matches(it, user));
  }

  private static boolean matches(ComponentData filter, EntityData user) {
    return filter.entityType().equals(user.entityType())
        && switch (filter.matchType()) {
          case DescribeClientQuotasRequest.MATCH_TYPE_EXACT ->
              user.entityName() != null && user.entityName().equals(filter.match());
          case DescribeClientQuotasRequest.MATCH_TYPE_DEFAULT -> user.entityName() == null;
          default -> filter.matchType() == DescribeClientQuotasRequest.MATCH_TYPE_SPECIFIED;
        };
  }

  public void describeCredentials(
      DescribeUserScramCredentialsRequest request,
      Caller caller,
      Consumer<AbstractResponse> answer) {
    Set<String> known = settings.security().users().keySet();
    List<UserName> asked = request.data().users();
    var response = new DescribeUserScramCredentialsResponseData().setErrorMessage(null);
    (asked == null || asked.isEmpty()
            ? known.stream()
            : asked.stream().map(UserName::name).distinct())
        .forEach(user -> response.results().add(credentials(user, known.contains(user))));
    answer.accept(new DescribeUserScramCredentialsResponse(response));
  }

  private static DescribeUserScramCredentialsResult credentials(String user, boolean exists) {
    var result = new DescribeUserScramCredentialsResult().setUser(user).setErrorMessage(null);
    return exists
        ? result.setCredentialInfos(
            Arrays.stream(ScramMechanism.values())
                .map(
                    it ->
                        new CredentialInfo()
                            .setMechanism(it.type())
                            .setIterations(it.minIterations()))
                .toList())
        : result.setErrorCode(Errors.RESOURCE_NOT_FOUND.code());
  }
}
