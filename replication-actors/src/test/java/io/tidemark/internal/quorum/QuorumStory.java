package io.tidemark.internal.quorum;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.quorum.QuorumSimulation.Node;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.VoterChange;
import io.tidemark.stories.Command;
import io.tidemark.stories.Story;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** The controller quorum. The trace has votes, leaders, high watermarks and changes of voters. */
public final class QuorumStory implements Story {
  private static final int SEED = 1;

  private final QuorumSimulation simulation;
  private final Map<Integer, Integer> shown = new HashMap<>();

  public QuorumStory(int voters, int observers) {
    simulation = new QuorumSimulation(SEED, voters, observers);
  }

  @Override
  public void run(Command command, Consumer<String> trace) {
    Node leader = simulation.leader();
    switch (command.verb()) {
      case "quorum" -> {}
      case "append" -> simulation.append(leader);
      case "crash" -> simulation.crash(command.number(0));
      case "restart" -> simulation.restart(command.number(0));
      case "add" -> {
        Voter voter = simulation.node(command.number(0)).voter();
        simulation.changeVoters(leader, new VoterChange.Add(voter));
      }
      case "remove" -> simulation.changeVoters(leader, new VoterChange.Remove(command.number(0)));
      default -> throw command.unknown();
    }
    simulation.runUntil(3_000, () -> showNew(trace));
  }

  /** Asked before each step, so that the effects come in their order. */
  private boolean showNew(Consumer<String> trace) {
    for (Node node : simulation.nodes()) {
      List<QuorumEffect> effects = node.effects;
      for (int i = shown.getOrDefault(node.id, 0); i < effects.size(); i++) {
        String line = describe(node, effects.get(i));
        if (!line.isEmpty()) {
          trace.accept(node.id + line);
        }
      }
      shown.put(node.id, effects.size());
    }
    return false;
  }

  private static String describe(Node node, QuorumEffect effect) {
    if (effect instanceof QuorumEffect.SendVoteRequest vote) {
      String kind = vote.request().preVote() ? "pre-vote" : "vote";
      return " asks %s for a %s in epoch %s".formatted(vote.to(), kind, vote.request().epoch());
    } else if (effect instanceof QuorumEffect.RespondToVote response) {
      return response.response().granted() ? " grants it" : " refuses it";
    } else if (effect instanceof QuorumEffect.BecameLeader led) {
      return " leads epoch " + led.epoch();
    } else if (effect instanceof QuorumEffect.LostLeadership lost) {
      return " no longer leads epoch " + lost.epoch();
    } else if (effect instanceof QuorumEffect.LeaderChanged known
        && known.leaderId() >= 0
        && known.leaderId() != node.id) {
      return " follows " + known.leaderId() + " in epoch " + known.epoch();
    } else if (effect instanceof QuorumEffect.HighWatermarkMoved moved) {
      return " has high watermark " + moved.highWatermark();
    } else if (effect instanceof QuorumEffect.VotersAppended) {
      return " appends voters " + node.core.voters().stream().map(Voter::id).toList();
    } else if (effect instanceof QuorumEffect.RespondToVoterChange response) {
      return " answers the request: " + response.error();
    }
    return "";
  }
}
