/*
 * A model of the messages between a leader and a follower of an internal topic, whose leader pushes
 * records: it sends them as further responses to an earlier fetch, while it is still writing them.
 * Fetches, responses and pushes can be late, lost, repeated or reordered, while leaders change,
 * followers truncate, and replicas restart. partition.pml explains the language, and covers the ISR
 * and elections. docs/internals/verification.md#the-models explains how both models are compared
 * with the code.
 *
 * The partition has two replicas and a min ISR of 1, so a leader can commit without a follower that
 * has been fenced. The controller elects any member of the ISR, at any moment.
 *
 * The model leaves out:
 *  - A third replica, a follower's return to the ISR, new broker epochs, and damaged disks.
 *  - Error responses, which are all lost here, and fetches that wait at the leader. A fetch can
 *    arrive twice instead: first to acknowledge records, and later to get a response.
 *  - The limits in bytes on pushes. A response has at most one record.
 *  - Writes in flight other than appends. Truncations and the start of an epoch are durable at once.
 *  - Time, liveness, unclean elections and the optional features that partition.pml leaves out.
 *
 * The model assumes that a restarted leader never resumes its epoch, and that a response never
 * reaches a restarted replica, because the response is addressed to the replica's previous actor.
 */

/* ---------- Parameters, which Spin's option -D overrides ---------- */

#ifndef MAX_RECORDS
#define MAX_RECORDS 3
#endif

/*
 * A fault is a change of the leader, a restart, a fencing, or a fetch that is overtaken by a later
 * one. Responses and pushes can be lost and reordered any number of times.
 */
#ifndef MAX_FAULTS
#define MAX_FAULTS 2
#endif

/* How many responses and pushes can be in the network, and in a follower's buffer, at a time. */
#define MAX_IN_TRANSIT 2
#define MAX_BUFFERED 2

#include "logs.pml"

#define NOBODY 2
#define other(id) (1 - (id))
#define max(a, b) ((a) > (b) -> (a) : (b))

/* ---------- Messages ---------- */

/*
 * A response carries the request ID of a fetch. A follower only compares that ID with those of its
 * own fetches, so the model stores the ID's age instead, which keeps the number of states finite.
 */
#define NONE 0                /* there is no such message */
#define LAST 1                /* the follower's last fetch */
#define EARLIER 2             /* an earlier fetch since its last truncation or change of role */
#define OBSOLETE 3            /* a fetch from before that */
#define BEFORE_RESTART 4

typedef Fetch {
  byte age;
  byte sender;
  byte leaderEpoch;
  byte fetchOffset;
  byte lastFetchedEpoch;
  byte ackOffset;             /* below fetchOffset if the follower fetches ahead of its disk */
  bool offsetsOnly
}

typedef Response {
  byte age;
  byte receiver;
  byte highWatermark;
  bool isDiverging;
  /* The record, or NO_EPOCH for none. If isDiverging, the leader's end of the common epoch. */
  byte batchEpoch;
  byte position
}

inline setFetch(fetch, newAge, from, epoch, start, lastEpoch, stored, withoutRecords) {
  fetch.age = newAge;
  fetch.sender = from;
  fetch.leaderEpoch = epoch;
  fetch.fetchOffset = start;
  fetch.lastFetchedEpoch = lastEpoch;
  fetch.ackOffset = stored;
  fetch.offsetsOnly = withoutRecords
}

inline setResponse(response, newAge, to, announced, diverges, newEpoch, newPosition) {
  response.age = newAge;
  response.receiver = to;
  response.highWatermark = announced;
  response.isDiverging = diverges;
  response.batchEpoch = newEpoch;
  response.position = newPosition
}

#define clearFetch(fetch) setFetch(fetch, NONE, 0, 0, 0, 0, 0, false)
#define clearResponse(response) setResponse(response, NONE, 0, 0, false, 0, 0)
#define copyFetch(to, from) setFetch(to, from.age, from.sender, from.leaderEpoch, \
    from.fetchOffset, from.lastFetchedEpoch, from.ackOffset, from.offsetsOnly)
#define copyResponse(to, from) setResponse(to, from.age, from.receiver, from.highWatermark, \
    from.isDiverging, from.batchEpoch, from.position)

/* ---------- State ---------- */

#define IDLE 0
#define LEADER 1
#define FOLLOWER 2

