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
import io.tidemark.internal.kafka.common.KafkaSettings;
import io.tidemark.internal.kafka.group.DescribeGroupsRequests;
import io.tidemark.internal.kafka.group.GroupAdminRequests;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AddRaftVoterRequest;
import org.apache.kafka.common.requests.AlterClientQuotasRequest;
import org.apache.kafka.common.requests.AlterConfigsRequest;
import org.apache.kafka.common.requests.AlterPartitionReassignmentsRequest;
import org.apache.kafka.common.requests.AlterUserScramCredentialsRequest;
import org.apache.kafka.common.requests.ConsumerGroupDescribeRequest;
import org.apache.kafka.common.requests.CreatePartitionsRequest;
import org.apache.kafka.common.requests.CreateTopicsRequest;
import org.apache.kafka.common.requests.DeleteGroupsRequest;
import org.apache.kafka.common.requests.DeleteRecordsRequest;
import org.apache.kafka.common.requests.DeleteTopicsRequest;
import org.apache.kafka.common.requests.DescribeClientQuotasRequest;
import org.apache.kafka.common.requests.DescribeClusterRequest;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeGroupsRequest;
import org.apache.kafka.common.requests.DescribeLogDirsRequest;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.requests.DescribeTopicPartitionsRequest;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsRequest;
import org.apache.kafka.common.requests.ElectLeadersRequest;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;
import org.apache.kafka.common.requests.ListGroupsRequest;
import org.apache.kafka.common.requests.ListPartitionReassignmentsRequest;
import org.apache.kafka.common.requests.OffsetDeleteRequest;
import org.apache.kafka.common.requests.RemoveRaftVoterRequest;
import org.apache.kafka.common.requests.UnregisterBrokerRequest;

/**
 * Registers the handlers of the Kafka APIs that administer topics, the cluster and consumer groups.
 * {@link RequestRouter} calls it once at startup, and registers the remaining APIs itself.
 */
final class AdminApis {
  private AdminApis() {}

  static void registerTopicApis(
      ApiHandlers handlers, int brokerId, BrokerApi broker, KafkaSettings settings) {
    ConfigRequests configs = new ConfigRequests(brokerId, broker, settings);
    TopicRequests topics = new TopicRequests(broker, settings.newTopics());
    handlers.registerAsync(
        ApiKeys.CREATE_TOPICS, CreateTopicsRequest.class, topics::handleCreateTopics);
    handlers.registerAsync(
        ApiKeys.DELETE_TOPICS, DeleteTopicsRequest.class, topics::handleDeleteTopics);
    handlers.registerAsync(
        ApiKeys.CREATE_PARTITIONS, CreatePartitionsRequest.class, topics::handleCreatePartitions);
    handlers.registerAsync(
        ApiKeys.DELETE_RECORDS, DeleteRecordsRequest.class, topics::handleDeleteRecords);
    handlers.register(
        ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
        DescribeTopicPartitionsRequest.class,
        new DescribeTopicPartitionsRequests(broker)::handleDescribeTopicPartitions);
    handlers.register(
        ApiKeys.DESCRIBE_CONFIGS, DescribeConfigsRequest.class, configs::handleDescribeConfigs);
    handlers.registerAsync(
        ApiKeys.INCREMENTAL_ALTER_CONFIGS,
        IncrementalAlterConfigsRequest.class,
        configs::handleIncrementalAlterConfigs);
    handlers.registerAsync(
        ApiKeys.ALTER_CONFIGS, AlterConfigsRequest.class, configs::handleAlterConfigs);
  }

