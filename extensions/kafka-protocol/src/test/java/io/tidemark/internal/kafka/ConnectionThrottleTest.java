package io.tidemark.internal.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.security.ClientQuotas;
import io.tidemark.internal.security.PrincipalQuota;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.HeartbeatResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;
import org.junit.jupiter.api.Test;

/**
 * Two connections of a user who may write 1,000 bytes, read 2,000 and send 10 requests a second.
 */
class ConnectionThrottleTest {
  private final PrincipalQuota quota =
      new ClientQuotas(
              ConfigFactory.parseString(
                      "tidemark.security.quotas { bytes-in = 1000, bytes-out = 2000, requests = 10 }")
                  .withFallback(ConfigFactory.defaultReference()))
          .quotaOf("User:alice");
  private final long now = System.nanoTime();
  private final ConnectionThrottle throttle = new ConnectionThrottle(quota);
  private final ConnectionThrottle other = new ConnectionThrottle(quota);

  private int throttleTimeOf(AbstractResponse response) {
    throttle.handleResponse(response, now);
    return response.throttleTimeMs();
  }

  private static FetchResponse fetched(int bytes) {
    var partition =
        new FetchResponseData.PartitionData()
            .setRecords(MemoryRecords.readableRecords(ByteBuffer.allocate(bytes)));
    var topic = new FetchResponseData.FetchableTopicResponse().setPartitions(List.of(partition));
    return FetchResponse.of(new FetchResponseData().setResponses(List.of(topic)));
  }

  @Test
  void a_fetch_is_capped_at_one_second_of_the_read_quota() {
    var fetch = new FetchRequest(new FetchRequestData().setMaxBytes(50 << 20), (short) 12);

    throttle.handleRequest(fetch, 50, now);

    assertThat(fetch.maxBytes()).isEqualTo(2_000);
  }

  @Test
  void a_large_fetch_reports_its_throttle_time_and_delays_only_fetches() {
    assertThat(throttleTimeOf(fetched(8_000))).isEqualTo(3_000);

    for (ConnectionThrottle connection : List.of(throttle, other)) {
      assertThat(connection.startDelayNanos(ApiKeys.FETCH, now))
          .isEqualTo(TimeUnit.SECONDS.toNanos(3));
      assertThat(connection.startDelayNanos(ApiKeys.PRODUCE, now)).isZero();
      assertThat(connection.startDelayNanos(ApiKeys.OFFSET_COMMIT, now)).isZero();
      assertThat(connection.readDelayNanos(now)).isZero();
    }
    assertThat(throttleTimeOf(new HeartbeatResponse(new HeartbeatResponseData()))).isZero();
  }

  @Test
  void a_large_write_reports_its_throttle_time_and_pauses_only_its_own_connection() {
    throttle.handleRequest(new ProduceRequest(new ProduceRequestData(), (short) 9), 5_000, now);

    assertThat(throttleTimeOf(new ProduceResponse(new ProduceResponseData()))).isEqualTo(4_000);
    assertThat(throttle.readDelayNanos(now)).isEqualTo(TimeUnit.SECONDS.toNanos(4));
    assertThat(other.readDelayNanos(now)).isZero();
    assertThat(other.startDelayNanos(ApiKeys.FETCH, now)).isZero();
    assertThat(other.startDelayNanos(ApiKeys.PRODUCE, now)).isEqualTo(TimeUnit.SECONDS.toNanos(4));
  }

  @Test
  void the_request_rate_is_reported_and_pauses_every_connection() {
    var heartbeat = new HeartbeatRequest.Builder(new HeartbeatRequestData()).build();
    for (int i = 0; i < 30; i++) {
      throttle.handleRequest(heartbeat, 50, now);
    }

    assertThat(throttleTimeOf(new HeartbeatResponse(new HeartbeatResponseData()))).isEqualTo(2_000);
    assertThat(other.readDelayNanos(now)).isEqualTo(TimeUnit.SECONDS.toNanos(2));
  }
}
