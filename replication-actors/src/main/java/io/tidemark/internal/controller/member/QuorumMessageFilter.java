package io.tidemark.internal.controller.member;

import static java.util.concurrent.TimeUnit.MINUTES;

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
import org.jspecify.annotations.Nullable;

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
      Consumer<A> respond,
      Consumer<Expectation> respondOutdated,
      Consumer<String> reject) {}

  private static final long WARNING_INTERVAL_NANOS = MINUTES.toNanos(1);

  private final ControllerReplicaComponents components;
  private final QuorumMember member;
  private final StaleDirectoryCheck staleDirectoryCheck;
  private final QuorumMemberIdentity identity;
  private final Consumer<QuorumInput> quorum;

  /** The addresses of the configured voters that have rejected this node. */
  private final Set<String> rejectingVoters = new HashSet<>();

  /** The address of a peer that is configured as its own only voter; null if none is known. */
  private @Nullable String founderAddress;

  private boolean isOpen;
  private long nextWarningNanos;

  /** The highest generation above its own that this node has seen. */
  private long newerGeneration;

  /**
   * This node's metadata offset when it first saw that generation. It shows whether the node's own
   * quorum has committed anything since.
   */
  private long offsetAtNewerGeneration;

  QuorumMessageFilter(
      ControllerReplicaComponents components,
      Supplier<MetadataImage> image,
      Consumer<QuorumInput> quorum) {
    this.components = components;
    this.member = components.member();
    this.staleDirectoryCheck = components.staleDirectoryCheck();
    this.identity = new QuorumMemberIdentity(components, image);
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
    if (!isOpen
        && components.quorum().log() != null
        && staleDirectoryCheck.expectationOf(null).isPresent()) {
      isOpen = true;
      sendHelloToVoters(components.quorum().voters());
    }
  }

  /**
   * Checks another member's request for the metadata log, such as a fetch, and passes it to the
   * quorum if it is accepted.
   */
  public void handleReplicaRequest(ReplicaRequest<?> request, Sender<ReplicaResponse> sender) {
    filterRequest(
        staleDirectoryCheck.checkRequest(sender.identity().generation(), request),
        sender,
        token -> new QuorumInput.RequestReceived(token, request));
  }

  /**
   * Checks a vote request, and passes it to the quorum if it is accepted.
   *
   * @param expected the generation and the minimum log end offset that the candidate expects of
   *     this node's directory
   */
  public void handleVoteRequest(
      VoteRequest request, Expectation expected, Sender<VoteResponse> sender) {
    filterRequest(
        staleDirectoryCheck.checkOwnDirectory(expected),
        sender,
        token -> new QuorumInput.VoteRequestReceived(token, request));
  }

  /**
   * Checks a hello request, with which members discover each other, and passes it to the quorum if
   * it is accepted.
   */
  public void handleHello(HelloRequest hello, Sender<HelloResponse> sender) {
    // Only an invitation in generation 0 shows that this node belongs to the sender's cluster.
    // After a forced recovery, a cluster also invites former addresses, which may have been reused.
    NodeIdentity peer = sender.identity();
    if (member.isOnlyConfiguredVoter()
        && hello.invites()
        && peer.generation() == 0
        && peer.listsVoter(member.address())) {
      handleClaim(peer);
    }
    filterRequest(
        staleDirectoryCheck.checkGeneration(sender.identity().generation()),
        sender,
        token -> new QuorumInput.HelloRequestReceived(token, hello));
  }

  /** Checks and delivers a one-way message from a peer. */
  public void handleMessage(NodeIdentity from, QuorumInput message) {
    if (isOpen && admitPeer(from, false, reason -> {})) {
      deliver(from, message);
    }
  }

  /** Checks and delivers a peer's response to a request of this node. */
  public void handleResponse(NodeIdentity from, QuorumInput response) {
    if (admitPeer(from, true, reason -> {})
        && !components.quorum().isConfirmationByNonVoter(response, from.directory())) {
      if (response instanceof QuorumInput.HelloResponseReceived it
          && leadsWithOwnId(it.response())) {
        components
            .directory()
            .reportDuplicateBrokerId(
                "broker %s is already running at %s; use another id for this one"
                    .formatted(member.brokerId(), from.address()));
      }
      deliver(from, response);
    }
  }

  /**
   * Returns whether the responding node leads the quorum, and has the same broker ID as this new
   * node. The controller cannot report that conflict, because a member never follows a leader with
   * its own ID.
   */
  private boolean leadsWithOwnId(HelloResponse other) {
    return components.directory().clusterId() == null
        && other.id() == member.brokerId()
        && other.leaderId() == member.brokerId()
        && !other.directoryId().equals(member.directoryId())
        && !other.address().equals(member.address());
  }

  /** Handles a peer's reply that this node's generation or data directory is outdated. */
  public void handleOutdated(NodeIdentity from, Expectation expected) {
    if (admitPeer(from, true, reason -> {})) {
      updateDirectory(staleDirectoryCheck.checkOwnDirectory(expected));
    }
  }

  /**
   * Handles a peer's rejection of this node. The peer may be an unrelated node that has reused a
   * stopped voter's address, so this node gives up only if at least half of its configured voters
   * reject it.
   */
  public void handleRejection(NodeIdentity peer, String reason) {
    warnRateLimited("is rejected by the node at " + peer.address() + ": " + reason);
    ClusterIdentityCheck identityCheck = identity.identityCheck();
    if (!identityCheck.isQuorumHealthy()
        && !isOnlyVoter()
        && identityCheck.sharesMostVotersWith(peer)
        && member.voterAddresses().contains(peer.address())
        && rejectingVoters.add(peer.address())
        && 2 * rejectingVoters.size() >= member.voterAddresses().size()
        && !canOutvoteRejecting()) {
      components.directory().reportRejectedByVoters(reason);
    }
  }

  /**
   * Returns whether the rejecting nodes are a minority of the actual voters. The settings may list
   * only the cluster's first node, which could have lost its disk and formed another cluster.
   */
  private boolean canOutvoteRejecting() {
    List<String> voterAddresses =
        components.quorum().voters().stream().map(Voter::address).toList();
    boolean votersMatchDeployment =
        voterAddresses.contains(member.address()) || voterAddresses.containsAll(rejectingVoters);
    return votersMatchDeployment
        && 2 * voterAddresses.stream().filter(rejectingVoters::contains).count()
            < voterAddresses.size();
  }

  /**
   * Checks a peer's identity, and returns whether its message may be processed.
   *
   * @param isResponse whether the message responds to a request of this node
   * @param onRejection receives the reason if the peer is rejected permanently
   */
  private boolean admitPeer(NodeIdentity peer, boolean isResponse, Consumer<String> onRejection) {
    var rejection = identity.checkPeer(peer, isResponse);
    if (member.isOnlyConfiguredVoter() && peer.voters().equals(self().voters())) {
      handleClaim(peer);
    }
    if (rejection.isEmpty() && peer.voters().size() == 1 && peer.listsVoter(peer.address())) {
      founderAddress = peer.address();
    } else if (rejection.isEmpty() && peer.address().equals(founderAddress)) {
      founderAddress = null;
    }
    if (rejection.isPresent() && rejection.get().isPermanent()) {
      warnRateLimited("ignores another node, and goes on: " + rejection.get().reason());
      onRejection.accept(rejection.get().reason());
    } else if (rejection.isEmpty() && isResponse) {
      rejectingVoters.clear();
    } else if (isResponse && identity.isUndecided()) {
      warnRateLimited(
          "waits for more of its voters, because %s. To join that cluster, use its tidemark.controller.voters"
              .formatted(rejection.get().reason()));
    }
    return rejection.isEmpty();
  }

  /**
   * Tells the quorum that this node, if it has no cluster ID yet, belongs to the peer's existing
   * cluster. A node that has lost its disk could otherwise form a second cluster.
   */
  private void handleClaim(NodeIdentity peer) {
    if (self().cluster() == null && peer.cluster() != null) {
      quorum.accept(new QuorumInput.ExistingClusterFound(peer.address()));
    }
  }

  private void warnRateLimited(String event) {
    if (components.port().now() >= nextWarningNanos) {
      nextWarningNanos = components.port().now() + WARNING_INTERVAL_NANOS;
      components.port().reportWarning("Node " + member.brokerId() + " " + event);
    }
  }

  /**
   * Passes a message to the quorum if its sender has the same generation. A newer generation may
   * make this node update its data directory instead.
   */
  private void deliver(NodeIdentity from, QuorumInput input) {
    StaleDirectoryCheck.Verdict verdict = staleDirectoryCheck.checkGeneration(from.generation());
    if (verdict instanceof StaleDirectoryCheck.Accept) {
      // Learn a moved leader's address here. Its announcements keep postponing the timeout after
      // which this member would ask for the address.
      if (input instanceof QuorumInput.BeginEpochReceived
          && !from.address().equals(components.quorum().addressOf(from.id()))) {
        quorum.accept(new QuorumInput.AddressChanged(from.id(), from.directory(), from.address()));
      }
      quorum.accept(input);
    } else {
      updateDirectory(verdict);
    }
  }

  /**
   * Passes a request to the quorum if both the sender's identity and the check for stale
   * directories allow it. Otherwise the request is rejected or dropped.
   */
  private void filterRequest(
      StaleDirectoryCheck.Verdict verdict, Sender<?> sender, LongFunction<QuorumInput> input) {
    if (!isOpen || !admitPeer(sender.identity(), false, sender.reject())) {
      return;
    }
    if (verdict instanceof StaleDirectoryCheck.Reject rejection) {
      sender.respondOutdated().accept(rejection.expected());
    } else if (verdict instanceof StaleDirectoryCheck.Accept
        && !components.quorum().isInputQueueFull()) {
      quorum.accept(input.apply(components.pending().register(sender.respond())));
    } else {
      updateDirectory(verdict);
    }
  }

  /**
   * Stores a newer generation, or restarts the node with a new directory ID, if the verdict
   * requires it.
   */
  private void updateDirectory(StaleDirectoryCheck.Verdict verdict) {
    if (verdict instanceof StaleDirectoryCheck.Adopt adopt) {
      components.directory().adoptGeneration(adopt.generation());
    } else if (verdict instanceof StaleDirectoryCheck.Renew renew
        && isOpen
        && (renew.generation() == components.directory().generation()
            || shouldJoinGeneration(renew.generation()))) {
      components.directory().renewDirectoryId(renew.generation(), renew.reason());
      components.port().stop("its directory " + renew.reason());
    }
  }

  /**
   * Returns whether this node should abandon its quorum for a newer generation. A commit in its own
   * quorum proves that the majority was never lost. The decision to stay is stored on disk, because
   * each restart briefly looks like a lost majority.
   */
  private boolean shouldJoinGeneration(long generation) {
    if (generation > newerGeneration) {
      newerGeneration = generation;
      offsetAtNewerGeneration = identity.progressOffset();
    }
    if (identity.progressOffset() > offsetAtNewerGeneration
        || generation <= components.directory().rejectedGeneration()) {
      String reason =
          "another node has had a forced recovery, but this node's voters still have their majority. The two sides now run apart. Stop the nodes of the wrong side, and start them with empty directories";
      warnRateLimited("refuses generation " + generation + ": " + reason);
      components.directory().rejectGeneration(generation, reason);
      return false;
    }
    return !identity.identityCheck().isQuorumHealthy() && !isOnlyVoter();
  }

  private boolean isOnlyVoter() {
    List<Voter> voters = components.quorum().voters();
    return voters.size() == 1 && voters.get(0).directoryId().equals(member.directoryId());
  }

  /**
   * Sends one of the quorum's messages to another member. A vote request also says what this node
   * expects of the voter's directory, so that a rolled-back voter does not vote.
   */
  void send(QuorumEffect.Message effect) {
    ControllerPort.Network network = components.network();
    switch (effect) {
      case QuorumEffect.SendVoteRequest vote ->
          staleDirectoryCheck
              .expectationOf(vote.request().voterDirectory())
              .ifPresent(
                  expected ->
                      sendToMember(
                          vote.to(),
                          address -> network.sendVoteRequest(address, vote.request(), expected)));
      case QuorumEffect.SendBeginEpoch begin ->
          sendToMember(
              begin.to(), address -> network.sendBeginQuorumEpoch(address, begin.message()));
      case QuorumEffect.SendEndEpoch end ->
          sendToMember(end.to(), address -> network.sendEndQuorumEpoch(address, end.message()));
      case QuorumEffect.SendHello hello -> sendHello(hello.address(), hello.request());
    }
  }

  /**
   * Passes the member's address to the callback, or drops the message if the address is unknown.
   */
  void sendToMember(int memberId, Consumer<String> send) {
    Optional.ofNullable(components.quorum().addressOf(memberId)).ifPresent(send);
  }

  /**
   * Sends a hello request to the other voters at startup, so that this node learns of a newer
   * generation before its first election.
   */
  private void sendHelloToVoters(List<Voter> voters) {
    Stream.concat(member.voterAddresses().stream(), voters.stream().map(Voter::address))
        .filter(address -> !voters.isEmpty() && !address.equals(member.address()))
        .distinct()
        .forEach(address -> sendHello(address, false));
  }

  /**
   * Sends hello requests to absent nodes that might not find the controller themselves, for example
   * after a forced recovery.
   */
  void sendHelloToAbsentNodes(long nowNanos) {
    boolean seeksFounder = founderAddress != null && components.directory().generation() == 0;
    staleDirectoryCheck
        .pollAddressesToContact(
            nowNanos, seeksFounder ? List.of(founderAddress) : member.voterAddresses())
        .forEach(address -> sendHello(address, true));
  }

  private void sendHello(String address, boolean invites) {
    var hello =
        new HelloRequest(member.brokerId(), member.directoryId(), member.address(), false, invites);
    sendHello(address, hello);
  }

  private void sendHello(String address, HelloRequest hello) {
    if (mayBeRecoveredCopy()) {
      warnRateLimited(
          "invites no other node, because it has a new address after a forced recovery. If it has moved, name %s in tidemark.controller.voters on all nodes. If it is a copy, use 'tidemark quorum fork'"
              .formatted(member.address()));
    } else {
      components.network().sendHello(address, hello);
    }
  }

  /**
   * Returns whether this node may be a clone on which a forced recovery was run. It must then
   * contact nobody: a peer with outdated metadata would take it for a real survivor, and carry its
   * generation into the original cluster.
   */
  private boolean mayBeRecoveredCopy() {
    return components.directory().generation() > 0
        && isOnlyVoter()
        && !components.quorum().voters().get(0).address().equals(member.address())
        && !member.voterAddresses().contains(member.address());
  }
}
