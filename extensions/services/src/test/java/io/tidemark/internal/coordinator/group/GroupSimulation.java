package io.tidemark.internal.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.Coordinator;
import io.tidemark.internal.coordinator.Coordinator.StoredRecord;
import io.tidemark.internal.coordinator.CoordinatorEffect;
import io.tidemark.internal.coordinator.CoordinatorSettings;
import io.tidemark.internal.coordinator.TopicIdAndPartitionCount;
import io.tidemark.internal.coordinator.group.record.GroupLog;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupResponse;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A group in virtual time: members, a coordinator that moves between brokers, a log that loses what
 * was not committed, unclean elections of the partitions that it reads, a backlog of other groups'
 * commits, and a network that drops, doubles, delays and reorders. The seed decides everything.
 */
public final class GroupSimulation {
  public static final long MS = 1_000_000;
  static final String GROUP = "billing";
  static final String TOPIC = "orders";
  static final UUID TOPIC_ID = new UUID(7, 7);
  private static final int SESSION_MS = 3_000;
  static final int RETENTION_MS = 2_000;
  static final int BROKERS = 3;
  static final PartitionId LOG = new PartitionId(new UUID(9, 9), 0);
  private static final int STEPS = 2_000;

  private record Event(long at, long order, Runnable action) implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      return at != other.at ? Long.compare(at, other.at) : Long.compare(order, other.order);
    }
  }

  /** A coordinator and the log's leader below it, as its broker believes. */
  public final class Leader {
    public final int broker;
    public final Coordinator<GroupRequest, GroupResponse, GroupRecord> core;
    private final Map<Long, ResponseHandler> pendingRequests = new HashMap<>();
    private final Set<GroupRequest> accepted = new HashSet<>();
    private long nextToken;
    boolean gone;

    Leader(int broker, int epoch) {
      this.broker = broker;
      this.core =
          GroupCoordinator.create(
              LOG,
              epoch,
              new GroupSettings(
                  /* maxGroups= */ 60,
                  /* maxMembers= */ 50,
                  /* maxMemberBytes= */ 1 << 16,
                  new CoordinatorSettings(
                      /* maxPendingReplies= */ 100,
                      /* appendBytes= */ 1 << 10,
                      /* rewriteBytes= */ 6_000,
                      /* retryBackoffMs= */ 100),
                  retentionMs));
      core.handleTopicsChanged(topics());
      execute(core.start());
      tick();
    }

    private void tick() {
      after(
          50 * MS,
          () -> {
            if (!gone) {
              execute(core.handleTimePassed(now, now / MS));
              tick();
            }
          });
    }

    void topicsChanged() {
      execute(core.handleTopicsChanged(topics()));
    }

    void handleRequest(GroupRequest request, ResponseHandler respond) {
      long token = nextToken++;
      pendingRequests.put(token, respond);
      execute(core.on(token, request, now));
    }

    public void stop() {
      if (!gone) {
        execute(core.stop());
        gone = true;
      }
    }

    private void execute(List<CoordinatorEffect<GroupResponse, GroupRecord>> effects) {
      for (CoordinatorEffect<GroupResponse, GroupRecord> effect : effects) {
        if (effect instanceof CoordinatorEffect.Append<GroupResponse, GroupRecord> append) {
          log.append(this, append.records());
        } else if (effect instanceof CoordinatorEffect.Read<GroupResponse, GroupRecord> read) {
          after(random.nextInt(30) * MS, () -> read(read.offset()));
        } else if (effect instanceof CoordinatorEffect.Reply<GroupResponse, GroupRecord> reply) {
          pendingRequests.remove(reply.token()).accept(reply.response());
        } else if (effect
            instanceof CoordinatorEffect.SendRequest<GroupResponse, GroupRecord> outgoing) {
          Response response = transactionCoordinator.apply(outgoing.request());
          after(
              delay(),
              () ->
                  execute(gone ? List.of() : core.handleResponse(outgoing.requestId(), response)));
        } else if (effect
            instanceof CoordinatorEffect.DeleteBefore<GroupResponse, GroupRecord> delete) {
          log.deleteBefore(delete.offset());
          count("log-start-advanced");
        }
      }
    }

    private void read(long offset) {
      if (gone) {
        return;
      }
      List<StoredRecord<GroupRecord>> records = log.read(offset, 1 + random.nextInt(20));
      long next = records.isEmpty() ? offset : records.get(records.size() - 1).offset() + 1;
      count("loaded");
      execute(core.replay(records, next, now));
      if (core.epoch() == epoch) {
        oracle.checkLoadedOffsets(this);
      }
    }

    public void appended(long baseOffset) {
      if (!gone) {
        execute(core.handleAppendCommitted(baseOffset));
      }
    }

    public void handleRejectedAppend() {
      core.handleAppendRejected(now);
    }
  }

  interface ResponseHandler {
    void accept(GroupResponse response);
  }

  public final SplittableRandom random;
  final GroupOracle oracle = new GroupOracle(this);
  final GroupLog log = new GroupLog(this);
  final SimulatedTopic topic = new SimulatedTopic();
  final Map<String, Long> coverage;
  final Map<String, SimulatedMember> members = new TreeMap<>();
  private final PriorityQueue<Event> events = new PriorityQueue<>();
  private final Map<Integer, Leader> coordinators = new HashMap<>();
  private long order;
  public long now;
  int partitions;
  public int leader = 1;
  public int epoch;
  double dropProbability;
  double duplicateProbability;
  double delayProbability;
  private int nextMember = 1;
  private final GroupBacklog backlog;
  private boolean healed;

  // A simulation of Kafka's members replaces these.
  long retentionMs = RETENTION_MS;
  public Consumer<GroupRecord> committed = oracle::committed;
  Function<Request<?>, Response> transactionCoordinator;

  /** Runs a group of native members, and then one with Kafka's members. */
  public static void run(long seed, Map<String, Long> coverage) {
    new GroupSimulation(seed, coverage).run();
    new KafkaGroupSimulation(seed, coverage).run();
  }

  GroupSimulation(long seed, Map<String, Long> coverage) {
    this.random = new SplittableRandom(seed);
    this.coverage = coverage;
    this.partitions = 1 + random.nextInt(5);
    this.dropProbability = random.nextInt(3) * 0.05;
    this.duplicateProbability = random.nextInt(3) * 0.1;
    this.delayProbability = random.nextInt(3) * 0.05;
    this.backlog = new GroupBacklog(this, random.nextBoolean() ? 0 : 1 + random.nextInt(30));
  }

  public void count(String name) {
    coverage.merge(name, 1L, Long::sum);
  }

  public static void check(boolean holds, String what, Object... arguments) {
    if (!holds) {
      throw new AssertionError(what.formatted(arguments));
    }
  }

  public void after(long delay, Runnable action) {
    events.add(new Event(now + delay, order++, action));
  }

  Map<String, TopicIdAndPartitionCount> topics() {
    return Map.of(TOPIC, new TopicIdAndPartitionCount(TOPIC_ID, partitions));
  }

  /** In order mostly, as a connection does. */
  void send(Runnable delivery) {
    if (random.nextDouble() < dropProbability) {
      count("message-dropped");
      return;
    }
    transmit(delivery);
    if (random.nextDouble() < duplicateProbability) {
      count("message-doubled");
      transmit(delivery);
    }
  }

  private void transmit(Runnable delivery) {
    after(delay(), delivery);
  }

  /** How long a message takes. */
  long delay() {
    long delay = MS + random.nextInt(20) * MS;
    if (random.nextDouble() < delayProbability) {
      count("message-late");
      delay += random.nextInt(random.nextBoolean() ? 400 : 5_000) * MS;
    }
    return delay;
  }

  private void run() {
    failOver(1);
    addMember();
    addMember();
    scheduleNextFault();
    backlog.start();
    for (int i = 0; i < STEPS; i++) {
      step();
    }
    heal();
    long end = now + 60_000 * MS;
    while (!oracle.isAtRest()) {
      check(now < end, "not at rest after healing: %s", oracle.missing());
      step();
    }
  }

  void step() {
    Event event = events.poll();
    now = event.at();
    event.action().run();
  }

  /** One piece of trouble after the other. */
  private void scheduleNextFault() {
    after(
        (50 + random.nextInt(800)) * MS,
        () -> {
          if (!healed) {
            injectFault();
            scheduleNextFault();
          }
        });
  }

  private void injectFault() {
    List<SimulatedMember> alive = members.values().stream().filter(it -> !it.isGone()).toList();
    SimulatedMember one = alive.isEmpty() ? null : alive.get(random.nextInt(alive.size()));
    switch (random.nextInt(11)) {
      case 0, 1 -> failOver(1 + random.nextInt(BROKERS));
      case 2, 3, 4 -> {
        if (alive.size() < 4) {
          addMember();
        }
      }
      case 5 -> {
        if (one != null) {
          count("member-crashed");
          one.crash();
        }
      }
      case 6 -> {
        if (one != null) {
          count("member-paused");
          one.pausedUntil = now + random.nextInt(2 * SESSION_MS) * MS;
        }
      }
      case 7 -> {
        if (one != null) {
          count("member-left");
          one.leave();
        }
      }
      case 8 -> addPartition();
      case 9 -> {
        count("unclean-election");
        topic.electUncleanly(
            new PartitionId(TOPIC_ID, random.nextInt(partitions)),
            random.nextInt(SimulatedTopic.END));
      }
      default -> log.rejectsUntilNanos = now + random.nextInt(1_500) * MS;
    }
  }

  void addPartition() {
    if (partitions < 8) {
      count("partition-added");
      partitions++;
      coordinators.values().forEach(Leader::topicsChanged);
    }
  }

  /** The coordinator of the newest epoch; null before it has started. */
  Leader current() {
    Leader found = coordinators.get(leader);
    return found != null && found.core.epoch() == epoch ? found : null;
  }

  private void addMember() {
    String id = "m" + nextMember++;
    members.put(id, new SimulatedMember(this, id, SESSION_MS));
  }

  /** The old leader does not learn of it at once, if it lives. */
  void failOver(int broker) {
    count("fail-over");
    Leader old = coordinators.get(leader);
    leader = broker;
    epoch++;
    log.failOver();
    int newEpoch = epoch;
    if (old != null && random.nextBoolean()) {
      old.gone = true;
    } else if (old != null) {
      after(random.nextInt(3_000) * MS, old::stop);
    }
    after(
        random.nextInt(200) * MS,
        () -> {
          if (newEpoch == epoch) {
            start(broker);
          }
        });
  }

  private void start(int broker) {
    Leader before = coordinators.get(broker);
    if (before != null) {
      before.stop();
    }
    coordinators.put(broker, new Leader(broker, epoch));
  }

  /** It is not known what became of its append; the same broker may go on in the same epoch. */
  public void handleUnknownAppendOutcome(Leader coordinator) {
    coordinator.stop();
    if (coordinators.get(coordinator.broker) == coordinator && leader == coordinator.broker) {
      count("coordinator-restarted");
      start(coordinator.broker);
    }
  }

  /** To whatever runs on the broker. */
  void sendRequest(int broker, GroupRequest request, ResponseHandler respond) {
    send(
        () -> {
          Leader coordinator = coordinators.get(broker);
          if (coordinator == null || coordinator.gone) {
            return;
          }
          GroupOracle.Delivery delivery = oracle.delivered();
          coordinator.handleRequest(
              request,
              response -> {
                count(request.getClass().getSimpleName() + "-" + response.error());
                // A repetition of a commit that this coordinator has accepted commits nothing.
                boolean isRepeated =
                    request instanceof CommitOffsets
                        && response.error() == ErrorCode.NONE
                        && !coordinator.accepted.add(request);
                if (!isRepeated) {
                  oracle.checkResponse(delivery, request, response);
                }
                send(() -> respond.accept(response));
              });
        });
  }

  boolean isHealed() {
    return healed;
  }

  private void heal() {
    healed = true;
    dropProbability = 0;
    duplicateProbability = 0;
    delayProbability = 0;
    log.rejectsUntilNanos = 0;
    members.values().forEach(member -> member.pausedUntil = 0);
    addMember();
    failOver(leader);
  }
}
