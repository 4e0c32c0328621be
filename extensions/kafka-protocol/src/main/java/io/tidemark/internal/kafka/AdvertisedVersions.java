package io.tidemark.internal.kafka;

import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * The versions of each Kafka API that the port offers to clients. They are pinned here, because
 * Kafka's library parses newer versions than the handlers implement, and an upgrade of the library
 * must not promise fields that nobody reads.
 *
 * <p>Before you raise a version, implement the fields and error codes that the version adds. Kafka
 * lists them in the JSON definitions of the request and the response.
 */
final class AdvertisedVersions {
  private AdvertisedVersions() {}

  /** Returns the API's entry in the ApiVersions response. */
  static ApiVersion of(ApiKeys api) {
    // Advertise Produce from version 0, because old releases of librdkafka otherwise disable
    // compression.
    short oldest = api == ApiKeys.PRODUCE ? 0 : api.oldestVersion();
    return new ApiVersion()
        .setApiKey(api.id)
        .setMinVersion(oldest)
        .setMaxVersion((short) highestVersionOf(api));
  }

  private static int highestVersionOf(ApiKeys api) {
    return switch (api) {
      case API_VERSIONS -> 5;
      case SASL_HANDSHAKE -> 1;
      case SASL_AUTHENTICATE -> 2;
      case METADATA -> 13;
      case PRODUCE -> 13;
      // Later versions add only fields for Kafka's controllers.
      case FETCH -> 16;
      case LIST_OFFSETS -> 11;
      case OFFSET_FOR_LEADER_EPOCH -> 4;

      case FIND_COORDINATOR -> 6;
      case JOIN_GROUP -> 9;
      // Version 5 asks the coordinator to check the name of the group's protocol.
      case SYNC_GROUP -> 4;
      case HEARTBEAT -> 4;
      case LEAVE_GROUP -> 5;
      case CONSUMER_GROUP_HEARTBEAT -> 1;
      case OFFSET_COMMIT -> 10;
      // Version 9 asks the coordinator to check the member's epoch.
      case OFFSET_FETCH -> 8;
      case OFFSET_DELETE -> 0;
      case LIST_GROUPS -> 5;
      case DESCRIBE_GROUPS -> 6;
      case CONSUMER_GROUP_DESCRIBE -> 1;
      case DELETE_GROUPS -> 3;

      // Version 6 adds two-phase commits.
      case INIT_PRODUCER_ID -> 5;
      // Only Kafka's brokers send later versions.
      case ADD_PARTITIONS_TO_TXN -> 3;
      case ADD_OFFSETS_TO_TXN -> 4;
      case TXN_OFFSET_COMMIT -> 6;
      case END_TXN -> 5;
      // Version 2 selects how the marker's epoch is checked.
      case WRITE_TXN_MARKERS -> 1;
      case LIST_TRANSACTIONS -> 2;
      case DESCRIBE_TRANSACTIONS -> 0;
      case DESCRIBE_PRODUCERS -> 0;

      case CREATE_TOPICS -> 7;
      case DELETE_TOPICS -> 6;
      case CREATE_PARTITIONS -> 3;
      case DELETE_RECORDS -> 2;
      case DESCRIBE_TOPIC_PARTITIONS -> 0;
      case DESCRIBE_CONFIGS -> 4;
      case ALTER_CONFIGS -> 2;
      case INCREMENTAL_ALTER_CONFIGS -> 1;

      case DESCRIBE_CLUSTER -> 2;
      case DESCRIBE_QUORUM -> 2;
      // Version 1 can ask for a response before the change is committed.
      case ADD_RAFT_VOTER -> 0;
      case REMOVE_RAFT_VOTER -> 0;
      case UNREGISTER_BROKER -> 0;
      case ALTER_PARTITION_REASSIGNMENTS -> 1;
      case LIST_PARTITION_REASSIGNMENTS -> 0;
      case ELECT_LEADERS -> 2;
      // Version 5 reports whether a directory is closed to new replicas.
      case DESCRIBE_LOG_DIRS -> 4;
      case DESCRIBE_ACLS, CREATE_ACLS, DELETE_ACLS -> 3;
      case DESCRIBE_CLIENT_QUOTAS, ALTER_CLIENT_QUOTAS -> 1;
      case DESCRIBE_USER_SCRAM_CREDENTIALS, ALTER_USER_SCRAM_CREDENTIALS -> 0;
      default -> throw new IllegalArgumentException("no version of " + api + " is pinned");
    };
  }
}
