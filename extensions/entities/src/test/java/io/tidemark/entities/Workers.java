package io.tidemark.entities;

import akka.actor.AbstractActorWithTimers;
import akka.actor.PoisonPill;
import akka.actor.Props;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.ClusterSharding;
import akka.cluster.sharding.ClusterShardingSettings;
import akka.cluster.sharding.ShardRegion;
import akka.cluster.sharding.typed.javadsl.ShardedDaemonProcess;
import akka.cluster.singleton.ClusterSingletonManager;
import akka.cluster.singleton.ClusterSingletonManagerSettings;
import akka.cluster.typed.ClusterSingleton;
import akka.cluster.typed.SingletonActor;
import akka.pattern.BackoffOpts;
import akka.pattern.BackoffSupervisor;
import akka.stream.Materializer;
import akka.stream.javadsl.Source;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Every kind of work that belongs to one node. Each works by itself, without commands. */
final class Workers {
  private static final int KINDS = 9;

  private static final Duration TICK = Duration.ofMillis(20);

  private record Work(String kind, long node) {}

  /** All nodes are in this process, so this is the order in which they worked. */
  private final Queue<Work> done = new ConcurrentLinkedQueue<>();

  private static final class Classic extends AbstractActorWithTimers {
    private final Runnable work;

    Classic(Runnable work) {
      this.work = work;
      getTimers().startTimerWithFixedDelay("tick", "tick", TICK);
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder().matchAny(it -> work.run()).build();
    }
  }

  private Runnable work(String kind, ActorSystem<?> node) {
    Work work = new Work(kind, Counters.uidOf(node));
    return () -> done.add(work);
  }

  private Props classic(String kind, ActorSystem<?> node) {
    return Props.create(Classic.class, () -> new Classic(work(kind, node)));
  }

  private Behavior<String> typed(String kind, ActorSystem<?> node) {
    Runnable work = work(kind, node);
    return Behaviors.withTimers(
        timers -> {
          timers.startTimerWithFixedDelay("tick", TICK);
          return Behaviors.receiveMessage(
              tick -> {
                work.run();
                return Behaviors.same();
              });
        });
  }

  static void stream(Runnable work, Materializer materializer) {
    Source.tick(TICK, TICK, "tick").async().runForeach(tick -> work.run(), materializer);
  }

  /** As a projection does. */
  private Behavior<String> streaming(String kind, ActorSystem<?> node) {
    return Behaviors.setup(
        context -> {
          stream(work(kind, node), Materializer.matFromSystem(node));
          return Behaviors.ignore();
        });
  }

  void startOn(ActorSystem<?> node) {
    Behavior<String> singleton =
        Behaviors.setup(
            context -> {
              context.spawnAnonymous(typed("child", node));
              context.spawnAnonymous(typed("blocking child", node), DispatcherSelector.blocking());
              context.spawnAnonymous(typed("twin", node), DispatcherSelector.sameAsParent());
              context.spawnAnonymous(streaming("system's stream of a child", node));
              stream(work("own stream", node), Materializer.createMaterializer(context));
              return typed("singleton", node);
            });
    ClusterSingleton.get(node).init(SingletonActor.of(singleton, "jobs"));
    ShardedDaemonProcess.get(node)
        .init(String.class, "daemon", 1, i -> streaming("system's stream of a daemon", node));
    var system = node.classicSystem();
    Props manager =
        ClusterSingletonManager.props(
            classic("classic singleton", node),
            PoisonPill.getInstance(),
            ClusterSingletonManagerSettings.create(system));
    ((akka.actor.ExtendedActorSystem) system).systemActorOf(manager, "any-name");
    Props supervised =
        BackoffSupervisor.props(
            BackoffOpts.onStop(classic("supervised entity", node), "entity", TICK, TICK, 0));
    var region =
        ClusterSharding.get(system)
            .start(
                "classic",
                supervised,
                ClusterShardingSettings.create(system),
                new ShardRegion.HashCodeMessageExtractor(1) {
                  @Override
                  public String entityId(Object message) {
                    return "one";
                  }
                });
    Runnable wake = () -> region.tell("wake", akka.actor.ActorRef.noSender());
    node.scheduler()
        .scheduleWithFixedDelay(
            Duration.ZERO, TICK.multipliedBy(10), wake, node.executionContext());
  }

  void clearHistory() {
    done.clear();
  }

  void awaitAllKinds(long node, boolean onThatNode) {
    Counters.polling().until(() -> kindsThatRan(node, onThatNode), it -> it.size() == KINDS);
  }

  /** The kinds that have worked on that node, or on any other. */
  Set<String> kindsThatRan(long node, boolean onThatNode) {
    Set<String> kinds = new TreeSet<>();
    done.stream().filter(it -> it.node() == node == onThatNode).forEach(it -> kinds.add(it.kind()));
    return kinds;
  }

  /** The kinds that have worked on that node after they had begun on another one. */
  Set<String> kindsRunningAfterTakeover(long node) {
    Set<String> moved = new TreeSet<>();
    Set<String> late = new TreeSet<>();
    for (Work work : List.copyOf(done)) {
      if (work.node() != node) {
        moved.add(work.kind());
      } else if (moved.contains(work.kind())) {
        late.add(work.kind());
      }
    }
    return late;
  }
}
