package io.tidemark.client.internal.core.session;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.client.internal.core.session.PartitionRequestSender.InFlightRequest;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.CommandTimeouts;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.OpenSession;
import io.tidemark.internal.protocol.replica.SessionRequest.RunCommands;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.protocol.replica.SessionResponse.Opened;
import io.tidemark.internal.protocol.replica.SessionResponse.Replied;
import io.tidemark.internal.retry.Backoff;
import io.tidemark.internal.retry.RoundPacer;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sends a client's commands, in order and in batches, to the state machines or the replicated
 * journal of one partition.
 *
 * <p>A retry must not run a command twice. The queue therefore opens a session with the leader and
 * gives each command a sequence number, which stays the same in every retry (M5, M7).
 *
 * <p>Invariant: a command that was sent in one session is never sent in another, where the leader
 * could not recognize it. If the session expires, such commands fail with an unknown outcome.
 */
final class CommandQueue {

  private static final int MAX_REQUEST_BYTES = 128 << 10;
  private static final long NO_SESSION = -1;

  /** How long an idle client waits before it acknowledges large replies with an empty request. */
  private static final long ACKNOWLEDGE_DELAY_NANOS = MILLISECONDS.toNanos(500);

  /** A request whose response has not been handled yet, with the number of commands in it. */
  private static final class SentBatch {
    private @Nullable InFlightRequest inFlightRequest;
    private int commandCount;

    /**
     * The response, which is held here until the responses to all earlier requests have been
     * handled.
     */
    private @Nullable SessionResponse response;

    InFlightRequest inFlightRequest() {
      if (inFlightRequest == null) {
        throw new IllegalStateException("no response is handled while its request is being sent");
      }
      return inFlightRequest;
    }
  }

  private final PartitionRequestSender sender;
  private final RoundPacer pacer;
  private final AdmissionControl admission;
  private final long secret;
  private final long sessionTimeoutNanos;

  /**
   * The queued commands in order. A command that fails after it was sent keeps its place until the
   * earlier ones are removed, because its index determines its sequence number.
   */
  private final List<PendingOperation> commands = new ArrayList<>();

  private final Deque<SentBatch> sentBatches = new ArrayDeque<>();

  /**
   * How many commands at the head of the queue have been given a sequence number by being sent.
   * After a rewind, this can exceed the number of commands in {@link #sentBatches}.
   */
  private int sequencedCount;

  private int inFlightCount;

  /** The sequence number of the command at the head of the queue. */
  private long firstSequenceNumber;

  private long sessionId = NO_SESSION;

  /**
   * When the latest successful request was first sent. The leader has renewed the session at some
   * later time.
   */
  private long sessionRenewedAt;

  private long nextSendAt;
  private long addedCount;

  /**
   * The size of the replies since the last request without commands. Replicas keep a reply for
   * retries until the client acknowledges it.
   */
  private long replyBytes;

  /**
   * Limits how often timed-out commands are skipped. Skipping cancels the requests in flight, so
   * without a backoff, continuous timeouts would keep any response from arriving.
   */
  private final Backoff skipBackoff = new Backoff(MILLISECONDS.toNanos(250), SECONDS.toNanos(8));

  private long nextSkipAt = Long.MIN_VALUE;

  CommandQueue(
      PartitionRequestSender sender,
      AdmissionControl admission,
      long secret,
      long sessionTimeoutNanos) {
    this.sender = sender;
    this.pacer = new RoundPacer(sender.pacing);
    this.admission = admission;
    this.secret = secret;
    this.sessionTimeoutNanos = sessionTimeoutNanos;
  }

  int size() {
    return commands.size();
  }

  /**
   * Queues a command, unless admission control rejects it.
   *
   * @param totalQueued the number of operations in all queues of this client
   */
  void add(PendingOperation command, int totalQueued) {
    admission.recordArrival(commands.size(), totalQueued);
    if (command.rejectIfOverloaded(admission, commands.size(), sender.now())) {
      return;
    }
    command.orderAfter(addedCount++);
    commands.add(command);
  }

  boolean isEmpty() {
    return commands.isEmpty();
  }

  /** Returns whether some commands are in flight, and others have not been sent. */
  boolean waitsBehindRequest() {
    return inFlightCount > 0 && commands.size() > inFlightCount;
  }

  /** Returns how many commands have ever been added to this queue. */
  long addedCount() {
    return addedCount;
  }