typedef Replica {
  /* The log, including an append in flight. */
  byte log[MAX_RECORDS];
  byte endOffset;
  byte latestEpoch;
  byte durableEnd;
  byte durableEpoch;
  byte highWatermark;

  /* The role, which comes from metadata that may be outdated. */
  byte role;
  byte knownEpoch;
  byte knownLeader = NOBODY;
  byte knownFenced = NOBODY;

  /* Only for a leader (FollowerProgress, PushWindow). */
  byte acknowledged;
  byte keptFetch;             /* the age of the fetch that pushes respond to, or NONE */
  byte pushedEnd;
  bool hasUnsentHighWatermark;

  /* Only for a follower (FetchScheduler, FollowerHighWatermark, CatchUpThrottle). */
  Fetch lastFetch;
  bool awaitsResponse;
  bool isUrgent;              /* the last fetch may not wait at the leader */
  bool needsOffsets;
  byte leaderHighWatermark;
  Response deferred;

  /* Only for a follower (PushedRecordBuffer). */
  byte bufferedCount;
  byte bufferedEpoch[MAX_BUFFERED];
  byte bufferedOffset[MAX_BUFFERED];
  byte sentEnd;
  byte pushedHighWatermark
}
Replica replicas[2];

#define isWriting(id) (replicas[id].durableEnd < replicas[id].endOffset)
#define endsInKnownEpoch(id) (replicas[id].durableEpoch == replicas[id].knownEpoch)

/* The controller. The ISR consists of the replicas that are not fenced. */
byte leader = 0;
byte leaderEpoch = 1;
byte fenced = NOBODY;

/* The network. A follower's last fetch is not stored here, because it can arrive at any time. */
Response network[MAX_IN_TRANSIT];
byte inTransit;
Fetch lateFetch;

/* History that the protocol cannot see. Only the bounds and invariants use it. */
byte committedLog[MAX_RECORDS];
byte committedEnd;
byte recordCount;
byte faultCount;
bool truncatedBelowHighWatermark;
bool loweredHighWatermark;
bool rejectedRecord;

/* Temporary variables. They are "hidden" from the state, and mean nothing between actions. */
hidden byte each, slot, offset, limit, commonEpoch, commonEnd, ownEpoch, ownEnd, mayBePush;
hidden Response received;

/* ---------- Invariants ---------- */

hidden byte isrIsComplete, onlyCommittedRecordsAreVisible, acknowledgedRecordsAreDurable;

inline checkInvariants() {
  for (each : 0 .. 1) {
    /* Find the first committed record that is not on this replica's disk. */
    offset = 0;
    do
    :: (offset < min(committedEnd, replicas[each].durableEnd)
        && replicas[each].log[offset] == committedLog[offset]) -> offset++
    :: else -> break
    od;
    isrIsComplete = (offset == committedEnd || each == fenced);
    onlyCommittedRecordsAreVisible = (replicas[each].highWatermark <= offset);
    assert(isrIsComplete);
    assert(onlyCommittedRecordsAreVisible);

    /* What a leader counts as acknowledged is on its follower's disk. */
    for (offset : 0 .. replicas[each].acknowledged - 1) {
      acknowledgedRecordsAreDurable = (offset < replicas[other(each)].durableEnd
          && replicas[other(each)].log[offset] == replicas[each].log[offset]);
      assert(acknowledgedRecordsAreDurable)
    }
  }
  assert(!truncatedBelowHighWatermark);
  assert(!loweredHighWatermark);
  /* A real follower would report the leader's response as damaged, and stop fetching for a while. */
  assert(!rejectedRecord)
}

/* A new leader may know only an older high watermark, so a follower's can fall after an election. */
inline setHighWatermark(id, value) {
  loweredHighWatermark =
      (loweredHighWatermark || (value < replicas[id].highWatermark && endsInKnownEpoch(id)));
  replicas[id].highWatermark = value
}

/* ---------- The network ---------- */

/* Sends a leader's response, which is lost if the network is full. */
inline respond(id, fetchAge, diverges, sentEpoch, sentPosition) {
  if
  :: inTransit < MAX_IN_TRANSIT ->
     setResponse(network[inTransit], fetchAge, other(id), replicas[id].highWatermark, diverges,
         sentEpoch, sentPosition);
     inTransit++
  :: else
  fi
}

