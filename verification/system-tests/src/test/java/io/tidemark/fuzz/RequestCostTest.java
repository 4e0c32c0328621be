package io.tidemark.fuzz;

import static io.tidemark.fuzz.Mutation.KNOWN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.client.TidemarkAdmin;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.Acl;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.Acl.Resource;
import io.tidemark.common.Compression;
import io.tidemark.fuzz.Mutation.Kind;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.security.RequestStatistics;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.jvm.Seeds;
import io.tidemark.management.TidemarkManagement;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A fuzzer that knows the structure of each request of each port. It fails when a request costs the
 * node more memory or processor time than {@link Probe} allows for its size.
 */
@Tag("long")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RequestCostTest {
  private static final long SEED = Seeds.fromProperty("tidemark.fuzz.seed");

  /** Of the combinations of request, list and mutation, for each port and kind of user. */
  private static final int CASES = Integer.getInteger("tidemark.fuzz.cases", 25);

  /** Selects cases by a regular expression for the names that a failure shows. */
  private static final String ONLY = System.getProperty("tidemark.fuzz.only", ".*");

  private static final int ENTRIES = Integer.getInteger("tidemark.fuzz.entries", 20_000);
  private static final int PARTITIONS = 100;
  private static final String USER = "User:ANONYMOUS";
  private static final List<Integer> PORTS = FreePorts.find(3);
  private static final ByteBuffer PLAIN = CompressedBatches.of(Compression.NONE, 1, 1, 0);

  /** All that a tenant may have. It lacks only the rights to change the cluster and its topics. */
  private static final List<Acl> RIGHTS =
      List.of(
          Acl.allow(USER, Operation.READ, Resource.TOPIC, "*"),
          Acl.allow(USER, Operation.WRITE, Resource.TOPIC, "*"),
          Acl.allow(USER, Operation.CREATE, Resource.TOPIC, KNOWN),
          Acl.allow(USER, Operation.ALTER, Resource.TOPIC, KNOWN),
          Acl.allow(USER, Operation.ALTER_CONFIGS, Resource.TOPIC, KNOWN),
          Acl.allow(USER, Operation.ALL, Resource.GROUP, "*"),
          Acl.allow(USER, Operation.ALL, Resource.TRANSACTIONAL_ID, "*"),
          Acl.allow(USER, Operation.DESCRIBE, Resource.CLUSTER, Acl.CLUSTER));

  @RegisterExtension
  static final TidemarkTestKit KIT =
      TidemarkTestKit.singleNode()
          .withSettings(
              """
              tidemark { kafka.port = %s, ports.client = %s, security.authorization = on }
              akka.management.http { hostname = "127.0.0.1", port = %s }
              """
                  .formatted(PORTS.toArray()));

  private final Random random = new Random(SEED);
  private final Probe kafka = new Probe(PORTS.get(0), new byte[0], this::forwarded);
  private final Probe clients = new Probe(PORTS.get(1), ClientPortRequests.greeting(), () -> 0);
  private final Probe http = new Probe(PORTS.get(2), new byte[0], () -> 0);
  private final List<Runnable> cases = new ArrayList<>();
  private boolean isAuthorized;

  @BeforeAll
  static void fill() {
    System.out.println("-Dtidemark.fuzz.seed=" + SEED);
    TidemarkManagement.start(KIT.node(1)).toCompletableFuture().join();
    KIT.createTopic(KNOWN, PARTITIONS);
  }

  private static UUID idOf(String topic) {
    return Node.of(KIT.node(1)).broker().image().topicsByName().get(topic).id();
  }

  private long forwarded() {
    return isAuthorized
        ? Node.of(KIT.node(1)).requestStatistics().stream()
            .mapToLong(RequestStatistics::responseCount)
            .sum()
        : 0;
  }

  private void prepare(boolean hasRights) {
    isAuthorized = hasRights;
    TidemarkAdmin admin = Tidemark.get(KIT.node(1)).client().admin();
    (hasRights ? admin.acls().create(RIGHTS) : admin.acls().delete(RIGHTS))
        .toCompletableFuture()
        .join();
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> Node.of(KIT.node(1)).broker().image().acls().all().isEmpty() != hasRights);
    Map<TopicPartition, Long> offsets = new HashMap<>();
    IntStream.range(0, PARTITIONS).forEach(it -> offsets.put(new TopicPartition(KNOWN, it), 0L));
    // It fails while an earlier request is a member of the group. The offsets are there then.
    admin.setGroupOffsets(KNOWN, offsets).toCompletableFuture().exceptionally(e -> null).join();
  }

  private Mutation mutation(String list, Kind kind, int entries) {
    return new Mutation(random, idOf(KNOWN), list, kind, entries);
  }

  /** Adds the plain request, and each mutation of each of its lists. */
  private void mutate(Probe probe, String name, int entries, Function<Mutation, byte[]> request) {
    Mutation plain = mutation("", Kind.DISTINCT, 1);
    byte[] bytes = request.apply(plain);
    probe.send(name, bytes, 1);
    for (String list : plain.lists()) {
      for (Kind kind : Kind.values()) {
        String variant = name + " " + list + " " + kind;
        if (!variant.matches(ONLY)) {
          continue;
        }
        cases.add(
            () -> {
              byte[] mutated = build(request, mutation(list, kind, entries));
              probe.send(variant, mutated.length > 0 ? mutated : bytes, entries);
            });
      }
    }
  }

  /** Empty when a constructor rejects the values. The node's decoder calls the same one. */
  private static byte[] build(Function<Mutation, byte[]> request, Mutation mutation) {
    try {
      return request.apply(mutation);
    } catch (IllegalArgumentException rejected) {
      return new byte[0];
    }
  }

  private void runCases(Probe probe) {
    Collections.shuffle(cases, random);
    cases.stream().limit(CASES).forEach(Runnable::run);
    probe.assertAllWithinBudget();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fuzzed_requests_to_the_kafka_port_stay_within_the_cpu_and_memory_budget(boolean hasRights)
      throws IOException {
    prepare(hasRights);
    for (var offered : offeredApis().data().apiKeys()) {
      ApiKeys api = ApiKeys.forId(offered.apiKey());
      int version =
          random.nextBoolean()
              ? offered.maxVersion()
              : random.nextInt(api.oldestVersion(), offered.maxVersion() + 1);
      mutate(
          kafka,
          api + " v" + version,
          ENTRIES,
          values -> new KafkaRequests(values, PLAIN).frame(api, version));
    }
    runCases(kafka);
  }

  private ApiVersionsResponse offeredApis() throws IOException {
    try (Socket socket = new Socket("127.0.0.1", PORTS.get(0))) {
      var request = new KafkaRequests(mutation("", Kind.DISTINCT, 1), PLAIN);
      socket.getOutputStream().write(request.frame(ApiKeys.API_VERSIONS, 0));
      DataInputStream in = new DataInputStream(socket.getInputStream());
      ByteBuffer responseBytes = ByteBuffer.wrap(in.readNBytes(in.readInt())).position(4);
      return ApiVersionsResponse.parse(new ByteBufferAccessor(responseBytes), (short) 0);
    }
  }

  /** Runs last, so that loading classes does not count as allocation on the replication thread. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Order(Order.DEFAULT + 1)
  void fuzzed_requests_to_the_client_port_stay_within_the_cpu_and_memory_budget(boolean hasRights) {
    prepare(hasRights);
    long before = Cost.of("tidemark-data").bytes();
    mutateAll(BrokerMessage.AskController.class, ControllerRequest.class);
    mutateAll(BrokerMessage.AskGroup.class, GroupRequest.class);
    mutateAll(CoordinatorRequest.class, TransactionRequest.class);
    List<Class<?>> others = new ArrayList<>(ClientPortRequests.leavesOf(ReplicaRequest.class));
    others.add(BrokerMessage.DescribeTopic.class);
    others.add(BrokerMessage.ListTopics.class);
    others.add(BrokerMessage.DescribeReplica.class);
    others.forEach(it -> mutateAll(it, it));
    hostileCbor().forEach((name, bytes) -> clients.send(name, bytes, ENTRIES));
    runCases(clients);
    long onReplicationThread = Cost.of("tidemark-data").bytes() - before;
    assertThat(onReplicationThread)
        .as(onReplicationThread + " bytes on tidemark-data")
        .isLessThan(1 << 20);
  }

  private void mutateAll(Class<?> message, Class<?> request) {
    for (Class<?> leaf : ClientPortRequests.leavesOf(request)) {
      // The smaller requests stay within the limits of the controller and of groups.
      for (int entries : List.of(ENTRIES / 4, ENTRIES * 3 / 2)) {
        mutate(
            clients,
            leaf.getSimpleName(),
            entries,
            values -> new ClientPortRequests(values, leaf, PLAIN).frame(message));
      }
    }
  }

  /** What no encoder of ours writes. Each is the request of a message to the controller. */
  private static Map<String, byte[]> hostileCbor() {
    String request = "bf" + cbor("request");
    String settings = cbor("@type") + cbor("alter-topic-configs") + cbor("topic") + cbor(KNOWN);
    String longText = "797530" + "78".repeat(30_000);
    return Map.of(
            "nested lists",
            request + "bf" + cbor("x") + "81".repeat(ENTRIES * 10),
            "colliding fields",
            request + "bf" + repeat(ENTRIES, it -> cbor(Mutation.colliding(it)) + "00"),
            "a declared length",
            request + "bf" + cbor("x") + "5a7ffffff0",
            "a huge number as text",
            request + "bf" + cbor("@type") + "c25a00080000" + "7f".repeat(1 << 19),
            "references to a long text",
            "d90100bf%s%s%sbf%s%sa0%s9f%sffffff"
                .formatted(
                    cbor("x"),
                    longText,
                    cbor("request"),
                    settings,
                    cbor("set"),
                    cbor("reset"),
                    "d81900".repeat(ENTRIES)))
        .entrySet()
        .stream()
        .collect(
            Collectors.toMap(
                Map.Entry::getKey,
                it ->
                    ClientPortRequests.call(
                        19, ByteBuffer.wrap(HexFormat.of().parseHex(it.getValue())))));
  }

  private static String cbor(String text) {
    return "78%02x".formatted(text.length()) + HexFormat.of().formatHex(text.getBytes(UTF_8));
  }

  private static String repeat(int times, IntFunction<String> part) {
    return IntStream.range(0, times).mapToObj(part).collect(Collectors.joining());
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void producing_and_browsing_malicious_compressed_batches_stays_within_the_cpu_and_memory_budget(
      Compression codec) throws IOException {
    prepare(true);
    String topic = codec.name();
    KIT.createTopic(topic, PARTITIONS);
    for (var each : CompressedBatches.all(codec).entrySet()) {
      String name = codec + ", " + each.getKey();
      ByteBuffer batch = each.getValue();
      Function<Integer, Mutation> values =
          it -> new Mutation(random, idOf(topic), "/topic_data/partition_data", Kind.DISTINCT, it);
      var own = new ClientPortRequests(values.apply(1), ProduceRequest.class, batch);
      byte[] frame = own.frame(ProduceRequest.class);
      clients.send(name, frame, frame.length / 64);
      int partitions = Math.max(1, Math.min(PARTITIONS, 50_000 / batch.remaining()));
      frame = new KafkaRequests(values.apply(partitions), batch).frame(ApiKeys.PRODUCE, 13);
      kafka.send(name, frame, frame.length / 64);
    }
    // The search by time finds the first record of the log, and the last ones are shown without it.
    for (String query : List.of("&time=1970-01-01T00:00:00Z", "")) {
      http.send(codec + query, get("records?partition=0&topic=" + topic + query, ""), 1);
    }
    List.of(clients, kafka, http).forEach(Probe::assertAllWithinBudget);
  }

  /** Runs first, because the topics and groups that other tests leave make each page cost more. */
  @Test
  @Order(1)
  void malicious_http_requests_to_the_dashboard_stay_within_the_cpu_and_memory_budget() {
    prepare(true);
    List<String> queries =
        List.of(
            "topic=known&partition=0&id=known",
            "filter=" + "a".repeat(1_900),
            "topic=a&".repeat(230),
            repeat(55, it -> Mutation.colliding(it) + "&"),
            repeat(400, it -> Mutation.colliding(it) + "&"));
    List<String> headers =
        List.of(
            repeat(60, it -> Mutation.colliding(it) + ": a\r\n"),
            "Accept: " + repeat(800, it -> "a/" + it + ",") + "*/*\r\n",
            "Accept: a/b" + repeat(220, it -> ";" + Mutation.colliding(it) + "=1") + "\r\n",
            "Cookie: " + "a=b; ".repeat(1_500) + "\r\n",
            "User-Agent: a " + "(".repeat(8_000) + "\r\n",
            "Authorization: Basic " + "QUFB".repeat(2_000) + "\r\n",
            "Content-Encoding: gzip\r\nContent-Length: 8000000\r\n");
    for (String path : "status topics partitions groups group records log-levels".split(" ")) {
      for (String query : queries) {
        http.send("%s?%.20s".formatted(path, query), get(path + "?" + query, ""), 1_000);
      }
      for (String header : headers) {
        http.send("%s %.20s".formatted(path, header), get(path, header), 1_000);
      }
    }
    http.assertAllWithinBudget();
  }

  private static byte[] get(String path, String headers) {
    return "GET /tidemark/api/%s HTTP/1.1\r\nHost: 127.0.0.1\r\n%s\r\n"
        .formatted(path, headers)
        .getBytes(UTF_8);
  }
}
