package io.tidemark.internal.controller.decision;

import io.tidemark.internal.controller.placement.ReassignmentPlan;
import io.tidemark.internal.controller.placement.ReassignmentPlan.Move;
import io.tidemark.internal.controller.placement.ReassignmentPlan.Purpose;
import io.tidemark.internal.controller.placement.ReassignmentPlanner;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.NodeState.Disk;
import io.tidemark.internal.protocol.metadata.NodeState.Mode;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.metadata.SettingsOwner;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Planners that break one rule each. Most of them misread one fact of the metadata. */
public enum PlannerMutant {
  LOST_NODE_IGNORED(seeingNodes((broker, node) -> node.withLost(false))),
  HEALS_AT_ONCE(seeingNodes((broker, node) -> node.withLost(broker.fenced()))),
  HEALS_WITH_HALF_DOWN(
      seeingNodes((broker, node) -> node.lost() ? node.with(Mode.DRAINING) : node)),
  DRAINED_NODE_USED(seeingMode(Mode.DRAINING)),
  NODE_WITHOUT_STORAGE_USED(seeingMode(Mode.NO_STORAGE)),
  CROWDED_DISK_USED(seeingDisk(Disk.CROWDED, Disk.FREE)),
  FULL_DISK_KEPT(seeingDisk(Disk.FULL, Disk.CROWDED)),
  COPIES_TO_FULL_DISK_KEPT(seeingDisk(Disk.FULL, Disk.CROWDED)),
  BALANCES_WITH_NODE_DOWN(PlannerMutant::asIfAllRun),
  PAUSE_IGNORED(PlannerMutant::asIfResumed),
  PINS_IGNORED(seeingPartitions(it -> with(it, it.isr(), it.offline(), false))),
  FAILED_LOGS_IGNORED(seeingPartitions(it -> with(it, it.isr(), List.of(), it.pinned()))),
  NEW_IN_SYNC_REPLICA_DROPPED(seeingPartitions(PlannerMutant::withoutAddedInIsr)),
  RUNNING_MOVES_NOT_COUNTED(seeingPartitions(PlannerMutant::finished)),
  OLD_REPLICA_DROPPED_FIRST(PlannerMutant::withoutSuccessors),
  USELESS_MOVE_KEPT(without(Purpose.CANCEL)),
  RACKS_IGNORED(without(Purpose.RACKS)),
  REPLICAS_NOT_BALANCED(without(Purpose.REPLICAS)),
  LEADERS_NOT_BALANCED(without(Purpose.LEADERS));

  public final Function<MetadataImage, ReassignmentPlan> planner;

  PlannerMutant(Function<MetadataImage, ReassignmentPlan> planner) {
    this.planner = planner;
  }

  private static Function<MetadataImage, ReassignmentPlan> seeingMode(Mode asActive) {
    return seeingNodes((broker, node) -> node.mode() == asActive ? node.with(Mode.ACTIVE) : node);
  }

  private static Function<MetadataImage, ReassignmentPlan> seeingDisk(Disk real, Disk seen) {
    return seeingNodes((broker, node) -> node.disk() == real ? node.with(seen) : node);
  }

  private static Function<MetadataImage, ReassignmentPlan> seeingNodes(
      BiFunction<RegisteredBroker, NodeState, NodeState> mistake) {
    return image -> {
      MetadataBatchBuilder seen = new MetadataBatchBuilder(image);
      image.brokers().forEach((id, broker) -> seen.changeNode(id, it -> mistake.apply(broker, it)));
      return ReassignmentPlanner.plan(seen.image());
    };
  }

  private static Function<MetadataImage, ReassignmentPlan> seeingPartitions(
      UnaryOperator<PartitionState> mistake) {
    return image -> {
      MetadataBatchBuilder seen = new MetadataBatchBuilder(image);
      image
          .partitions()
          .forEach(
              (id, it) -> seen.add(new MetadataRecord.PartitionChanged(id, mistake.apply(it))));
      return ReassignmentPlanner.plan(seen.image());
    };
  }

  private static ReassignmentPlan asIfAllRun(MetadataImage image) {
    MetadataBatchBuilder seen = new MetadataBatchBuilder(image);
    image
        .brokers()
        .forEach((id, it) -> seen.add(new MetadataRecord.BrokerUnfenced(id, it.epoch())));
    return seeingPartitions(it -> with(it, it.replicas(), it.offline(), it.pinned()))
        .apply(seen.image());
  }

  private static ReassignmentPlan asIfResumed(MetadataImage image) {
    var none = new MetadataRecord.SettingsChanged(SettingsOwner.ALL_BROKERS, Map.of());
    return ReassignmentPlanner.plan(image.apply(image.nextOffset(), none));
  }

  private static Function<MetadataImage, ReassignmentPlan> without(Purpose purpose) {
    return image -> {
      ReassignmentPlan plan = ReassignmentPlanner.plan(image);
      List<Move> rest = plan.moves().stream().filter(it -> it.purpose() != purpose).toList();
      return new ReassignmentPlan(rest, plan.running(), plan.waiting());
    };
  }

  private static ReassignmentPlan withoutSuccessors(MetadataImage image) {
    ReassignmentPlan plan = ReassignmentPlanner.plan(image);
    List<Move> moves = plan.moves().stream().map(it -> shrunk(it, image)).toList();
    return new ReassignmentPlan(moves, plan.running(), plan.waiting());
  }

  private static Move shrunk(Move move, MetadataImage image) {
    PartitionId id = move.partition();
    List<Integer> old = image.partition(id).replicas();
    return new Move(id, move.target().stream().filter(old::contains).toList(), move.purpose());
  }

  private static PartitionState withoutAddedInIsr(PartitionState state) {
    List<Integer> isr = state.isr().stream().filter(it -> !state.adding().contains(it)).toList();
    return with(state, isr, state.offline(), state.pinned());
  }

  private static PartitionState finished(PartitionState state) {
    List<Integer> target = ReplicaAssignment.of(state).target();
    return new PartitionState(target, target, List.of(), target.get(0), 0, 0, false);
  }

  private static PartitionState with(
      PartitionState it, List<Integer> isr, List<Integer> offline, boolean pinned) {
    return new PartitionState(
        it.replicas(),
        isr,
        it.elr(),
        it.leader(),
        0,
        0,
        false,
        it.adding(),
        it.removing(),
        offline,
        0,
        pinned,
        it.lastKnownElr(),
        it.provisional());
  }
}