inline removeResponse(index) {
  inTransit--;
  for (slot : index .. inTransit - 1) {
    copyResponse(network[slot], network[slot + 1])
  }
  clearResponse(network[inTransit])
}

#define raiseAge(age, newAge) age = (age == NONE -> NONE : max(age, newAge))

/* Updates the age of this replica's request IDs, wherever they are. */
inline ageRequestIds(id, newAge) {
  for (slot : 0 .. inTransit - 1) {
    raiseAge(network[slot].age, (network[slot].receiver == id -> newAge : LAST))
  }
  raiseAge(lateFetch.age, (lateFetch.sender == id -> newAge : LAST));
  raiseAge(replicas[other(id)].keptFetch, newAge)
}

/* ---------- The leader (LeaderCore, PushWindow) ---------- */

#define hasFollowerInIsr(id) (replicas[id].knownFenced == NOBODY)
#define mayPush(id) (replicas[id].keptFetch != NONE && hasFollowerInIsr(id))

/* The follower may have a pushed record before the leader's own disk has it. */
inline advanceHighWatermark(id) {
  limit = replicas[id].durableEnd;
  limit = (hasFollowerInIsr(id) -> min(limit, replicas[id].acknowledged) : limit);
  if
  :: limit > replicas[id].highWatermark ->
     setHighWatermark(id, limit);
     replicas[id].hasUnsentHighWatermark = true
  :: else
  fi;
  for (offset : committedEnd .. replicas[id].highWatermark - 1) {
    committedLog[offset] = replicas[id].log[offset];
    committedEnd++
  }
}

/* Sends the high watermark, and a record unless its epoch is NO_EPOCH. */
inline sendRecord(id, answeredAge, recordEpoch, recordOffset) {
  respond(id, answeredAge, false, recordEpoch, recordOffset);
  replicas[id].hasUnsentHighWatermark = false
}

/* Pushes the append in flight if the follower was sent all records before it. */
inline pushAppend(id) {
  if
  :: isWriting(id) && mayPush(id) && replicas[id].pushedEnd == replicas[id].durableEnd ->
     replicas[id].pushedEnd = replicas[id].endOffset;
     sendRecord(id, replicas[id].keptFetch, replicas[id].latestEpoch, replicas[id].durableEnd)
  :: else
  fi
}

/* Counts a fetch from a matching log as an acknowledgement, and responds with the next record. */
inline serveFetch(id, request) {
  replicas[id].acknowledged = request.ackOffset;
  advanceHighWatermark(id);
  replicas[id].keptFetch = (request.lastFetchedEpoch == replicas[id].knownEpoch
      && hasFollowerInIsr(id) && !request.offsetsOnly -> request.age : NONE);
  replicas[id].pushedEnd = max(replicas[id].pushedEnd, request.fetchOffset);

  /* Only an in-sync follower gets the append in flight, and only if it has all other records. */
  limit = (hasFollowerInIsr(id) && request.fetchOffset >= replicas[id].durableEnd
      -> replicas[id].endOffset : replicas[id].durableEnd);
  if
  :: request.fetchOffset < limit && !request.offsetsOnly ->
     replicas[id].pushedEnd = (request.fetchOffset == replicas[id].pushedEnd
         -> limit : min(replicas[id].pushedEnd, limit));
     sendRecord(id, request.age, replicas[id].log[request.fetchOffset], request.fetchOffset)
  :: else -> sendRecord(id, request.age, NO_EPOCH, 0)
  fi;
  pushAppend(id)
}

inline handleFetch(id, arrived) {
  findEndOfEpoch(id, arrived.lastFetchedEpoch, commonEpoch, commonEnd);
  if
  :: replicas[id].role == LEADER && arrived.leaderEpoch == replicas[id].knownEpoch ->
     if
     :: commonEnd < arrived.fetchOffset || commonEpoch < arrived.lastFetchedEpoch ->
        respond(id, arrived.age, true, commonEpoch, commonEnd)
     :: else -> serveFetch(id, arrived)
     fi
  :: else
  fi
}

/* ---------- The follower (FollowerCore, FetchScheduler, PushedRecordBuffer) ---------- */

#define hasMissingRecords(id) \
    (replicas[id].bufferedCount == 0 && replicas[id].durableEnd < replicas[id].sentEnd)