  /**
   * Returns how many of the commands ever added precede the oldest one that is still queued.
   * Linearizable queries use this count to wait for earlier commands.
   */
  long completedCount() {
    return commands.isEmpty() ? addedCount : commands.get(0).precedingCommands();
  }

  /**
   * Sends as many queued commands as pacing allows. It opens a session first if there is none, and
   * sends an empty request to keep an idle session alive.
   */
  void send(long now) {
    boolean shouldAcknowledge =
        replyBytes > SessionRequest.IDLE_REPLY_BYTES
            && now - sessionRenewedAt >= ACKNOWLEDGE_DELAY_NANOS;
    boolean needsKeepAlive =
        sessionId != NO_SESSION
            && (shouldAcknowledge || now - sessionRenewedAt >= sessionTimeoutNanos / 4);
    boolean hasNothingToSend = commands.size() == inFlightCount && !needsKeepAlive;
    if (hasNothingToSend || now < nextSendAt || !sender.hasLeader()) {
      return;
    }
    // After a long idle time, check the session with an empty request first. Commands that are sent
    // in an expired session would fail with an unknown outcome.
    boolean mayHaveExpired =
        sequencedCount == 0 && now - sessionRenewedAt >= sessionTimeoutNanos / 2;
    if (sessionId == NO_SESSION || mayHaveExpired || commands.isEmpty()) {
      if (sentBatches.isEmpty()) {
        replyBytes = 0;
        if (sessionId == NO_SESSION) {
          sendToLeader(new OpenSession(sender.partition, secret), 0);
        } else {
          sendCommands(List.of());
        }
      }
      return;
    }
    while (inFlightCount < commands.size()
        && pacer.tryStart(commands.size() - inFlightCount, hasFullBatch(), now)) {
      sendCommands(prepareNextBatch());
    }
  }

  /**
   * Estimates whether the unsent commands fill a request, assuming that all are as large as the
   * newest.
   */
  private boolean hasFullBatch() {
    long bytesPerCommand = commands.get(commands.size() - 1).operation.body().remaining();
    return bytesPerCommand * (commands.size() - inFlightCount) >= MAX_REQUEST_BYTES;
  }

  /**
   * Returns the bodies of as many unsent commands as fit into one request, and counts an attempt
   * for each of them.
   */
  private List<ByteBuffer> prepareNextBatch() {
    List<ByteBuffer> bodies = new ArrayList<>();
    int remainingBytes = Math.min(MAX_REQUEST_BYTES, sender.maxOperationBytes());
    for (int i = inFlightCount;
        i < commands.size() && bodies.size() < LengthPrefixedList.MAX_COUNT;
        i++) {
      PendingOperation command = commands.get(i);
      remainingBytes -= LengthPrefixedList.encodedSizeOf(command.operation.body());
      if (remainingBytes < 0 && !bodies.isEmpty()) {
        break;
      }
      command.recordAttempt();
      bodies.add(command.operation.body());
    }
    return bodies;
  }

  private void sendCommands(List<ByteBuffer> bodies) {
    CommandTimeouts timeouts =
        CommandTimeouts.of(
            bodies.size(),
            it -> commands.get(inFlightCount + it).nanosLeftToStart(admission, sender.now()));
    SessionRequest request =
        new RunCommands(
            sender.partition,
            sessionId,
            secret,
            firstSequenceNumber + inFlightCount,
            firstSequenceNumber,
            timeouts,
            LengthPrefixedList.join(bodies));
    sendToLeader(request, bodies.size());
  }

  private void sendToLeader(SessionRequest request, int commandCount) {
    SentBatch batch = new SentBatch();
    batch.commandCount = commandCount;
    inFlightCount += batch.commandCount;
    sequencedCount = Math.max(sequencedCount, inFlightCount);
    sentBatches.add(batch);
    batch.inFlightRequest =
        sender.send(
            sender.leader(),
            request,
            (inFlightRequest, response) -> {
              batch.response = response;
              handleResponsesInOrder();
            });
  }

  /**
   * Handles the received responses in the order of their requests, up to the first request that has
   * no response yet.
   */
  private void handleResponsesInOrder() {
    while (!sentBatches.isEmpty()) {
      SessionResponse response = sentBatches.element().response;
      if (response == null) {
        return;
      }
      handleResponse(sentBatches.remove(), response);
    }
  }

