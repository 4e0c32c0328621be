package io.tidemark.internal.controller.member;

import static java.util.concurrent.TimeUnit.MINUTES;
import org.jspecify.annotations.Nullable;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.protocol.controller.QuorumMessage.Expectation;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloResponse;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.quorum.ClusterIdentityCheck;
import io.tidemark.internal.quorum.StaleDirectoryCheck;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumMember;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Checks the messages of other nodes before they reach this node's Raft logic, which assumes that
 * all members share one history. It rejects nodes of other clusters and nodes on cloned disks
 * ({@link ClusterIdentityCheck}), as well as data directories that were rolled back to an earlier
 * state ({@link StaleDirectoryCheck}).
 *
 * <p>It also handles the aftermath of a forced recovery, in which an operator rebuilds the quorum
 * from one surviving node and thereby raises the generation, a number that all quorum messages
 * carry. A node of the old quorum that sees a higher generation restarts with a new data directory
 * ID, so that the rebuilt quorum treats it as a new member. The node stays in its own quorum if
 * that quorum still commits records, or if the node is its only voter.
 */
public final class QuorumMessageFilter {

  /** The sender of a request, with a callback for each outcome. At most one of them is called. */
  public record Sender<A>(
      NodeIdentity identity,
      Consumer<A> answer,
      Consumer<Expectation> outdated,
      Consumer<String> rejected) {}

  private static final long WARN_AGAIN_NANOS = MINUTES.toNanos(1);

  private final ControllerReplicaComponents parts;
  private final QuorumMember me;
  private final StaleDirectoryCheck check;
  private final QuorumMemberIdentity identity;
  private final Consumer<QuorumInput> quorum;

  /** The addresses of the configured voters that have rejected this node. */
  private final Set<String> rejecting = new HashSet<>();

  /** The address of a peer that is configured as its own only voter; null if none is known. */
  private @Nullable String founder;

  private boolean isOpen;
  private long warnAt;

  /** The highest generation above its own that this node has seen. */
  private long rivalGeneration;

  /** This node's metadata offset when it first saw that generation. It shows whether the node's own quorum has committed anything since. */
  private long progressAtRival;

  QuorumMessageFilter(
      ControllerReplicaComponents parts,
      Supplier<MetadataImage> image,
      Consumer<QuorumInput> quorum) {
    this.parts = parts;
    this.me = parts.member();
    this.check = parts.check();
    this.identity = new QuorumMemberIdentity(parts, image);
    this.quorum = quorum;
  }

  /** Returns the identity that this node attaches to each message to another quorum member. */
  public NodeIdentity self() {
    return identity.self();
  }

  /**
   * Returns whether the filter accepts requests. It drops them until this node has loaded its
   * metadata, which it needs to detect a cloned or rolled-back directory.
   */
  public boolean isOpen() {
    return isOpen;
  }

  /**
   * Refreshes this node's identity, and opens the filter once the metadata is loaded. Call this
   * after each change of the log or the metadata.
   */
  void update() {
    identity.update();
    if (!isOpen && parts.quorum().log() != null && check.expectationOf(null).isPresent()) {
      isOpen = true;
      greet(parts.quorum().voters());
    }
  }

  /** Checks another member's request for the metadata log, such as a fetch, and passes it to the quorum if it is accepted. */
  public void asked(ReplicaRequest<?> request, Sender<ReplicaResponse> sender) {
    pass(
        check.asked(sender.identity().generation(), request),
        sender,
        token -> new QuorumInput.Asked(token, request));
  }

  /**
   * Checks a vote request, and passes it to the quorum if it is accepted.
   *
   * @param expected the generation and the minimum log end offset that the candidate expects of this node's directory
   */
  public void askedToVote(VoteRequest request, Expectation expected, Sender<VoteResponse> sender) {
    pass(check.expected(expected), sender, token -> new QuorumInput.VoteArrived(token, request));
  }

  /** Checks a hello request, with which members discover each other, and passes it to the quorum if it is accepted. */
  public void greeted(HelloRequest hello, Sender<HelloResponse> sender) {
    // Only an invitation in generation 0 shows that this node belongs to the sender's cluster.
    // After a forced recovery, a cluster also invites former addresses, which may have been reused.
    NodeIdentity peer = sender.identity();
    if (me.namesOnlyItself()
        && hello.invites()
        && peer.generation() == 0
        && peer.names(me.address())) {
      claimedBy(peer);
    }
    pass(
        check.greeted(sender.identity().generation()),
        sender,
        token -> new QuorumInput.HelloArrived(token, hello));
  }

  /** Checks and delivers a one-way message from a peer. */
  public void told(NodeIdentity from, QuorumInput message) {
    if (isOpen && admits(from, false, reason -> {})) {
      deliver(from, message);
    }
  }