/* Sends or repeats the last fetch. It asks for what follows the append in flight, if there is one. */
inline attemptFetch(id) {
  setFetch(replicas[id].lastFetch, LAST, id, replicas[id].knownEpoch,
      replicas[id].endOffset, replicas[id].latestEpoch,
      /* ackOffset= */ replicas[id].durableEnd, replicas[id].needsOffsets);
  replicas[id].isUrgent = (isWriting(id) || replicas[id].needsOffsets || hasMissingRecords(id));
  replicas[id].awaitsResponse = true
}

inline sendNewFetch(id) {
  ageRequestIds(id, EARLIER);
  attemptFetch(id)
}

inline followLeader(id) {
  limit = min(replicas[id].leaderHighWatermark, replicas[id].durableEnd);
  setHighWatermark(id, limit)
}

inline clearBuffer(id) {
  replicas[id].bufferedCount = 0;
  for (slot : 0 .. MAX_BUFFERED - 1) {
    replicas[id].bufferedEpoch[slot] = NO_EPOCH;
    replicas[id].bufferedOffset[slot] = 0
  }
}

inline forgetPushes(id) {
  ageRequestIds(id, OBSOLETE);
  clearBuffer(id);
  replicas[id].sentEnd = 0;
  replicas[id].pushedHighWatermark = 0
}

inline markAsDurable(id) {
  replicas[id].durableEnd = replicas[id].endOffset;
  replicas[id].durableEpoch = replicas[id].latestEpoch
}

/* Appends a record if it continues the log (FollowerLogRules). */
inline validateAndAppend(id, recordEpoch, recordOffset) {
  if
  :: (recordOffset == replicas[id].endOffset
      && replicas[id].latestEpoch <= recordEpoch && recordEpoch <= replicas[id].knownEpoch) ->
     append(id, recordEpoch)
  :: else -> rejectedRecord = true
  fi
}

/* Completes the last fetch. A push that has overtaken its response had a newer high watermark. */
inline completeFetch(id, announcedHighWatermark) {
  replicas[id].awaitsResponse = false;
  replicas[id].needsOffsets = false;
  replicas[id].leaderHighWatermark = max(announcedHighWatermark, replicas[id].pushedHighWatermark);
  if
  :: !isWriting(id) ->
     followLeader(id);
     replicas[id].sentEnd = (replicas[id].isUrgent -> 0 : replicas[id].sentEnd);
     sendNewFetch(id)
  /* A follower that lacks further committed records fetches them while it writes. */
  :: isWriting(id) && replicas[id].endOffset < replicas[id].leaderHighWatermark -> sendNewFetch(id)
  :: else
  fi
}

/* Applies the response to the last fetch. */
inline applyReceived(id) {
  if
  :: received.isDiverging ->
     findTruncationOffset(id, received.batchEpoch, received.position);
     truncatedBelowHighWatermark = (ownEnd < replicas[id].highWatermark);
     truncate(id, ownEnd);
     markAsDurable(id);
     replicas[id].leaderHighWatermark = replicas[id].highWatermark;
     forgetPushes(id);
     attemptFetch(id)
  :: else ->
     if
     :: received.batchEpoch != NO_EPOCH -> validateAndAppend(id, received.batchEpoch, received.position)
     :: else
     fi;
     completeFetch(id, received.highWatermark)
  fi
}

/* Appends the buffered records that continue the log, or fetches again if a push was lost. */
inline applyPushedRecords(id) {
  if
  :: !isWriting(id) ->
     for (each : 0 .. replicas[id].bufferedCount - 1) {
       if
       :: replicas[id].bufferedOffset[each] == replicas[id].endOffset ->
          validateAndAppend(id, replicas[id].bufferedEpoch[each], replicas[id].bufferedOffset[each])
       :: else
       fi
     }
     clearBuffer(id);
     if
     :: isWriting(id) -> completeFetch(id, replicas[id].pushedHighWatermark)
     :: !isWriting(id) && hasMissingRecords(id) && !replicas[id].isUrgent -> sendNewFetch(id)
     :: else
     fi
  :: else
  fi
}

#define answersLastFetch(response) (response.age == LAST)

/* Only a log that ends in the leader's epoch is sure to be a prefix of the leader's log. */
#define countsAsPush(response, inKnownEpoch) \
    (!response.isDiverging && (response.age <= EARLIER && inKnownEpoch))

#define hasRecord(response) (response.batchEpoch != NO_EPOCH && !response.isDiverging)

