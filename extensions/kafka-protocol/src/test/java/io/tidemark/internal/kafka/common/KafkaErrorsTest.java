package io.tidemark.internal.kafka.common;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the translation of errors with what Kafka's brokers send and its clients handle. */
class KafkaErrorsTest {
  private static final List<ErrorCode> TEMPORARY =
      Stream.concat(
              Stream.of(ErrorCode.values()).filter(ErrorCode::isRetriable),
              Stream.of(
                  ErrorCode.RESTORING,
                  ErrorCode.OVERLOADED,
                  ErrorCode.DISK_FULL,
                  ErrorCode.KAFKA_STORAGE_ERROR))
          .toList();

  /**
   * The lists are the errors that the response handlers of the Java client 3.3.1 retry, in its
   * classes TransactionManager, AbstractCoordinator, ConsumerCoordinator and Fetcher.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          INIT_PRODUCER_ID      | 4  | NOT_COORDINATOR COORDINATOR_NOT_AVAILABLE COORDINATOR_LOAD_IN_PROGRESS CONCURRENT_TRANSACTIONS
          ADD_PARTITIONS_TO_TXN | 3  | NOT_COORDINATOR COORDINATOR_NOT_AVAILABLE COORDINATOR_LOAD_IN_PROGRESS CONCURRENT_TRANSACTIONS UNKNOWN_TOPIC_OR_PARTITION
          ADD_OFFSETS_TO_TXN    | 3  | NOT_COORDINATOR COORDINATOR_NOT_AVAILABLE COORDINATOR_LOAD_IN_PROGRESS CONCURRENT_TRANSACTIONS
          END_TXN               | 3  | NOT_COORDINATOR COORDINATOR_NOT_AVAILABLE COORDINATOR_LOAD_IN_PROGRESS CONCURRENT_TRANSACTIONS
          TXN_OFFSET_COMMIT     | 3  | NOT_COORDINATOR COORDINATOR_NOT_AVAILABLE COORDINATOR_LOAD_IN_PROGRESS REQUEST_TIMED_OUT UNKNOWN_TOPIC_OR_PARTITION
          JOIN_GROUP            | 9  | NOT_COORDINATOR COORDINATOR_NOT_AVAILABLE COORDINATOR_LOAD_IN_PROGRESS
          SYNC_GROUP            | 5  | NOT_COORDINATOR COORDINATOR_NOT_AVAILABLE REBALANCE_IN_PROGRESS
          HEARTBEAT             | 4  | NOT_COORDINATOR COORDINATOR_NOT_AVAILABLE NONE
          OFFSET_COMMIT         | 8  | NOT_COORDINATOR COORDINATOR_NOT_AVAILABLE COORDINATOR_LOAD_IN_PROGRESS REQUEST_TIMED_OUT UNKNOWN_TOPIC_OR_PARTITION
          OFFSET_FETCH          | 8  | NOT_COORDINATOR COORDINATOR_LOAD_IN_PROGRESS
          FETCH                 | 13 | NOT_LEADER_OR_FOLLOWER KAFKA_STORAGE_ERROR FENCED_LEADER_EPOCH UNKNOWN_LEADER_EPOCH OFFSET_NOT_AVAILABLE UNKNOWN_TOPIC_OR_PARTITION UNKNOWN_TOPIC_ID
          LIST_OFFSETS          | 7  | NOT_LEADER_OR_FOLLOWER KAFKA_STORAGE_ERROR FENCED_LEADER_EPOCH UNKNOWN_LEADER_EPOCH OFFSET_NOT_AVAILABLE UNKNOWN_TOPIC_OR_PARTITION LEADER_NOT_AVAILABLE
          """)
  void every_temporary_failure_becomes_an_error_that_the_java_client_3_3_1_retries(
      ApiKeys api, short highestVersion, String retried) {
    for (short version = api.oldestVersion(); version <= highestVersion; version++) {
      for (ErrorCode error : TEMPORARY) {
        assertThat(KafkaErrors.translate(error, api, version).name())
            .as("%s in version %s", error, version)
            .isIn((Object[]) retried.split(" "));
      }
    }
  }

  @Test
  void every_temporary_failure_is_retriable_by_kafkas_own_definition_in_every_version() {
    for (ApiKeys api : ApiKeys.values()) {
      if (api == ApiKeys.HEARTBEAT || api == ApiKeys.SYNC_GROUP) {
        continue;
      }
      for (short version : api.allVersions()) {
        assertThat(TEMPORARY)
            .as("%s %s", api, version)
            .allMatch(
                it ->
                    KafkaErrors.translate(it, api, version).exception()
                        instanceof RetriableException);
      }
    }
  }

  /**
   * Each row has the first version that knows an error, and what Kafka's broker sends before that
   * version, in its classes KafkaApis and ReplicaManager or by the definition of the request.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          PRODUCE               | KAFKA_STORAGE_ERROR          | 4  | NOT_LEADER_OR_FOLLOWER
          PRODUCE               | TRANSACTION_ABORTABLE        | 11 | INVALID_TXN_STATE
          PRODUCE               | CONCURRENT_TRANSACTIONS      | 12 | NOT_ENOUGH_REPLICAS
          PRODUCE               | UNKNOWN_TOPIC_ID             | 13 | UNKNOWN_TOPIC_OR_PARTITION
          FETCH                 | KAFKA_STORAGE_ERROR          | 6  | NOT_LEADER_OR_FOLLOWER
          FETCH                 | UNKNOWN_TOPIC_ID             | 13 | UNKNOWN_TOPIC_OR_PARTITION
          LIST_OFFSETS          | OFFSET_NOT_AVAILABLE         | 5  | LEADER_NOT_AVAILABLE
          INIT_PRODUCER_ID      | PRODUCER_FENCED              | 4  | INVALID_PRODUCER_EPOCH
          ADD_PARTITIONS_TO_TXN | PRODUCER_FENCED              | 2  | INVALID_PRODUCER_EPOCH
          ADD_OFFSETS_TO_TXN    | PRODUCER_FENCED              | 2  | INVALID_PRODUCER_EPOCH
          END_TXN               | PRODUCER_FENCED              | 2  | INVALID_PRODUCER_EPOCH
          END_TXN               | TRANSACTION_ABORTABLE        | 4  | INVALID_TXN_STATE
          TXN_OFFSET_COMMIT     | COORDINATOR_LOAD_IN_PROGRESS | 2  | COORDINATOR_NOT_AVAILABLE
          TXN_OFFSET_COMMIT     | TRANSACTION_ABORTABLE        | 4  | INVALID_TXN_STATE
          """)
  void an_error_is_replaced_in_the_versions_that_do_not_know_it(
      ApiKeys api, ErrorCode error, short firstVersion, Errors replacement) {
    for (short version : api.allVersions()) {
      assertThat(KafkaErrors.translate(error, api, version))
          .as("version %s", version)
          .isEqualTo(version < firstVersion ? replacement : Errors.valueOf(error.name()));
    }
  }

  @Test
  void a_permanent_failure_is_never_reported_as_a_success() {
    for (ErrorCode error : ErrorCode.values()) {
      if (error != ErrorCode.NONE
          && !(KafkaErrors.closestTo(error).exception() instanceof RetriableException)) {
        assertThat(ApiKeys.values())
            .as(error.name())
            .noneMatch(it -> KafkaErrors.translate(error, it, it.latestVersion()) == Errors.NONE);
      }
    }
  }
}
