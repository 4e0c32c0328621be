package io.tidemark.internal.metadata;

import static io.tidemark.common.Acl.Operation.ALL;
import static io.tidemark.common.Acl.Operation.CREATE;
import static io.tidemark.common.Acl.Operation.DESCRIBE;
import static io.tidemark.common.Acl.Operation.IDEMPOTENT_WRITE;
import static io.tidemark.common.Acl.Operation.READ;
import static io.tidemark.common.Acl.Operation.WRITE;
import static io.tidemark.common.Acl.Resource.CLUSTER;
import static io.tidemark.common.Acl.Resource.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.tidemark.common.Acl;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.config.AclChanges;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterAcls;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AclsImageTest {
  private static final String ALICE = "User:alice";
  private static final String HOST = "10.0.0.1";
  private static final Acl READS = Acl.allow(ALICE, READ, TOPIC, "orders");

  private final MetadataBatchBuilder changes = new MetadataBatchBuilder(MetadataImage.EMPTY);

  private ErrorCode create(Acl... acls) {
    return AclChanges.alter(new AlterAcls(List.of(acls), List.of()), changes).error();
  }

  private boolean may(RequiredPermission access) {
    return changes.image().acls().allows(ALICE, HOST, access);
  }

  @Test
  void a_rule_for_all_topics_does_not_allow_commands_to_locks_or_jobs() {
    AclsImage wildcard = AclsImage.NONE.plus(Acl.allow(ALICE, ALL, TOPIC, "*"));
    for (String topic : List.of(TopicName.LOCKS, TopicName.JOBS)) {
      RequiredPermission write = RequiredPermission.topic(Acl.Operation.WRITE, topic);
      assertFalse(wildcard.allows(ALICE, "10.0.0.1", write));
      assertTrue(
          wildcard.plus(Acl.allow(ALICE, ALL, TOPIC, topic)).allows(ALICE, "10.0.0.1", write));
    }
  }

  @Test
  void a_rule_allows_only_its_principal_host_operation_and_resource() {
    create(
        READS,
        Acl.allow("User:bob", ALL, TOPIC, "*"),
        Acl.allow(ALICE, ALL, TOPIC, "*").from("10.0.0.2"));

    assertTrue(may(RequiredPermission.topic(READ, "orders")));
    assertTrue(may(RequiredPermission.topic(DESCRIBE, "orders")));
    assertFalse(may(RequiredPermission.topic(WRITE, "orders")));
    assertFalse(may(RequiredPermission.topic(READ, "orders-2")));
    assertFalse(may(RequiredPermission.group(READ, "orders")));
    assertFalse(may(RequiredPermission.cluster(IDEMPOTENT_WRITE)));
  }

  @Test
  void a_deny_rule_overrides_allow_rules_but_does_not_deny_implied_operations() {
    create(
        Acl.allow("User:*", ALL, TOPIC, "*"),
        READS,
        Acl.deny(ALICE, READ, TOPIC, "ord").prefixed().from(HOST));

    assertFalse(may(RequiredPermission.topic(READ, "orders")));
    assertTrue(may(RequiredPermission.topic(DESCRIBE, "orders")));
    assertTrue(may(RequiredPermission.topic(READ, "or")));
  }

  @Test
  void topic_write_permission_implies_idempotent_write_and_cluster_create_implies_topic_create() {
    create(
        Acl.allow(ALICE, WRITE, TOPIC, "a").prefixed(),
        Acl.deny(ALICE, WRITE, TOPIC, "a"),
        Acl.allow(ALICE, CREATE, CLUSTER, Acl.CLUSTER));

    assertTrue(may(RequiredPermission.cluster(IDEMPOTENT_WRITE)));
    assertTrue(may(RequiredPermission.topic(CREATE, "any")));
  }

  @Test
  void rules_survive_a_snapshot_and_a_repeated_change_writes_nothing() {
    create(READS, READS);
    create(READS);
    assertEquals(
        changes.image(),
        MetadataSnapshotCodec.load(MetadataSnapshotCodec.encode(changes.image()), 1));

    AclChanges.alter(new AlterAcls(List.of(), List.of(READS, READS)), changes);

    assertEquals(2, changes.records().size());
    assertFalse(may(RequiredPermission.topic(READ, "orders")));
  }

  @Test
  void an_invalid_rule_rejects_its_whole_request() {
    for (Acl invalid :
        List.of(
            Acl.allow("alice", READ, TOPIC, "a"),
            Acl.allow(ALICE, READ, TOPIC, ""),
            Acl.allow(ALICE, READ, CLUSTER, "mine"),
            READS.from("localhost"))) {
      assertEquals(ErrorCode.INVALID_REQUEST, create(READS, invalid), invalid::toString);
    }
    assertTrue(changes.isEmpty());
  }

  @Test
  void the_number_of_rules_is_limited() {
    IntStream.range(0, AclChanges.MAX_ACLS)
        .forEach(i -> create(Acl.allow(ALICE, READ, TOPIC, "t" + i)));

    assertEquals(ErrorCode.INVALID_REQUEST, create(READS));
  }

  @Test
  void a_check_allocates_nothing_for_each_rule_that_it_reads() {
    AclsImage rules = AclsImage.NONE;
    for (int i = 0; i < AclChanges.MAX_ACLS; i++) {
      rules = rules.plus(Acl.allow(ALICE, READ, TOPIC, "t" + i).prefixed());
    }
    RequiredPermission read = RequiredPermission.topic(READ, "orders");
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    // The first check also builds the index.
    assertFalse(rules.allows(ALICE, HOST, read));

    long before = threads.getCurrentThreadAllocatedBytes();
    rules.allows(ALICE, HOST, read);
    long bytes = threads.getCurrentThreadAllocatedBytes() - before;

    assertTrue(bytes < AclChanges.MAX_ACLS, bytes + " bytes");
  }

  @Test
  void a_change_after_a_check_takes_effect_and_leaves_the_older_image_alone() {
    RequiredPermission read = RequiredPermission.topic(READ, "orders");
    AclsImage granted = AclsImage.NONE.plus(READS);
    assertTrue(granted.allows(ALICE, HOST, read));

    assertFalse(granted.minus(READS).allows(ALICE, HOST, read));
    assertFalse(granted.plus(Acl.deny(ALICE, READ, TOPIC, "*")).allows(ALICE, HOST, read));
    assertTrue(granted.allows(ALICE, HOST, read));
  }

  @Test
  void a_rule_denies_an_ipv6_address_however_it_is_written() {
    RequiredPermission read = RequiredPermission.topic(READ, "orders");
    for (String address : List.of("fd00::a", "[FD00::A]", "fd00:0:0:0:0:0:0:a")) {
      AclsImage rules =
          AclsImage.NONE.plus(READS).plus(Acl.deny(ALICE, READ, TOPIC, "orders").from(address));

      assertFalse(rules.allows(ALICE, "fd00:0:0:0:0:0:0:a", read));
      assertTrue(rules.allows(ALICE, "fd00:0:0:0:0:0:0:b", read));
    }
  }
}