/* A push has the ID of a fetch, and may overtake the actual response to that fetch. */
#define leavesGap(id) (mayBePush && received.position > replicas[id].lastFetch.fetchOffset)

inline handlePush(id) {
  if
  :: hasRecord(received) ->
     replicas[id].bufferedEpoch[replicas[id].bufferedCount] = received.batchEpoch;
     replicas[id].bufferedOffset[replicas[id].bufferedCount] = received.position;
     replicas[id].bufferedCount++
  :: else
  fi;
  replicas[id].leaderHighWatermark =
      max(replicas[id].leaderHighWatermark, replicas[id].pushedHighWatermark);
  followLeader(id);
  applyPushedRecords(id)
}

inline handleReceived(id) {
  mayBePush = countsAsPush(received, endsInKnownEpoch(id));
  if
  :: mayBePush ->
     replicas[id].sentEnd =
         max(replicas[id].sentEnd, (hasRecord(received) -> received.position + 1 : 0));
     replicas[id].pushedHighWatermark = max(replicas[id].pushedHighWatermark, received.highWatermark)
  :: else
  fi;
  if
  :: (answersLastFetch(received) && replicas[id].awaitsResponse
      && replicas[id].deferred.age == NONE && !leavesGap(id)) ->
     if
     :: isWriting(id) -> copyResponse(replicas[id].deferred, received)
     :: else -> applyReceived(id)
     fi
  :: else ->
     if
     :: mayBePush -> handlePush(id)
     :: else
     fi
  fi
}

/* The next fetch acknowledges the append, unless the follower has already fetched ahead. */
inline finishFollowerAppend(id) {
  replicas[id].durableEnd = replicas[id].endOffset;
  followLeader(id);
  markAsDurable(id);
  if
  :: !replicas[id].awaitsResponse -> sendNewFetch(id)
  :: replicas[id].deferred.age != NONE ->
     copyResponse(received, replicas[id].deferred);
     clearResponse(replicas[id].deferred);
     applyReceived(id)
  :: else
  fi;
  applyPushedRecords(id)
}

/* ---------- Roles (ReplicaCore) ---------- */

inline endRole(id) {
  replicas[id].role = IDLE;
  replicas[id].acknowledged = 0;
  replicas[id].keptFetch = NONE;
  replicas[id].pushedEnd = 0;
  replicas[id].hasUnsentHighWatermark = false;
  clearFetch(replicas[id].lastFetch);
  replicas[id].awaitsResponse = false;
  replicas[id].isUrgent = false;
  replicas[id].needsOffsets = false;
  replicas[id].leaderHighWatermark = 0;
  clearResponse(replicas[id].deferred);
  forgetPushes(id)
}

/* A role begins only when the previous role's append is durable. */
inline maybeBeginRole(id) {
  if
  :: !isWriting(id) && replicas[id].knownLeader == id ->
     replicas[id].role = LEADER;
     replicas[id].latestEpoch = replicas[id].knownEpoch;
     markAsDurable(id);
     advanceHighWatermark(id)
  :: !isWriting(id) && replicas[id].knownLeader != id ->
     replicas[id].role = FOLLOWER;
     replicas[id].leaderHighWatermark = replicas[id].highWatermark;
     replicas[id].needsOffsets = (replicas[id].knownFenced == id);
     attemptFetch(id)
  :: else
  fi
}

inline learnMetadata(id) {
  replicas[id].knownFenced = fenced;
  if
  :: replicas[id].knownEpoch != leaderEpoch ->
     endRole(id);
     replicas[id].knownEpoch = leaderEpoch;
     replicas[id].knownLeader = leader;
     maybeBeginRole(id)
  :: else ->
     if
     :: replicas[id].role == LEADER -> advanceHighWatermark(id)
     :: replicas[id].role == FOLLOWER -> replicas[id].needsOffsets = true
     :: else
     fi
  fi
}

/* The replica loses its memory, and with it the append in flight. */
inline restart(id) {
  endRole(id);
  ageRequestIds(id, BEFORE_RESTART);
  truncate(id, replicas[id].durableEnd);
  replicas[id].latestEpoch = replicas[id].durableEpoch;
  replicas[id].knownEpoch = NO_EPOCH;
  replicas[id].knownLeader = NOBODY;
  replicas[id].knownFenced = NOBODY;
  leader = (leader == id -> NOBODY : leader)
}

