package io.tidemark.internal.controller;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.ControllerEffect.Reply;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.controller.decision.ControllerInput.Activated;
import io.tidemark.internal.controller.decision.ControllerInput.CheckFeatureLevel;
import io.tidemark.internal.controller.decision.ControllerInput.Committed;
import io.tidemark.internal.controller.decision.ControllerInput.ControlRecordAppended;
import io.tidemark.internal.controller.decision.ControllerInput.Deactivated;
import io.tidemark.internal.controller.decision.ControllerInput.ForActiveController;
import io.tidemark.internal.controller.decision.ControllerInput.Heal;
import io.tidemark.internal.controller.decision.ControllerInput.LocalDecision;
import io.tidemark.internal.controller.decision.ControllerInput.LogEndReported;
import io.tidemark.internal.controller.decision.ControllerInput.RequestReceived;
import io.tidemark.internal.controller.decision.ControllerInput.Tick;
import io.tidemark.internal.controller.placement.ReassignmentPlan;
import io.tidemark.internal.controller.placement.ReassignmentPlanner;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.internal.version.FeatureLevelTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The entry point to the controller, which decides where each partition's replicas are, which of
 * them are in sync (the ISR), and which one leads. It turns requests and timer ticks into metadata
 * records and replies. It uses no clock, randomness or I/O, so it also runs in the deterministic
 * simulator. This class is not thread-safe.
 *
 * <p>The controller never tells a broker directly to lead or follow. Instead, it appends its
 * decisions to the metadata log, which the controller quorum commits and every broker reads. For
 * example, a failover takes these steps:
 *
 * <ol>
 *   <li>The broker that leads a partition crashes, so its heartbeats stop arriving as {@link
 *       RequestReceived} inputs.
 *   <li>On a {@link Tick} after the session timeout, {@code BrokerLiveness} fences that broker,
 *       that is, takes it out of service. {@code PartitionLeaderElection} chooses a new leader from
 *       the remaining ISR, and increases the leader epoch.
 *   <li>Both changes are returned as an {@link ControllerEffect.Append}. If the broker has hundreds
 *       of partitions, further appends follow on the next ticks.
 *   <li>Once the quorum has committed these records, the brokers apply them, and the followers
 *       begin to fetch from the new leader.
 * </ol>
 *
 * <p>Every node has an instance of this class, but only the one on the quorum's leader is active.
 * The others reject requests with {@code NOT_CONTROLLER}. Each leadership gets a new {@link
 * ActiveController}, so only the metadata log carries state from one quorum epoch to the next.
 */
public final class ControllerCore {
  private final ControllerSettings settings;
  private final BuildVersion build;
  private final FeatureLevelTable levelTable;

  /** Plans the partition reassignments that repair and balance the cluster. */
  private final Function<MetadataImage, ReassignmentPlan> reassignmentPlanner;

  /** The controller of the current quorum epoch, or null while this node is not active. */
  private @Nullable ActiveController active;

  /** Creates a controller that stays inactive until it receives {@link Activated}. */
  public ControllerCore(ControllerSettings settings) {
    this(settings, BuildVersion.CURRENT, FeatureLevelTable.CURRENT);
  }

  /**
   * Creates an inactive controller that behaves like the given release, for example to simulate a
   * rolling upgrade.
   *
   * @param build this node's release and the feature levels that it supports
   */
  public ControllerCore(
      ControllerSettings settings, BuildVersion build, FeatureLevelTable levelTable) {
    this(settings, build, levelTable, ReassignmentPlanner::plan);
  }

  /** Lets tests observe when the reassignment planner runs, or make it throw. */
  ControllerCore(
      ControllerSettings settings,
      BuildVersion build,
      FeatureLevelTable levelTable,
      Function<MetadataImage, ReassignmentPlan> reassignmentPlanner) {
    this.settings = settings;
    this.build = build;
    this.levelTable = levelTable;
    this.reassignmentPlanner = reassignmentPlanner;
  }

  /**
   * Handles one input, and returns the effects that the caller must execute in order.
   *
   * @param nowNanos the current time on a monotonic clock
   */
  public List<ControllerEffect> on(ControllerInput input, long nowNanos) {
    List<ControllerEffect> effects = new ArrayList<>();
    if (active != null) {
      // The controller reads no heartbeats while it is paused, for example by garbage collection.
      // If that time counted against the brokers' sessions, the next tick would fence them all.
      active.detectPause(nowNanos);
    }
    if (active == null || !active.postpone(input, effects)) {
      effects.addAll(step(input, nowNanos));
    }
    if (active != null && input instanceof Tick) {
      handlePostponedRequests(active, nowNanos, effects);
    }
    return effects;
  }

  /** Handles the requests that have waited for a large change, until they have filled a batch. */
  private void handlePostponedRequests(
      ActiveController controller, long nowNanos, List<ControllerEffect> effects) {
    long limitOffset = controller.latestImage().nextOffset() + settings.maxBatchRecords();
    ControllerInput request;
    while (controller.latestImage().nextOffset() < limitOffset
        && (request = controller.pollPostponed()) != null) {
      effects.addAll(step(request, nowNanos));
    }
  }