  /** Checks and delivers a peer's response to a request of this node. */
  public void answered(NodeIdentity from, QuorumInput answer) {
    if (admits(from, true, reason -> {})) {
      if (answer instanceof QuorumInput.HelloAnswered it && leadsWithOwnId(it.response())) {
        parts
            .directory()
            .idIsTaken(
                "broker %s is already running at %s; use another id for this one"
                    .formatted(me.self(), from.address()));
      }
      deliver(from, answer);
    }
  }

  /**
   * Returns whether the responding node leads the quorum, and has the same broker ID as this new node. The controller cannot report
   * that conflict, because a member never follows a leader with its own ID.
   */
  private boolean leadsWithOwnId(HelloResponse other) {
    return parts.directory().clusterId() == null
        && other.id() == me.self()
        && other.leaderId() == me.self()
        && !other.directoryId().equals(me.directoryId())
        && !other.address().equals(me.address());
  }

  /** Handles a peer's reply that this node's generation or data directory is outdated. */
  public void outdated(NodeIdentity from, Expectation expected) {
    if (admits(from, true, reason -> {})) {
      updateDirectory(check.expected(expected));
    }
  }

  /**
   * Handles a peer's rejection of this node. The peer may be an unrelated node that has reused a
   * stopped voter's address, so this node gives up only if at least half of its configured voters
   * reject it.
   */
  public void rejected(NodeIdentity by, String reason) {
    warn("is rejected by the node at " + by.address() + ": " + reason);
    ClusterIdentityCheck own = identity.check();
    if (!own.works()
        && !isOnlyVoter()
        && own.agreesWith(by)
        && me.voterAddresses().contains(by.address())
        && rejecting.add(by.address())
        && 2 * rejecting.size() >= me.voterAddresses().size()
        && !canOutvoteRejecting()) {
      parts.directory().rejected(reason);
    }
  }

  /**
   * Returns whether the rejecting nodes are a minority of the actual voters. The settings may list
   * only the cluster's first node, which could have lost its disk and formed another cluster.
   */
  private boolean canOutvoteRejecting() {
    List<String> recorded = parts.quorum().voters().stream().map(Voter::address).toList();
    boolean isAtHome = recorded.contains(me.address()) || recorded.containsAll(rejecting);
    return isAtHome && 2 * recorded.stream().filter(rejecting::contains).count() < recorded.size();
  }

  /**
   * Checks a peer's identity, and returns whether its message may be processed.
   *
   * @param wasAsked whether the message responds to a request of this node
   * @param rejected receives the reason if the peer is rejected permanently
   */
  private boolean admits(NodeIdentity peer, boolean wasAsked, Consumer<String> rejected) {
    var rejection = identity.meet(peer, wasAsked);
    if (me.namesOnlyItself() && peer.voters().equals(self().voters())) {
      claimedBy(peer);
    }
    if (rejection.isEmpty() && peer.voters().size() == 1 && peer.names(peer.address())) {
      founder = peer.address();
    } else if (rejection.isEmpty() && peer.address().equals(founder)) {
      founder = null;
    }
    if (rejection.isPresent() && rejection.get().lasts()) {
      warn("ignores another node, and goes on: " + rejection.get().reason());
      rejected.accept(rejection.get().reason());
    } else if (rejection.isEmpty() && wasAsked) {
      rejecting.clear();
    } else if (wasAsked && identity.isUndecided()) {
      warn(
          "waits for more of its voters, because %s. To join that cluster, use its tidemark.controller.voters"
              .formatted(rejection.get().reason()));
    }
    return rejection.isEmpty();
  }

  /** Tells the quorum that this node, if it has no cluster ID yet, belongs to the peer's existing cluster. A node that has lost its disk could otherwise form a second cluster. */
  private void claimedBy(NodeIdentity peer) {
    if (self().cluster() == null && peer.cluster() != null) {
      quorum.accept(new QuorumInput.Claimed(peer.address()));
    }
  }

  private void warn(String event) {
    if (parts.port().now() >= warnAt) {
      warnAt = parts.port().now() + WARN_AGAIN_NANOS;
      parts.port().reportWarning( "Node " + me.self() + " " + event);
    }
  }

  /** Passes a message to the quorum if its sender has the same generation. A newer generation may make this node update its data directory instead. */
  private void deliver(NodeIdentity from, QuorumInput input) {
    StaleDirectoryCheck.Verdict verdict = check.greeted(from.generation());
    if (verdict instanceof StaleDirectoryCheck.Accept) {
      // Learn a moved leader's address here. Its announcements keep postponing the timeout after
      // which this member would ask for the address.
      if (input instanceof QuorumInput.BeginArrived
          && !from.address().equals(parts.quorum().addressOf(from.id()))) {
        quorum.accept(new QuorumInput.Moved(from.id(), from.directory(), from.address()));
      }
      quorum.accept(input);
    } else {
      updateDirectory(verdict);
    }
  }

