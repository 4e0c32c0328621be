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

  static void addTopics(
      ApiHandlers handlers, int brokerId, BrokerApi broker, KafkaSettings settings) {
    ConfigRequests configs = new ConfigRequests(brokerId, broker, settings);
    TopicRequests topics = new TopicRequests(broker, settings.newTopics());
    handlers.addSteps(ApiKeys.CREATE_TOPICS, CreateTopicsRequest.class, topics::create);
    handlers.addSteps(ApiKeys.DELETE_TOPICS, DeleteTopicsRequest.class, topics::delete);
    handlers.addSteps(ApiKeys.CREATE_PARTITIONS, CreatePartitionsRequest.class, topics::extend);
    handlers.addSteps(ApiKeys.DELETE_RECORDS, DeleteRecordsRequest.class, topics::deleteRecords);
    handlers.add(
        ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
        DescribeTopicPartitionsRequest.class,
        new DescribeTopicPartitionsRequests(broker)::answer);
    handlers.add(ApiKeys.DESCRIBE_CONFIGS, DescribeConfigsRequest.class, configs::describe);
    handlers.addSteps(
        ApiKeys.INCREMENTAL_ALTER_CONFIGS, IncrementalAlterConfigsRequest.class, configs::alter);
    handlers.addSteps(ApiKeys.ALTER_CONFIGS, AlterConfigsRequest.class, configs::replace);
  }

  static void addCluster(
      ApiHandlers handlers, int brokerId, BrokerApi broker, KafkaSettings settings) {
    ClusterRequests cluster = new ClusterRequests(brokerId, broker);
    PartitionAdminRequests partitions = new PartitionAdminRequests(broker);
    handlers.add(ApiKeys.DESCRIBE_CLUSTER, DescribeClusterRequest.class, cluster::describe);
    handlers.add(ApiKeys.DESCRIBE_QUORUM, DescribeQuorumRequest.class, cluster::describeQuorum);
    handlers.addSteps(ApiKeys.ADD_RAFT_VOTER, AddRaftVoterRequest.class, cluster::addVoter);
    handlers.addSteps(
        ApiKeys.REMOVE_RAFT_VOTER, RemoveRaftVoterRequest.class, cluster::removeVoter);
    handlers.addSteps(
        ApiKeys.UNREGISTER_BROKER, UnregisterBrokerRequest.class, cluster::unregister);
    handlers.addSteps(
        ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
        AlterPartitionReassignmentsRequest.class,
        partitions::reassign);
    handlers.add(
        ApiKeys.LIST_PARTITION_REASSIGNMENTS,
        ListPartitionReassignmentsRequest.class,
        partitions::listReassignments);
    handlers.addSteps(ApiKeys.ELECT_LEADERS, ElectLeadersRequest.class, partitions::elect);
    handlers.addSteps(
        ApiKeys.DESCRIBE_LOG_DIRS,
        DescribeLogDirsRequest.class,
        new LogDirRequests(brokerId, broker, settings.directory())::answer);
    ScramCredentialRequests users = new ScramCredentialRequests(broker, settings);
    QuotaRequests quotas = new QuotaRequests(broker, settings);
    handlers.add(
        ApiKeys.DESCRIBE_CLIENT_QUOTAS, DescribeClientQuotasRequest.class, quotas::describe);
    handlers.addSteps(ApiKeys.ALTER_CLIENT_QUOTAS, AlterClientQuotasRequest.class, quotas::alter);
    handlers.add(
        ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
        DescribeUserScramCredentialsRequest.class,
        users::describe);
    handlers.addSteps(
        ApiKeys.ALTER_USER_SCRAM_CREDENTIALS, AlterUserScramCredentialsRequest.class, users::alter);
    handlers.restrict(ApiKeys.ALTER_USER_SCRAM_CREDENTIALS, Operation.ALTER);
    handlers.restrict(ApiKeys.DESCRIBE_CLIENT_QUOTAS, Operation.DESCRIBE_CONFIGS);
    handlers.restrict(ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS, Operation.DESCRIBE);
    handlers.restrict(ApiKeys.ALTER_PARTITION_REASSIGNMENTS, Operation.ALTER);
    handlers.restrict(ApiKeys.LIST_PARTITION_REASSIGNMENTS, Operation.DESCRIBE);
    handlers.restrict(ApiKeys.ELECT_LEADERS, Operation.ALTER);
    handlers.restrict(ApiKeys.DESCRIBE_LOG_DIRS, Operation.DESCRIBE);
  }

  static void addGroups(ApiHandlers handlers, int brokerId, BrokerApi broker) {
    var groups = new GroupAdminRequests(brokerId, broker);
    var descriptions = new DescribeGroupsRequests(broker);
    handlers.addSteps(ApiKeys.LIST_GROUPS, ListGroupsRequest.class, groups::list);
    handlers.addSteps(ApiKeys.DESCRIBE_GROUPS, DescribeGroupsRequest.class, descriptions::classic);
    handlers.addSteps(
        ApiKeys.CONSUMER_GROUP_DESCRIBE,
        ConsumerGroupDescribeRequest.class,
        descriptions::consumer);
    handlers.addSteps(ApiKeys.DELETE_GROUPS, DeleteGroupsRequest.class, groups::delete);
    handlers.addSteps(ApiKeys.OFFSET_DELETE, OffsetDeleteRequest.class, groups::deleteOffsets);
  }
}