  private List<ControllerEffect> step(ControllerInput input, long nowNanos) {
    List<ControllerEffect> effects = new ArrayList<>();
    MetadataImage imageBefore = active == null ? MetadataImage.EMPTY : active.latestImage();
    switch (input) {
      case Activated activated -> activate(activated, nowNanos, effects);
      case Deactivated _ -> deactivate(effects);
      case ForActiveController work -> {
        if (active != null) {
          handleWhileActive(active, work, nowNanos, effects);
        } else {
          handleWhileInactive(work, effects);
        }
      }
    }

    // Check the new records before they reach the log, because every broker would act on a wrong
    // leader or ISR, and no restart could undo that.
    MetadataInvariants.checkStep(imageBefore, input, effects);
    return effects;
  }

  /** Makes this node the active controller, starting from the committed metadata. */
  private void activate(Activated activated, long nowNanos, List<ControllerEffect> effects) {
    // Requests that are still waiting from an earlier epoch would otherwise never get a response.
    deactivate(effects);
    active =
        new ActiveController(activated, settings, reassignmentPlanner, build, levelTable, nowNanos);
  }

  /**
   * Discards the active controller, if there is one, and fails the requests that are waiting for a
   * commit. Their outcome is unknown, because the quorum's next leader may or may not have their
   * records.
   */
  private void deactivate(List<ControllerEffect> effects) {
    if (active != null) {
      active.failPendingReplies(effects);
      active = null;
    }
  }

  /** Passes the input to the active controller. The first three cases are its everyday work. */
  private static void handleWhileActive(
      ActiveController controller,
      ForActiveController input,
      long nowNanos,
      List<ControllerEffect> effects) {
    switch (input) {
      // For example, a broker's heartbeat, or a leader's proposal to shrink or expand its ISR.
      case RequestReceived received -> controller.handleRequest(received, nowNanos, effects);
      // The metadata log has its own high watermark, which releases the replies to those requests.
      case Committed committed -> controller.handleCommitted(committed.highWatermark(), effects);
      // Detects failed brokers, and elects new leaders for their partitions.
      case Tick _ -> controller.handleTick(nowNanos, effects);
      // A partition without a live in-sync replica gets its leader by a comparison of the logs.
      case LogEndReported report -> controller.handleLogEnd(report, nowNanos);
      // Replaces nodes that have been down for too long, and balances the replicas.
      case Heal heal -> controller.runSelfHealing(heal, nowNanos, effects);
      // Enables new record and message formats once all nodes support them.
      case CheckFeatureLevel check -> controller.checkFeatureLevel(check, nowNanos, effects);
      // A change that comes from this node itself, such as the next step of a restore.
      case LocalDecision decision -> controller.handleLocalDecision(decision, effects);
      // The quorum has recorded a change of its voters, which occupies an offset in the same log.
      case ControlRecordAppended appended ->
          controller.handleControlRecordAppended(appended.offset());
    }
  }

  /** Rejects the inputs whose senders are waiting for a response, and ignores all others. */
  private static void handleWhileInactive(
      ForActiveController input, List<ControllerEffect> effects) {
    switch (input) {
      case RequestReceived received -> effects.add(notControllerReply(received.token()));
      case LocalDecision decision -> effects.add(notControllerReply(decision.token()));
      case Committed _,
          Tick _,
          LogEndReported _,
          Heal _,
          CheckFeatureLevel _,
          ControlRecordAppended _ -> {}
    }
  }

  private static Reply notControllerReply(long token) {
    return new Reply(
        token,
        reject(
            ErrorCode.NOT_CONTROLLER,
            "this node is not the active controller, so it did nothing; ask the quorum's leader"));
  }

  /**
   * Returns whether a change that takes several batches can continue, or the requests that have
   * waited for it can be handled. The caller then sends a tick without waiting for the next one.
   */
  public boolean isReadyToContinue() {
    return active != null && active.isReadyToContinue();
  }

  /**
   * Returns whether a decision would have to wait for a large change, instead of being appended.
   */
  public boolean isPostponing() {
    return active != null && active.isPostponing();
  }

  /**
   * Returns whether this node and all registered nodes can read a change with a ticket. A ticket is
   * never stored, so it can be used before the feature level is raised, and prevents no rollback.
   */
  public boolean canIssueTickets(MetadataImage image) {
    return build.maxLevel() >= 2
        && image.features().builds().values().stream().allMatch(it -> it.maxLevel() >= 2);
  }

  /** Returns the maximum number of records in a batch of the metadata log. */
  public int maxBatchRecords() {
    return settings.maxBatchRecords();
  }

  /**
   * Returns whether some broker will be due for fencing by the given time if no further heartbeat
   * arrives. The caller then sends ticks more often, so that the failover is not delayed.
   */
  public boolean hasFencingDueBy(long deadlineNanos) {
    return active != null && active.hasFencingDueBy(deadlineNanos);
  }

  /**
   * Returns the broker IDs of the running members of the recognized Akka cluster, or an empty set
   * while this controller is not active.
   */
  public Set<Integer> runningClusterMembers(long nowNanos) {
    return active == null ? Set.of() : active.runningClusterMembers(nowNanos);
  }
}
