package io.tidemark.internal.controller;

import static io.tidemark.internal.controller.decision.ControllerRejections.refuse;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.ControllerEffect.Reply;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.controller.decision.ControllerInput.Activated;
import io.tidemark.internal.controller.decision.ControllerInput.Committed;
import io.tidemark.internal.controller.decision.ControllerInput.ControlRecordAppended;
import io.tidemark.internal.controller.decision.ControllerInput.Deactivated;
import io.tidemark.internal.controller.decision.ControllerInput.LogEndReported;
import io.tidemark.internal.controller.decision.ControllerInput.Requested;
import io.tidemark.internal.controller.decision.ControllerInput.Tick;
import io.tidemark.internal.controller.placement.ReassignmentPlan;
import io.tidemark.internal.controller.placement.ReassignmentPlanner;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.version.BuildVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The entry point to the controller's logic, which turns requests and timer ticks into metadata
 * records and replies. It uses no clock, randomness or I/O, so it also runs in the deterministic
 * simulator. Not thread-safe.
 *
 * <p>Every node has an instance, but it rejects requests with NOT_CONTROLLER unless the node leads
 * the controller quorum. Each leadership gets a new {@link ActiveController}, so only the metadata
 * log carries state from one epoch to the next.
 */
public final class ControllerCore {
  private final ControllerSettings settings;
  private final BuildVersion build;
  private final Function<MetadataImage, ReassignmentPlan> planner;
  private ActiveController active;

  public ControllerCore(ControllerSettings settings) {
    this(settings, BuildVersion.CURRENT);
  }

  /**
   * @param build this node's release and the feature levels that it supports
   */
  public ControllerCore(ControllerSettings settings, BuildVersion build) {
    this(settings, build, ReassignmentPlanner::plan);
  }

  /** Lets tests observe when the reassignment planner runs, or make it throw. */
  ControllerCore(
      ControllerSettings settings,
      BuildVersion build,
      Function<MetadataImage, ReassignmentPlan> planner) {
    this.settings = settings;
    this.build = build;
    this.planner = planner;
  }

  /**
   * @param nowNanos monotonic clock
   * @return the actions to execute, in this order
   */
  public List<ControllerEffect> on(ControllerInput input, long nowNanos) {
    List<ControllerEffect> effects = new ArrayList<>();
    MetadataImage before = active == null ? MetadataImage.EMPTY : active.latest();
    ifActive(controller -> controller.runs(nowNanos));
    if (input instanceof Activated activated) {
      deactivate(effects);
      active = new ActiveController(activated, settings, planner, build, nowNanos);
    } else if (input instanceof Deactivated) {
      deactivate(effects);
    } else if (input instanceof Requested requested) {
      answer(
          requested.token(),
          effects,
          controller -> controller.requested(requested, nowNanos, effects));
    } else if (input instanceof ControllerInput.Decide decide) {
      answer(decide.token(), effects, controller -> controller.decided(decide, effects));
    } else if (input instanceof Committed committed) {
      ifActive(controller -> controller.committed(committed.highWatermark(), effects));
    } else if (input instanceof Tick) {
      ifActive(controller -> controller.tick(nowNanos, effects));
    } else if (input instanceof ControllerInput.Heal heal) {
      ifActive(controller -> controller.heal(heal, nowNanos, effects));
    } else if (input instanceof ControllerInput.CheckLevel check) {
      ifActive(controller -> controller.checkLevel(check, nowNanos, effects));
    } else if (input instanceof LogEndReported report) {
      ifActive(controller -> controller.handleLogEnd(report, nowNanos));
    } else if (input instanceof ControlRecordAppended appended) {
      ifActive(controller -> controller.controlRecordAppended(appended.offset()));
    } else {
      throw new IllegalArgumentException("unknown input " + input);
    }
    MetadataInvariants.checkStep(before, input, effects);
    return effects;
  }

  /**
   * Returns whether some broker's session will expire by the given time if no heartbeat arrives.
   */
  public boolean fencesBy(long nanos) {
    return active != null && active.fencesBy(nanos);
  }

  private void ifActive(Consumer<ActiveController> action) {
    if (active != null) {
      action.accept(active);
    }
  }

  private void answer(
      long token, List<ControllerEffect> effects, Consumer<ActiveController> action) {
    if (active == null) {
      effects.add(
          new Reply(
              token,
              refuse(
                  ErrorCode.NOT_CONTROLLER,
                  "this node is not the active controller, so it did nothing; ask the quorum's"
                      + " leader")));
    } else {
      action.accept(active);
    }
  }

  private void deactivate(List<ControllerEffect> effects) {
    if (active != null) {
      active.deactivated(effects);
      active = null;
    }
  }
}