  /**
   * Completes the commands that a response has replies for, and resends the others. If the session
   * has expired, the commands that were sent in it fail. Any other permanent error fails all queued
   * commands.
   */
  private void handleResponse(SentBatch batch, SessionResponse response) {
    ErrorCode error = response.error();
    if (error == ErrorCode.NONE) {
      skipBackoff.reset();
      nextSkipAt = Long.MIN_VALUE;
      sessionRenewedAt = Math.max(sessionRenewedAt, batch.inFlightRequest().firstSentAt);
      if (response instanceof Opened opened) {
        sessionId = opened.session();
      }
      replyBytes += response.replies().remaining();
      List<ByteBuffer> replies = LengthPrefixedList.split(response.replies());
      for (int i = 0; i < replies.size(); i++) {
        completeCommand(commands.get(i), replies.get(i), batch, response);
      }
      removeFirst(replies.size());
      pacer.completeRound(
          batch.inFlightRequest().firstSentAt,
          replies.size(),
          commands.size() - inFlightCount,
          sender.now());
      if (replies.size() < batch.commandCount) {
        pacer.markReceiverBusy(sender.now());
        rewind();
      }
    } else if (error == ErrorCode.SESSION_EXPIRED) {
      commands.subList(0, sequencedCount).forEach(it -> it.fail(error, response.message()));
      removeFirst(sequencedCount);
      rewind();
      sessionId = NO_SESSION;
      firstSequenceNumber = 0;
    } else if (error.isRetriable()) {
      rewind();
      nextSendAt = sender.now() + sender.backoffNanos();
    } else {
      if (batch.inFlightRequest().attempts() == 1) {
        // The request was sent only once and was rejected, so this attempt cannot have run the
        // commands.
        commands.subList(0, batch.commandCount).forEach(PendingOperation::retractAttempt);
      }
      failAll(error, response.message());
      if (batch.commandCount == 0) {
        // Otherwise, a rejected keep-alive would be due again immediately.
        sessionRenewedAt = sender.now();
      }
    }
  }

  /**
   * Delivers a command's reply. An empty reply means that the leader has skipped the command, which
   * therefore fails.
   */
  private void completeCommand(
      PendingOperation command, ByteBuffer reply, SentBatch batch, SessionResponse response) {
    long now = sender.now();
    if (reply.hasRemaining()) {
      admission.recordReply(
          command.waitedNanos(now), now - batch.inFlightRequest().firstSentAt, now);
      command.complete(reply, ((Replied) response).position());
    } else {
      command.failAsSkipped(admission.recordSkipped(now));
    }
  }

  /**
   * Removes commands from the head of the queue, and advances the first sequence number past those
   * that had one.
   */
  private void removeFirst(int count) {
    commands.subList(0, count).clear();
    int sequencedRemoved = Math.min(count, sequencedCount);
    firstSequenceNumber += sequencedRemoved;
    sequencedCount -= sequencedRemoved;
    inFlightCount = Math.max(0, inFlightCount - count);
  }

  /** Forgets the requests in flight. Their commands are sent again. */
  private void rewind() {
    sentBatches.forEach(it -> sender.cancel(it.inFlightRequest()));
    sentBatches.clear();
    pacer.abandonAllRounds();
    inFlightCount = 0;
  }

  /**
   * Sheds load and fails the commands that have timed out. Failed commands at the head of the queue
   * are removed, so that the next request acknowledges their sequence numbers. The leader can then
   * no longer run them, which keeps them from running after a later command.
   */
  void expire(long now) {
    int commandsAhead = sequencedCount;
    for (PendingOperation command : commands.subList(sequencedCount, commands.size())) {
      if (!command.rejectIfOverloaded(admission, commandsAhead, now)) {
        commandsAhead++;
      }
    }
    commands.forEach(it -> sender.expire(it, now));
    commands.subList(sequencedCount, commands.size()).removeIf(PendingOperation::isCompleted);
    int count = 0;
    while (count < sequencedCount && commands.get(count).isCompleted()) {
      count++;
    }
    if (count > 0 && (count >= inFlightCount || now >= nextSkipAt)) {
      nextSkipAt = now + skipBackoff.nextDelay();
      removeFirst(count);
      rewind();
    }
  }

  /** Returns when a batch that pacing has delayed is due, or {@code NEVER} if there is none. */
  long nextDeadline() {
    return pacer.nextDeadline(sender.now());
  }

  void failAll(ErrorCode error, String reason) {
    commands.forEach(it -> it.fail(error, reason));
    removeFirst(commands.size());
    rewind();
  }
}
