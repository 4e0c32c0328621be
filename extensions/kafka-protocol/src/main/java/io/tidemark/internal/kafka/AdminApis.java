package io.tidemark.internal.kafka;

import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.admin.ClusterRequests;
import io.tidemark.internal.kafka.admin.ConfigRequests;
import io.tidemark.internal.kafka.admin.DescribeTopicPartitionsRequests;
import io.tidemark.internal.kafka.admin.LogDirRequests;
import io.tidemark.internal.kafka.admin.PartitionAdminRequests;
import io.tidemark.internal.kafka.admin.QuotaRequests;
import io.tidemark.internal.kafka.admin.ScramCredentialRequests;
import io.tidemark.internal.kafka.admin.TopicRequests;
import io.tidemark.internal.kafka.common.ConcurrentSteps;
import io.tidemark.internal.kafka.common.KafkaSettings;
import io.tidemark.internal.kafka.group.DescribeGroupsRequests;
import io.tidemark.internal.kafka.group.GroupAdminRequests;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Registers the handlers of the Kafka APIs that administer topics, the cluster and consumer groups.
 * {@link RequestRouter} calls it once at startup, and registers the remaining APIs itself.
 */
final class AdminApis {
  private AdminApis() {}

  static void registerTopicApis(
      ApiHandlers handlers, int brokerId, BrokerApi broker, KafkaSettings settings) {
    ConcurrentSteps changes = new ConcurrentSteps();
    ConfigRequests configs = new ConfigRequests(brokerId, broker, settings, changes);
    TopicRequests topics = new TopicRequests(broker, settings.newTopics(), changes);
    handlers.registerAsync(ApiKeys.CREATE_TOPICS, topics::handleCreateTopics);
    handlers.registerAsync(ApiKeys.DELETE_TOPICS, topics::handleDeleteTopics);
    handlers.registerAsync(ApiKeys.CREATE_PARTITIONS, topics::handleCreatePartitions);
    handlers.registerAsync(ApiKeys.DELETE_RECORDS, topics::handleDeleteRecords);
    handlers.register(
        ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
        new DescribeTopicPartitionsRequests(broker)::handleDescribeTopicPartitions);
    handlers.register(ApiKeys.DESCRIBE_CONFIGS, configs::handleDescribeConfigs);
    handlers.registerAsync(
        ApiKeys.INCREMENTAL_ALTER_CONFIGS, configs::handleIncrementalAlterConfigs);
    handlers.registerAsync(ApiKeys.ALTER_CONFIGS, configs::handleAlterConfigs);
  }

  static void registerClusterApis(
      ApiHandlers handlers, int brokerId, BrokerApi broker, KafkaSettings settings) {
    ClusterRequests cluster = new ClusterRequests(brokerId, broker);
    PartitionAdminRequests partitions = new PartitionAdminRequests(broker);
    handlers.register(ApiKeys.DESCRIBE_CLUSTER, cluster::handleDescribeCluster);
    handlers.register(ApiKeys.DESCRIBE_QUORUM, cluster::handleDescribeQuorum);
    handlers.registerAsync(ApiKeys.ADD_RAFT_VOTER, cluster::handleAddRaftVoter);
    handlers.registerAsync(ApiKeys.REMOVE_RAFT_VOTER, cluster::handleRemoveRaftVoter);
    handlers.registerAsync(ApiKeys.UNREGISTER_BROKER, cluster::handleUnregisterBroker);
    handlers.registerAsync(
        ApiKeys.ALTER_PARTITION_REASSIGNMENTS, partitions::handleAlterPartitionReassignments);
    handlers.register(
        ApiKeys.LIST_PARTITION_REASSIGNMENTS, partitions::handleListPartitionReassignments);
    handlers.registerAsync(ApiKeys.ELECT_LEADERS, partitions::handleElectLeaders);
    handlers.registerAsync(
        ApiKeys.DESCRIBE_LOG_DIRS,
        new LogDirRequests(brokerId, broker, settings.directory())::handleDescribeLogDirs);
    ScramCredentialRequests users = new ScramCredentialRequests(broker, settings);
    QuotaRequests quotas = new QuotaRequests(broker, settings);
    handlers.register(ApiKeys.DESCRIBE_CLIENT_QUOTAS, quotas::handleDescribeClientQuotas);
    handlers.registerAsync(ApiKeys.ALTER_CLIENT_QUOTAS, quotas::handleAlterClientQuotas);
    handlers.register(
        ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS, users::handleDescribeUserScramCredentials);
    handlers.registerAsync(
        ApiKeys.ALTER_USER_SCRAM_CREDENTIALS, users::handleAlterUserScramCredentials);
    handlers.requireClusterPermission(ApiKeys.ALTER_USER_SCRAM_CREDENTIALS, Operation.ALTER);
    handlers.requireClusterPermission(ApiKeys.DESCRIBE_CLIENT_QUOTAS, Operation.DESCRIBE_CONFIGS);
    handlers.requireClusterPermission(ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS, Operation.DESCRIBE);
    handlers.requireClusterPermission(ApiKeys.ALTER_PARTITION_REASSIGNMENTS, Operation.ALTER);
    handlers.requireClusterPermission(ApiKeys.LIST_PARTITION_REASSIGNMENTS, Operation.DESCRIBE);
    handlers.requireClusterPermission(ApiKeys.ADD_RAFT_VOTER, Operation.ALTER);
    handlers.requireClusterPermission(ApiKeys.REMOVE_RAFT_VOTER, Operation.ALTER);
    handlers.requireClusterPermission(ApiKeys.ELECT_LEADERS, Operation.ALTER);
    handlers.requireClusterPermission(ApiKeys.DESCRIBE_LOG_DIRS, Operation.DESCRIBE);
  }

  static void registerGroupApis(ApiHandlers handlers, int brokerId, BrokerApi broker) {
    var groups = new GroupAdminRequests(brokerId, broker);
    var descriptions = new DescribeGroupsRequests(broker);
    handlers.registerAsync(ApiKeys.LIST_GROUPS, groups::handleListGroups);
    handlers.registerAsync(ApiKeys.DESCRIBE_GROUPS, descriptions::handleDescribeGroups);
    handlers.registerAsync(
        ApiKeys.CONSUMER_GROUP_DESCRIBE, descriptions::handleConsumerGroupDescribe);
    handlers.registerAsync(ApiKeys.DELETE_GROUPS, groups::handleDeleteGroups);
    handlers.registerAsync(ApiKeys.OFFSET_DELETE, groups::handleOffsetDelete);
  }
}