/* ---------- Actions ---------- */

#include "push-states.pml"
#include "actions.pml"

#define self _pid
#define mayFail (faultCount < MAX_FAULTS)

/* An action that waits until the search has discarded useless responses (see push-states.pml). */
#define STEP(name, weight, condition) ACTION(name, weight, !hasUselessResponse && (condition))

active [2] proctype broker() {
  do
  /* A replica learns of a new leader epoch, or that the follower has left the ISR. */
  :: STEP("LEARN", 50, leader != NOBODY
         && (replicas[self].knownEpoch != leaderEpoch || replicas[self].knownFenced != fenced))
       learnMetadata(self)
     END

  /* A leader, which may have been replaced, begins to write a record, and pushes it. */
  :: STEP("PRODUCE", 30, replicas[self].role == LEADER && !isWriting(self)
         && recordCount < MAX_RECORDS)
       recordCount++;
       append(self, replicas[self].knownEpoch);
       pushAppend(self)
     END

  /* A replica's append becomes durable. */
  :: STEP("FLUSH", (replicas[self].role == LEADER -> 20 : 50), isWriting(self))
       if
       :: replicas[self].role == LEADER -> markAsDurable(self); advanceHighWatermark(self)
       :: replicas[self].role == FOLLOWER -> finishFollowerAppend(self)
       :: else -> markAsDurable(self); maybeBeginRole(self)
       fi
     END

  /* A leader pushes its high watermark, because a read is waiting for it. */
  :: STEP("PUSH_HIGH_WATERMARK", 60, mayPush(self) && replicas[self].hasUnsentHighWatermark)
       sendRecord(self, replicas[self].keptFetch, NO_EPOCH, 0)
     END

  /* A follower's last fetch arrives at the other replica. This can happen any number of times. */
  :: STEP("FETCH", 50, replicas[self].role == FOLLOWER)
       handleFetch(other(self), replicas[self].lastFetch)
     END

  /* A follower's fetch times out, and is repeated with the same request ID. */
  :: STEP("RETRY_FETCH", 12, replicas[self].role == FOLLOWER && !isWriting(self))
       attemptFetch(self)
     END

  /* The network holds back a copy of a follower's last fetch. */
  :: STEP("DELAY_FETCH", 25, mayFail && replicas[self].role == FOLLOWER && lateFetch.age == NONE)
       faultCount++;
       copyFetch(lateFetch, replicas[self].lastFetch)
     END

  /* The delayed fetch arrives, whatever has happened to its sender since. */
  :: STEP("LATE_FETCH", 12, lateFetch.age != NONE && lateFetch.sender == self)
       handleFetch(other(self), lateFetch);
       clearFetch(lateFetch)
     END

  /* The controller elects a member of the ISR, which may be the previous leader. */
  :: STEP("ELECT", (leader == NOBODY -> 60 : 4), self != fenced && (leader == NOBODY || mayFail))
       faultCount = faultCount + (leader != NOBODY);
       leader = self;
       leaderEpoch++
     END

  /* The controller removes the follower from the ISR. The follower carries on. */
  :: STEP("FENCE", 1, mayFail && fenced == NOBODY && leader == other(self))
       faultCount++;
       fenced = self
     END

  /* A replica crashes and starts again. If it was the leader, the partition needs an election. */
  :: STEP("RESTART", 3, mayFail)
       faultCount++;
       restart(self)
     END
  od
}

/* There is one process for each place in the network. */
#define place (_pid - 2)

active [MAX_IN_TRANSIT] proctype transit() {
  do
  /* A response or push arrives, in any order. */
  :: STEP("RECEIVE", 60, place < inTransit
         && replicas[network[place].receiver].bufferedCount < MAX_BUFFERED)
       copyResponse(received, network[place]);
       removeResponse(place);
       if
       :: replicas[received.receiver].role == FOLLOWER && received.age != BEFORE_RESTART ->
          handleReceived(received.receiver)
       :: else
       fi
     END

  /* A response or push is lost. */
  :: ACTION("LOSE", 12, place < inTransit && (!hasUselessResponse || isUseless(place)))
       removeResponse(place)
     END

#ifdef WALK_STEPS
  /* A random walk continues if the die allows no action. */
  :: d_step { timeout && stepCount < WALK_STEPS -> rollDie }
#endif
  od
}