  static void registerClusterApis(
      ApiHandlers handlers, int brokerId, BrokerApi broker, KafkaSettings settings) {
    ClusterRequests cluster = new ClusterRequests(brokerId, broker);
    PartitionAdminRequests partitions = new PartitionAdminRequests(broker);
    handlers.register(
        ApiKeys.DESCRIBE_CLUSTER, DescribeClusterRequest.class, cluster::handleDescribeCluster);
    handlers.register(
        ApiKeys.DESCRIBE_QUORUM, DescribeQuorumRequest.class, cluster::handleDescribeQuorum);
    handlers.registerAsync(
        ApiKeys.ADD_RAFT_VOTER, AddRaftVoterRequest.class, cluster::handleAddRaftVoter);
    handlers.registerAsync(
        ApiKeys.REMOVE_RAFT_VOTER, RemoveRaftVoterRequest.class, cluster::handleRemoveRaftVoter);
    handlers.registerAsync(
        ApiKeys.UNREGISTER_BROKER, UnregisterBrokerRequest.class, cluster::handleUnregisterBroker);
    handlers.registerAsync(
        ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
        AlterPartitionReassignmentsRequest.class,
        partitions::handleAlterPartitionReassignments);
    handlers.register(
        ApiKeys.LIST_PARTITION_REASSIGNMENTS,
        ListPartitionReassignmentsRequest.class,
        partitions::handleListPartitionReassignments);
    handlers.registerAsync(
        ApiKeys.ELECT_LEADERS, ElectLeadersRequest.class, partitions::handleElectLeaders);
    handlers.registerAsync(
        ApiKeys.DESCRIBE_LOG_DIRS,
        DescribeLogDirsRequest.class,
        new LogDirRequests(brokerId, broker, settings.directory())::handleDescribeLogDirs);
    ScramCredentialRequests users = new ScramCredentialRequests(broker, settings);
    QuotaRequests quotas = new QuotaRequests(broker, settings);
    handlers.register(
        ApiKeys.DESCRIBE_CLIENT_QUOTAS,
        DescribeClientQuotasRequest.class,
        quotas::handleDescribeClientQuotas);
    handlers.registerAsync(
        ApiKeys.ALTER_CLIENT_QUOTAS,
        AlterClientQuotasRequest.class,
        quotas::handleAlterClientQuotas);
    handlers.register(
        ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
        DescribeUserScramCredentialsRequest.class,
        users::handleDescribeUserScramCredentials);
    handlers.registerAsync(
        ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
        AlterUserScramCredentialsRequest.class,
        users::handleAlterUserScramCredentials);
    handlers.requireClusterPermission(ApiKeys.ALTER_USER_SCRAM_CREDENTIALS, Operation.ALTER);
    handlers.requireClusterPermission(ApiKeys.DESCRIBE_CLIENT_QUOTAS, Operation.DESCRIBE_CONFIGS);
    handlers.requireClusterPermission(ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS, Operation.DESCRIBE);
    handlers.requireClusterPermission(ApiKeys.ALTER_PARTITION_REASSIGNMENTS, Operation.ALTER);
    handlers.requireClusterPermission(ApiKeys.LIST_PARTITION_REASSIGNMENTS, Operation.DESCRIBE);
    handlers.requireClusterPermission(ApiKeys.ELECT_LEADERS, Operation.ALTER);
    handlers.requireClusterPermission(ApiKeys.DESCRIBE_LOG_DIRS, Operation.DESCRIBE);
  }

  static void registerGroupApis(ApiHandlers handlers, int brokerId, BrokerApi broker) {
    var groups = new GroupAdminRequests(brokerId, broker);
    var descriptions = new DescribeGroupsRequests(broker);
    handlers.registerAsync(ApiKeys.LIST_GROUPS, ListGroupsRequest.class, groups::handleListGroups);
    handlers.registerAsync(
        ApiKeys.DESCRIBE_GROUPS, DescribeGroupsRequest.class, descriptions::handleDescribeGroups);
    handlers.registerAsync(
        ApiKeys.CONSUMER_GROUP_DESCRIBE,
        ConsumerGroupDescribeRequest.class,
        descriptions::handleConsumerGroupDescribe);
    handlers.registerAsync(
        ApiKeys.DELETE_GROUPS, DeleteGroupsRequest.class, groups::handleDeleteGroups);
    handlers.registerAsync(
        ApiKeys.OFFSET_DELETE, OffsetDeleteRequest.class, groups::handleOffsetDelete);
  }
}
