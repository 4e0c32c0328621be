package io.tidemark.internal.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.testkit.TidemarkTestKit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.LoggerFactory;

/**
 * Requests that the Kafka port denies itself, without passing them to the broker. Each test has a
 * node of its own, because a node logs only one denial a minute.
 */
@Tag("long")
class DenialAuditTest {
  private final int port = FreePorts.find(1).get(0);
  private final Logger audit = (Logger) LoggerFactory.getLogger("io.tidemark.audit");
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();

  @RegisterExtension
  final TidemarkTestKit kit =
      TidemarkTestKit.singleNode()
          .withSettings(
              """
              tidemark.kafka.port = %s
              tidemark.security.authorization = on
              """
                  .formatted(port));

  @BeforeEach
  void listen() {
    lines.start();
    audit.addAppender(lines);
  }

  @AfterEach
  void stopListening() {
    audit.detachAppender(lines);
  }

  @Test
  void a_denied_deletion_of_a_user_is_audited() {
    var deletion = new UserScramCredentialDeletion("carol", ScramMechanism.SCRAM_SHA_256);

    assertAudited(
        "ALTER CLUSTER", admin -> admin.alterUserScramCredentials(List.of(deletion)).all());
  }

  @Test
  void a_denied_deletion_of_a_topic_is_audited() {
    assertAudited("DESCRIBE TOPIC", admin -> admin.deleteTopics(List.of("orders")).all());
  }

  @Test
  void a_denied_lookup_of_a_groups_coordinator_is_audited() {
    assertAudited("DESCRIBE GROUP", admin -> admin.deleteConsumerGroups(List.of("billing")).all());
  }

  @Test
  void a_denied_description_of_settings_is_audited() {
    var topic = new ConfigResource(ConfigResource.Type.TOPIC, "orders");

    assertAudited("DESCRIBE_CONFIGS TOPIC", admin -> admin.describeConfigs(List.of(topic)).all());
  }

  private void assertAudited(String permission, Function<Admin, Future<?>> request) {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + port))) {
      assertThatThrownBy(request.apply(admin)::get)
          .hasCauseInstanceOf(AuthorizationException.class);
    }
    assertThat(List.copyOf(lines.list).toString()).containsPattern(permission + ".*: denied");
  }
}