  /** Passes a request to the quorum if both the sender's identity and the check for stale directories allow it. Otherwise the request is rejected or dropped. */
  private void pass(
      StaleDirectoryCheck.Verdict verdict, Sender<?> sender, LongFunction<QuorumInput> input) {
    if (!isOpen || !admits(sender.identity(), false, sender.rejected())) {
      return;
    }
    if (verdict instanceof StaleDirectoryCheck.Reject refusal) {
      sender.outdated().accept(refusal.expected());
    } else if (verdict instanceof StaleDirectoryCheck.Accept && !parts.quorum().dropsInputs()) {
      quorum.accept(input.apply(parts.pending().remember(sender.answer())));
    } else {
      updateDirectory(verdict);
    }
  }

  /** Stores a newer generation, or restarts the node with a new directory ID, if the verdict requires it. */
  private void updateDirectory(StaleDirectoryCheck.Verdict verdict) {
    if (verdict instanceof StaleDirectoryCheck.Adopt adopt) {
      parts.directory().adopt(adopt.generation());
    } else if (verdict instanceof StaleDirectoryCheck.Renew renew
        && isOpen
        && (renew.generation() == parts.directory().generation() || yieldsTo(renew.generation()))) {
      parts.directory().renew(renew.generation(), renew.reason());
      parts.port().stop("its directory " + renew.reason());
    }
  }

  /**
   * Returns whether this node should abandon its quorum for a newer generation. A commit in its own
   * quorum proves that the majority was never lost. The decision to stay is stored on disk, because each
   * restart briefly looks like a lost majority.
   */
  private boolean yieldsTo(long generation) {
    if (generation > rivalGeneration) {
      rivalGeneration = generation;
      progressAtRival = identity.progress();
    }
    if (identity.progress() > progressAtRival
        || generation <= parts.directory().refusedGeneration()) {
      String reason =
          "another node has had a forced recovery, but this node's voters still have their majority. The two sides now run apart. Stop the nodes of the wrong side, and start them with empty directories";
      warn("refuses generation " + generation + ": " + reason);
      parts.directory().refuse(generation, reason);
      return false;
    }
    return !identity.check().works() && !isOnlyVoter();
  }

  private boolean isOnlyVoter() {
    List<Voter> voters = parts.quorum().voters();
    return voters.size() == 1 && voters.get(0).directoryId().equals(me.directoryId());
  }

  /** Sends one of the quorum's messages to another member. A vote request also says what this node expects of the voter's directory, so that a rolled-back voter does not vote. */
  void send(QuorumEffect.Message effect) {
    ControllerPort.Network network = parts.network();
    if (effect instanceof QuorumEffect.SendVote vote) {
      check
          .expectationOf(vote.request().voterDirectory())
          .ifPresent(
              expected ->
                  to(vote.to(), address -> network.askVote(address, vote.request(), expected)));
    } else if (effect instanceof QuorumEffect.SendBegin begin) {
      to(begin.to(), address -> network.begin(address, begin.message()));
    } else if (effect instanceof QuorumEffect.SendEnd end) {
      to(end.to(), address -> network.end(address, end.message()));
    } else if (effect instanceof QuorumEffect.SendHello hello) {
      greet(hello.address(), hello.request());
    } else {
      throw new IllegalArgumentException("unknown message " + effect);
    }
  }

  /**
   * Passes the member's address to the callback, or drops the message if the address is unknown.
   */
  void to(int member, Consumer<String> send) {
    Optional.ofNullable(parts.quorum().addressOf(member)).ifPresent(send);
  }

  /**
   * Sends a hello request to the other voters at startup, so that this node learns of a newer
   * generation before its first election.
   */
  private void greet(List<Voter> voters) {
    Stream.concat(me.voterAddresses().stream(), voters.stream().map(Voter::address))
        .filter(address -> !voters.isEmpty() && !address.equals(me.address()))
        .distinct()
        .forEach(address -> greet(address, false));
  }

  /** Sends hello requests to absent nodes that might not find the controller themselves, for example after a forced recovery. */
  void greetAbsent(long now) {
    boolean seeksFounder = founder != null && parts.directory().generation() == 0;
    check
        .toGreet(now, seeksFounder ? List.of(founder) : me.voterAddresses())
        .forEach(address -> greet(address, true));
  }

  private void greet(String address, boolean invites) {
    var hello = new HelloRequest(me.self(), me.directoryId(), me.address(), false, invites);
    greet(address, hello);
  }

  private void greet(String address, HelloRequest hello) {
    if (mayBeRecoveredCopy()) {
      warn(
          "invites no other node, because it has a new address after a forced recovery. If it has moved, name %s in tidemark.controller.voters on all nodes. If it is a copy, use 'tidemark quorum fork'"
              .formatted(me.address()));
    } else {
      parts.network().greet(address, hello);
    }
  }

  /**
   * Returns whether this node may be a clone on which a forced recovery was run. It must then
   * contact nobody: a peer with outdated metadata would take it for a real survivor, and carry its
   * generation into the original cluster.
   */
  private boolean mayBeRecoveredCopy() {
    return parts.directory().generation() > 0
        && isOnlyVoter()
        && !parts.quorum().voters().get(0).address().equals(me.address())
        && !me.voterAddresses().contains(me.address());
  }
}
