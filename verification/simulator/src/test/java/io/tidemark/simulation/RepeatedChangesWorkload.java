package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.COMPLETED_CHANGE_NEVER_REPEATS;

import io.tidemark.common.Acl;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.controller.ChangeCall;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.Change;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Simulates an operator who keeps making changes and undoing them, one call after another. Each
 * call is repeated through other brokers while it has no response. Nodes are cut off while they
 * hold a copy, and old copies arrive again, as from a connection to a paused node.
 *
 * <p>It checks that the committed metadata only ever shows the result of the last completed call,
 * or of the open one.
 */
public final class RepeatedChangesWorkload implements Workload {
  public static final List<String> COVERAGE =
      List.of("change-completed", "change-repeated-late", "ticket-expired");

  private static final String TOPIC = "administered";
  private static final long RETRY_NANOS = 100 * MS;
  private static final Acl ACL =
      Acl.allow("User:guest", Acl.Operation.READ, Acl.Resource.TOPIC, TOPIC);

  /**
   * The part of the metadata that the operator changes.
   *
   * @param topicId null while the topic does not exist
   * @param retention the topic's own {@code retention-time}, or null if it has none
   */
  private record State(UUID topicId, String retention, boolean hasAcl, boolean areMovesPaused) {
    static State of(MetadataImage image) {
      TopicImage topic = image.topicsByName().get(TOPIC);
      return new State(
          topic == null ? null : topic.id(),
          topic == null ? null : topic.configs().get(TopicConfig.RETENTION_TIME),
          image.acls().all().contains(ACL),
          image.settings().areMovesPaused());
    }

    State withTopic(UUID id, String newRetention) {
      return new State(id, newRetention, hasAcl, areMovesPaused);
    }
  }

  private final Simulation sim;
  private final List<ControllerRequest> sentChanges = new ArrayList<>();
  private SeededRandom random;
  private State completed = State.of(MetadataImage.EMPTY);

  /** The state after the open call. */
  private State intended = completed;

  /** The open call, or null between two calls. */
  private ChangeCall call;

  RepeatedChangesWorkload(Simulation sim) {
    this.sim = sim;
  }

  @Override
  public void start(SeededRandom seeded) {
    random = seeded;
    beginCall();
    retryPeriodically();
  }

  private void beginCall() {
    if (sim.faults.isHealed() && !completed.areMovesPaused()) {
      return;
    }
    if (!sim.faults.isHealed() && random.happens(0.15)) {
      sim.network.isolate(random.oneOf(sim.nodes()).id, 300 * MS + random.below(700 * MS));
    }
    call = new ChangeCall(random.uuid(), drawChange());
    send();
  }

  /** Chooses the next change, and sets the state that it intends. */
  private Change drawChange() {
    UUID topicId = completed.topicId();
    int kind = sim.faults.isHealed() ? 0 : random.below(5);
    if (kind == 0) {
      boolean pauses = !completed.areMovesPaused();
      intended = new State(topicId, completed.retention(), completed.hasAcl(), pauses);
      return ControllerRequest.AlterSettings.pauseMoves(pauses);
    }
    if (kind == 1) {
      boolean creates = !completed.hasAcl();
      intended = new State(topicId, completed.retention(), creates, completed.areMovesPaused());
      List<Acl> acls = List.of(ACL);
      return new ControllerRequest.AlterAcls(
          creates ? acls : List.of(), creates ? List.of() : acls);
    }
    if (kind == 2) {
      // Without the topic, this is rejected, and must not reach a later topic of the same name.
      String retention = (1 + random.below(1_000)) + " d";
      intended = topicId == null ? completed : completed.withTopic(topicId, retention);
      return new ControllerRequest.AlterTopicConfigs(
          TOPIC,
          Map.of(TopicConfig.RETENTION_TIME, retention),
          List.of(),
          /* validateOnly= */ false);
    }
    if (kind == 3 && topicId != null) {
      intended = completed.withTopic(null, null);
      return new ControllerRequest.DeleteTopic(TOPIC, topicId);
    }
    UUID newId = random.uuid();
    intended = topicId == null ? completed.withTopic(newId, null) : completed;
    return new ControllerRequest.CreateTopic(
            newId, TOPIC, /* partitions= */ 1, /* replicationFactor= */ 1, Map.of())
        .orCompare();
  }

  private void retryPeriodically() {
    sim.clients.after(
        RETRY_NANOS,
        "the operator retries",
        () -> {
          if (call != null) {
            send();
          }
          if (!sim.faults.isHealed() && !sentChanges.isEmpty() && random.happens(0.3)) {
            sim.coverage.count("change-repeated-late");
            sim.clients.sendToController(random.oneOf(sentChanges), response -> {});
          }
          retryPeriodically();
        });
  }

  private void send() {
    ChangeCall sender = call;
    ControllerRequest sent = sender.request();
    if (sent.content() instanceof Change) {
      sentChanges.add(sent);
    }
    sim.clients.sendToController(
        sent,
        response -> {
          if (call == sender && sender.request() == sent) {
            handleResponse(sent, response);
          }
        });
  }

  private void handleResponse(ControllerRequest sent, ControllerResponse response) {
    if (response instanceof ControllerResponse.TicketExpired) {
      sim.coverage.count("ticket-expired");
    }
    if (!call.handleResponse(sent, response)) {
      send();
    } else if (!response.invitesRetry()) {
      sim.coverage.count("change-completed");
      completed = response.error() == ErrorCode.NONE ? intended : completed;
      intended = completed;
      call = null;
      sim.clients.after(random.below(30 * MS), "the next change", this::beginCall);
    }
  }

  @Override
  public void checkStep() {
    State committed = State.of(sim.invariants.image());
    if (!committed.equals(completed) && !committed.equals(intended)) {
      throw new InvariantViolation(
          COMPLETED_CHANGE_NEVER_REPEATS,
          "the completed calls have left %s, and the open call intends %s, but the metadata has %s"
              .formatted(completed, intended, committed));
    }
  }

  @Override
  public String describePending() {
    return call == null && !completed.areMovesPaused() ? null : "the operator's change is open";
  }
}
