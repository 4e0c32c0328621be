/*
 * A model of Tidemark's controller quorum, in Promela, the language of the model checker Spin.
 *
 * The quorum runs Kafka's variant of Raft, in which followers fetch from the leader, and a term is
 * called an epoch. Spin tries the actions at the end of this file in every order, and checks the
 * invariants after each action. docs/internals/verification.md#the-models explains how to run the
 * model, and how it is compared with the code. Each heading below names the classes whose rules
 * follow.
 *
 * A member's role determines its request to each peer: a candidate asks for a vote, a follower
 * fetches, and a leader announces the beginning or the end of its epoch. While that role lasts, the
 * request can arrive at any time, repeatedly or never, so it needs no place in the state. A message
 * that outlives its sender's state, and every delayed response, is kept in "lateMessages".
 *
 * The model leaves out:
 *  - Writes in flight. A vote, an append or a truncation is durable within its action, except that
 *    a crash can undo a leader's last append if that is not committed. push.pml has appends in
 *    flight for the shared replication code.
 *  - Time and liveness. Any timeout may expire at any moment, and nothing has to make progress. A
 *    leader that changes the voters takes all members for alive, where a real one may refuse.
 *  - Fetches that wait at the leader, and responses with more than one record.
 *  - Error responses that only make their receiver retry. They count as lost.
 *  - Late Hello messages, with which a member asks for the leader, and the Hello of a candidate.
 *  - Graceful shutdowns, failed logs, and reports that a voter's process has died.
 *  - Snapshots, the leadership check for leases, and reading metadata while the local disk hangs.
 *  - Forming the first quorum, forced recoveries, and disks that were rolled back, cloned or damaged.
 *
 * Promela in brief: "if" and "do" take any option ("::") whose first expression is true, "d_step"
 * makes a block atomic, "(c -> a : b)" is a conditional expression, and "inline" defines a macro.
 */

/* ---------- Parameters, which Spin's option -D overrides ---------- */

/* At most 4. All members are voters at first, so a voter is added only after a removal. */
#ifndef MEMBERS
#define MEMBERS 3
#endif

/* How often a member may stand for election, or move on from an epoch in which it has resigned. */
#ifndef MAX_ELECTIONS
#define MAX_ELECTIONS 2
#endif

/* The controller's records. Each leader also appends one record when it is elected. */
#ifndef MAX_APPENDS
#define MAX_APPENDS 1
#endif

#ifndef MAX_VOTER_CHANGES
#define MAX_VOTER_CHANGES 0
#endif

#ifndef MAX_LOST_DISKS
#define MAX_LOST_DISKS 0
#endif

/* How many late messages the network holds at a time. Their total number is not limited. */
#ifndef LATE_MESSAGES
#define LATE_MESSAGES 0
#endif

/*
 * Whether members crash, leaders resign and responses are lost, each any number of times. Requests
 * and late messages can always be lost.
 */
#ifndef FAILURES
#define FAILURES 1
#endif

/* Whether members exchange pre-votes. Otherwise every pre-vote counts as granted. */
#ifndef PRE_VOTES
#define PRE_VOTES 0
#endif

#define MAX_RECORDS (MAX_ELECTIONS + MAX_APPENDS + MAX_VOTER_CHANGES)

/* ---------- Members, directories and sets of them ---------- */

/*
 * A voter is identified by its data directory (KIP-853). Member i starts with directory i, and has
 * directory i + MEMBERS after it has lost its disk. Sets are bit masks.
 */
#define NOBODY 9
#define EMPTY 0
#define ALL ((1 << MEMBERS) - 1)
#define only(element) (1 << (element))
#define contains(set, element) (((set) >> (element)) & 1)
#define size(ids) (contains(ids, 0) + contains(ids, 1) + contains(ids, 2) + contains(ids, 3))
#define idsOf(directories) (((directories) | ((directories) >> MEMBERS)) & ALL)
#define directoryOf(id) ((id) + replicas[id].hasLostDisk * MEMBERS)
#define directoryIn(directories, id) (contains(directories, id) -> (id) : (id) + MEMBERS)
#define max(a, b) ((a) > (b) -> (a) : (b))

#include "logs.pml"

/* ---------- State ---------- */

mtype = { FORMING, UNATTACHED, PROSPECTIVE, CANDIDATE, LEADER, FOLLOWER, RESIGNED };

typedef Member {
  /* On disk. */
  bool hasLostDisk;
  byte quorumEpoch;
  byte votedFor = NOBODY;            /* a directory */
  byte storedLeader = NOBODY;
  byte log[MAX_RECORDS];             /* the epoch of each record */
  byte votersIn[MAX_RECORDS];        /* the new voters in a record that changes them, or EMPTY */
  byte initialVoters = ALL;          /* the voters before the first such record */
  byte votersKnownFrom;              /* the voters at lower offsets are forgotten */
  byte endOffset;
  byte latestEpoch;
  byte storedHighWatermark;          /* written only together with an append */

  /* In memory. */
  mtype role = UNATTACHED;
  byte highWatermark;
  byte voters = ALL;                 /* according to the whole log */
  byte committedVoters = ALL;        /* according to the log below the high watermark */

  /* Only while asking for votes or pre-votes: the IDs of the voters that have answered. */
  byte answered;
  byte granted;

  /* Only for a follower. */
  bool hasFetched;
  bool suspectsLeader;
  bool isFenced;

  /* Only for a leader: the offset and the directory in each member's last valid fetch. */
  byte acknowledged[MEMBERS];
  byte acknowledgedBy[MEMBERS];

  /* Only after a resignation. It is false if a crash has ended the leadership. */
  bool hasSentEndEpoch
}
Member replicas[MEMBERS];

mtype = {
  PRE_VOTE_REQUEST, VOTE_REQUEST, BEGIN_EPOCH, END_EPOCH, FETCH,   /* requests */
  PRE_VOTE_RESPONSE, VOTE_RESPONSE, FENCED, DIVERGING, RECORDS     /* responses */
};
#define NO_MESSAGE 0

typedef Message {
  mtype kind;
  byte sender;
  byte receiver;
  byte senderEpoch;
  byte senderDirectory;
  byte receiverDirectory;            /* the directory that the sender's voters name */
  byte leader;                       /* the leader that the sender knows */
  byte logEpoch;                     /* the sender's last epoch, the common epoch, or the record's */
  byte logOffset;                    /* the end of the sender's log, or of the common epoch */
  byte leaderHighWatermark;
  byte newVoters;                    /* the content of the record */
  byte isGranted;
  byte isAwaited                     /* it has the request ID of the follower's outstanding fetch */
}
#if LATE_MESSAGES > 0
Message lateMessages[LATE_MESSAGES];
byte nextLateSlot;
#endif

/* History that the protocol cannot see. Only the bounds and the invariants use it. */
bool hadLeader[MAX_ELECTIONS + 1];
byte committedLog[MAX_RECORDS];
byte committedInEpoch[MAX_RECORDS];  /* the first epoch whose leader has committed the record */
byte committedEnd;
byte electionCount, appendCount, voterChangeCount, lostDiskCount;

/* Temporary variables. They are "hidden" from the state, and mean nothing between actions. */
hidden Message request, response, blank;
hidden byte each, offset, voter, copies, target, adopted, changedVoters, isChangePending;
hidden byte commonEpoch, commonEnd, ownEpoch, ownEnd;

/* ---------- Invariants ---------- */

hidden byte epochHasOneLeader, leaderHasCommittedRecords, committedRecordsAreKept;
hidden byte onlyCommittedRecordsAreVisible;

/*
 * As in Raft, a commit binds the leaders of its own and all later epochs. The leader of an earlier
 * epoch may lack the record, but can no longer commit anything that contradicts it.
 */
#define isCommittedFor(id, at) ((at) < committedEnd && committedInEpoch[at] <= replicas[id].quorumEpoch)

inline checkInvariants() {
  for (each : 0 .. MEMBERS - 1) {
    /* Find the first committed record that this member lacks. */
    offset = 0;
    do
    :: offset < committedEnd && replicas[each].log[offset] == committedLog[offset] -> offset++
    :: else -> break
    od;
    leaderHasCommittedRecords = (replicas[each].role != LEADER || !isCommittedFor(each, offset));
    onlyCommittedRecordsAreVisible = (replicas[each].highWatermark <= offset);
    assert(leaderHasCommittedRecords);
    assert(onlyCommittedRecordsAreVisible)
  }
  assert(epochHasOneLeader);
  assert(committedRecordsAreKept)
}

inline observeElection(id) {
  epochHasOneLeader = !hadLeader[replicas[id].quorumEpoch];
  hadLeader[replicas[id].quorumEpoch] = true
}

inline observeCommit(id) {
  for (offset : 0 .. replicas[id].highWatermark - 1) {
    if
    :: offset == committedEnd ->
       committedLog[offset] = replicas[id].log[offset];
       committedInEpoch[offset] = replicas[id].quorumEpoch;
       committedEnd++
    :: else -> committedInEpoch[offset] = min(committedInEpoch[offset], replicas[id].quorumEpoch)
    fi
  }
}

inline observeTruncation(id, firstRemoved) {
  committedRecordsAreKept = (firstRemoved >= replicas[id].highWatermark
      && !(isCommittedFor(id, firstRemoved) && replicas[id].log[firstRemoved] == committedLog[firstRemoved]))
}

/* ---------- The voters in the log (VoterSets) ---------- */

#define voterIds(id) idsOf(replicas[id].voters)
#define isVoter(id) contains(replicas[id].voters, directoryOf(id))
#define isMajority(id, count) (2 * (count) > size(voterIds(id)))

/* A removed voter may be elected until it knows that its removal is committed. */
#define mayBeElected(id) contains(replicas[id].voters | replicas[id].committedVoters, directoryOf(id))

/* A set of voters applies as soon as its record is in the log, and until that record is truncated. */
inline refreshVoters(id) {
  replicas[id].voters = replicas[id].initialVoters;
  replicas[id].committedVoters = replicas[id].initialVoters;
#if MAX_VOTER_CHANGES > 0
  for (offset : 0 .. replicas[id].endOffset - 1) {
    if
    :: replicas[id].votersIn[offset] != EMPTY ->
       replicas[id].voters = replicas[id].votersIn[offset];
       replicas[id].committedVoters =
           (offset < replicas[id].highWatermark -> replicas[id].voters : replicas[id].committedVoters)
    :: else
    fi
  }
  /* A restart can lower the high watermark to an offset whose voters the member has forgotten. */
  replicas[id].committedVoters =
      (replicas[id].highWatermark < replicas[id].votersKnownFrom -> EMPTY : replicas[id].committedVoters)
#endif
}

/* An append also stores a high watermark, and forgets the voters before the last set below it. */
inline appendRecord(id, recordEpoch, recordVoters, knownHighWatermark) {
  replicas[id].votersIn[replicas[id].endOffset] = recordVoters;
  append(id, recordEpoch);
  replicas[id].storedHighWatermark = min(knownHighWatermark, replicas[id].endOffset);
#if MAX_VOTER_CHANGES > 0
  for (offset : replicas[id].votersKnownFrom .. replicas[id].storedHighWatermark - 1) {
    replicas[id].votersKnownFrom = (replicas[id].votersIn[offset] != EMPTY -> offset + 1 : replicas[id].votersKnownFrom)
  }
#endif
  refreshVoters(id)
}

inline truncateRecords(id, firstRemoved) {
  for (offset : firstRemoved .. replicas[id].endOffset - 1) {
    replicas[id].votersIn[offset] = EMPTY
  }
  truncate(id, firstRemoved)
}

/* ---------- Roles (RoleTransitions) ---------- */

#define knownLeader(id) \
    (replicas[id].role == LEADER || replicas[id].role == FOLLOWER -> replicas[id].storedLeader : NOBODY)
#define isCampaigning(id) (replicas[id].role == PROSPECTIVE || replicas[id].role == CANDIDATE)

/* Ends a follower's outstanding fetch, so that it ignores further responses to that fetch. */
inline completeFetch(id) {
#if LATE_MESSAGES > 0
  for (each : 0 .. LATE_MESSAGES - 1) {
    if
    :: (lateMessages[each].kind == FETCH -> lateMessages[each].sender : lateMessages[each].receiver) == id ->
       lateMessages[each].isAwaited = false
    :: else
    fi
  }
#endif
  skip
}

inline transitionTo(id, nextRole) {
  replicas[id].role = nextRole;
  replicas[id].answered = EMPTY;
  replicas[id].granted = EMPTY;
  replicas[id].hasFetched = false;
  replicas[id].suspectsLeader = false;
  replicas[id].isFenced = false;
  replicas[id].hasSentEndEpoch = false;
  for (each : 0 .. MEMBERS - 1) {
    replicas[id].acknowledged[each] = 0;
    replicas[id].acknowledgedBy[each] = 0
  }
  completeFetch(id)
}

inline storeVote(id, newEpoch, candidate, newLeader) {
  replicas[id].votedFor = candidate;
  replicas[id].storedLeader = newLeader;
  replicas[id].quorumEpoch = newEpoch
}

inline becomeUnattached(id, nextEpoch, vote) {
  transitionTo(id, UNATTACHED);
  storeVote(id, nextEpoch, vote, NOBODY)
}

/* A member that is no voter any more does not count its own vote. */
inline startTally(id, campaignRole) {
  transitionTo(id, campaignRole);
  replicas[id].granted = (isVoter(id) -> only(id) : EMPTY)
}

inline becomeCandidate(id) {
  startTally(id, CANDIDATE);
  storeVote(id, replicas[id].quorumEpoch + 1, directoryOf(id), NOBODY)
}

/* A majority of pre-votes makes a candidate, and a majority of votes makes a leader. */
inline advanceElection(id) {
  if
  :: replicas[id].role == PROSPECTIVE && isMajority(id, size(replicas[id].granted)) -> becomeCandidate(id)
  :: else
  fi;
  if
  :: replicas[id].role == CANDIDATE && isMajority(id, size(replicas[id].granted)) ->
     observeElection(id);
     transitionTo(id, LEADER);
     replicas[id].storedLeader = id;
     appendAsLeader(id, EMPTY)
  :: else
  fi
}

inline resign(id) {
  transitionTo(id, RESIGNED);
  replicas[id].hasSentEndEpoch = true
}

/* A restarted member has only its disk. If it was the leader, it does not continue to lead. */
inline restart(id) {
  transitionTo(id, (replicas[id].storedLeader == id -> RESIGNED
      : (replicas[id].storedLeader == NOBODY -> UNATTACHED : FOLLOWER)));
  replicas[id].highWatermark = replicas[id].storedHighWatermark;
  refreshVoters(id)
}

/*
 * A leader sends an append while it is still writing it, so a crash can lose a record that followers
 * have. The start of the epoch is durable by then, and remains the log's latest epoch.
 */
inline loseLastAppend(id) {
  ownEnd = replicas[id].endOffset - 1;
  truncateRecords(id, ownEnd);
  replicas[id].latestEpoch = replicas[id].quorumEpoch
}

/* An empty disk gets a new directory ID, and its member knows no voters (QuorumBootstrap). */
inline loseDisk(id) {
  transitionTo(id, FORMING);
  storeVote(id, NO_EPOCH, NOBODY, NOBODY);
  truncateRecords(id, 0);
  replicas[id].storedHighWatermark = 0;
  replicas[id].votersKnownFrom = 0;
  replicas[id].hasLostDisk = true;
  replicas[id].initialVoters = EMPTY;
  refreshVoters(id)
}

/* ---------- Elections (ElectionMessageHandler, VoteTally) ---------- */

#define isAddressedTo(id) (replicas[id].role != FORMING && request.receiverDirectory == directoryOf(id))
#define isCandidateUpToDate(id) (request.logEpoch > replicas[id].latestEpoch \
    || (request.logEpoch == replicas[id].latestEpoch && request.logOffset >= replicas[id].endOffset))
#define hasLiveLeader(id) (replicas[id].role == LEADER || (replicas[id].hasFetched && !replicas[id].suspectsLeader))

inline respond(id, responseKind) {
  response.kind = responseKind;
  response.sender = id;
  response.receiver = request.sender;
  response.senderEpoch = replicas[id].quorumEpoch;
  response.leader = knownLeader(id);
  response.isAwaited = request.isAwaited
}

/* A pre-vote changes nothing, and is denied while the leader works (KIP-996). */
inline handlePreVoteRequest(id) {
  response.isGranted =
      (request.senderEpoch >= replicas[id].quorumEpoch && !hasLiveLeader(id) && isCandidateUpToDate(id));
  respond(id, PRE_VOTE_RESPONSE)
}

inline handleVoteRequest(id) {
  if
  :: request.senderEpoch > replicas[id].quorumEpoch -> becomeUnattached(id, request.senderEpoch, NOBODY)
  :: else
  fi;
  response.isGranted = (request.senderEpoch == replicas[id].quorumEpoch
      && (replicas[id].votedFor == NOBODY || replicas[id].votedFor == request.senderDirectory)
      && replicas[id].storedLeader == NOBODY
      && isCandidateUpToDate(id));
  if
  :: response.isGranted && replicas[id].votedFor == NOBODY ->
     becomeUnattached(id, request.senderEpoch, request.senderDirectory)
  :: else
  fi;
  respond(id, VOTE_RESPONSE)
}

/* Learns of a newer epoch, or of this epoch's leader. An observer ignores an epoch without a leader. */
inline maybeAdoptEpoch(id, namedEpoch, namedLeader) {
  adopted = true;
  if
  :: namedLeader != NOBODY && namedLeader != id && namedEpoch > replicas[id].quorumEpoch ->
     transitionTo(id, FOLLOWER);
     storeVote(id, namedEpoch, NOBODY, namedLeader)
  :: (namedLeader != NOBODY && namedLeader != id && namedEpoch == replicas[id].quorumEpoch
      && (replicas[id].role == UNATTACHED || isCampaigning(id))) ->
     transitionTo(id, FOLLOWER);
     replicas[id].storedLeader = namedLeader
  :: (namedLeader == NOBODY || namedLeader == id) && namedEpoch > replicas[id].quorumEpoch && mayBeElected(id) ->
     becomeUnattached(id, namedEpoch, NOBODY)
  :: else -> adopted = false
  fi
}

#define isForCurrentElection(id) (response.kind == PRE_VOTE_RESPONSE -> replicas[id].role == PROSPECTIVE \
    : replicas[id].role == CANDIDATE && response.senderEpoch >= replicas[id].quorumEpoch)

/* Only a voter's first response counts. */
inline handleVoteResponse(id) {
  if
  :: isForCurrentElection(id) && contains(voterIds(id) & ~replicas[id].answered, response.sender) ->
     replicas[id].answered = replicas[id].answered | only(response.sender);
     if
     :: response.isGranted && response.senderEpoch <= replicas[id].quorumEpoch ->
        replicas[id].granted = replicas[id].granted | only(response.sender)
     :: (!response.isGranted && replicas[id].role == PROSPECTIVE
         && response.leader != NOBODY && response.senderEpoch < replicas[id].quorumEpoch) ->
        /* This member can never follow that leader, so it forces the quorum into a newer epoch. */
        becomeCandidate(id)
     :: !response.isGranted && response.senderEpoch >= replicas[id].quorumEpoch ->
        maybeAdoptEpoch(id, response.senderEpoch, response.leader)
     :: else
     fi;
     advanceElection(id)
  :: else
  fi
}

inline handleEndEpoch(id) {
  if
  :: request.senderEpoch > replicas[id].quorumEpoch && mayBeElected(id) ->
     becomeUnattached(id, request.senderEpoch, NOBODY)
  :: else ->
     replicas[id].suspectsLeader = (replicas[id].suspectsLeader || (replicas[id].role == FOLLOWER
         && request.senderEpoch >= replicas[id].quorumEpoch && request.leader == replicas[id].storedLeader))
  fi
}

/* ---------- The leader (QuorumLeader, LeaderCore, MajorityCommitRule, VoterChangeHandler) ---------- */

#define isOfOwnEpoch(id, at) (replicas[id].log[at] == replicas[id].quorumEpoch)
#define hasCommittedInEpoch(id) (epochBefore(id, replicas[id].highWatermark) == replicas[id].quorumEpoch)
#define hasCopy(id, other, at) (other == id -> contains(voterIds(id), id) \
    : replicas[id].acknowledged[other] > at && contains(replicas[id].voters, replicas[id].acknowledgedBy[other]))

/* The log is committed up to a record of the leader's own epoch that a majority of the voters has. */
inline advanceHighWatermark(id) {
  for (offset : replicas[id].highWatermark .. replicas[id].endOffset - 1) {
    copies = 0;
    for (voter : 0 .. MEMBERS - 1) { copies = copies + hasCopy(id, voter, offset) }
    if
    :: isMajority(id, copies) && isOfOwnEpoch(id, offset) -> replicas[id].highWatermark = offset + 1
    :: else
    fi
  }
  observeCommit(id);
  refreshVoters(id)
}

/* A leader that has removed itself leads until that removal is committed. */
inline resignIfRemoved(id) {
  findPendingChange(id);
  if
  :: !isChangePending && !contains(voterIds(id), id) -> resign(id)
  :: else
  fi
}

inline findPendingChange(id) {
  isChangePending = false;
  for (offset : replicas[id].highWatermark .. replicas[id].endOffset - 1) {
    isChangePending = (isChangePending || replicas[id].votersIn[offset] != EMPTY)
  }
}

inline appendAsLeader(id, content) {
  appendRecord(id, replicas[id].quorumEpoch, content, replicas[id].highWatermark);
  advanceHighWatermark(id);
  resignIfRemoved(id)
}

/* The voters change one at a time, and only after the leader has committed in its own epoch. */
inline changeVoters(id, isValid) {
  findPendingChange(id);
  if
  :: isValid && hasCommittedInEpoch(id) && !isChangePending ->
     voterChangeCount++;
     appendAsLeader(id, changedVoters)
  :: else
  fi
}

inline removeVoter(id, removed) {
  changedVoters = replicas[id].voters & ~only(directoryIn(replicas[id].voters, removed));
  changeVoters(id, (changedVoters != EMPTY))
}

/* A new voter must have caught up, and an earlier directory of its member must have been removed. */
inline addVoter(id, added) {
  changedVoters = replicas[id].voters | only(directoryOf(added));
  changeVoters(id, (!contains(voterIds(id), added)
      && replicas[id].acknowledgedBy[added] == directoryOf(added)
      && replicas[id].acknowledged[added] >= replicas[id].highWatermark))
}

inline handleFetch(id) {
  if
  :: request.senderEpoch < replicas[id].quorumEpoch -> respond(id, FENCED)
  :: request.senderEpoch == replicas[id].quorumEpoch && replicas[id].role == LEADER ->
     findEndOfEpoch(id, request.logEpoch, commonEpoch, commonEnd);
     if
     :: commonEpoch < request.logEpoch || commonEnd < request.logOffset ->
        /* The logs diverge, so the fetch acknowledges nothing. */
        respond(id, DIVERGING);
        response.logEpoch = commonEpoch;
        response.logOffset = commonEnd
     :: else ->
        replicas[id].acknowledged[request.sender] = request.logOffset;
        replicas[id].acknowledgedBy[request.sender] = request.senderDirectory;
        advanceHighWatermark(id);
        respond(id, RECORDS);
        response.leaderHighWatermark = replicas[id].highWatermark;
        if
        :: request.logOffset < replicas[id].endOffset ->
           response.logEpoch = replicas[id].log[request.logOffset];
           response.newVoters = replicas[id].votersIn[request.logOffset]
        :: else
        fi;
        resignIfRemoved(id)
     fi
  :: else
  fi
}

/* ---------- The follower (QuorumFollower, FollowerCore, DivergenceResolver) ---------- */

inline handleFetchResponse(id) {
  completeFetch(id);
  if
  :: response.kind == FENCED ->
     maybeAdoptEpoch(id, response.senderEpoch, response.leader);
     replicas[id].isFenced = !adopted;
     replicas[id].hasFetched = false
  :: response.kind == DIVERGING ->
     /* It can take several fetches to find the last common record (KIP-279). */
     replicas[id].hasFetched = true;
     findTruncationOffset(id, response.logEpoch, response.logOffset);
     observeTruncation(id, ownEnd);
     truncateRecords(id, ownEnd)
  :: response.kind == RECORDS ->
     replicas[id].hasFetched = true;
     if
     :: response.logEpoch != NO_EPOCH ->
        appendRecord(id, response.logEpoch, response.newVoters, response.leaderHighWatermark)
     :: else
     fi;
     replicas[id].highWatermark =
         max(replicas[id].highWatermark, min(response.leaderHighWatermark, replicas[id].endOffset))
  fi;
  refreshVoters(id)
}

/* ---------- Sending and receiving (QuorumCore) ---------- */

/*
 * A member that cannot be elected asks another member for the leader, or first for the voters. If
 * that leader's epoch is older than its own, it makes the leader stand for election again.
 */
inline sayHello(id, other) {
  replicas[id].hasFetched = false;
  target = knownLeader(other);
  if
  :: replicas[id].role == FORMING ->
     transitionTo(id, UNATTACHED);
     replicas[id].initialVoters = replicas[other].voters;
     refreshVoters(id)
  :: else ->
     maybeAdoptEpoch(id, replicas[other].quorumEpoch, target);
     if
     :: (replicas[other].quorumEpoch < replicas[id].quorumEpoch && knownLeader(id) == NOBODY
         && target != id && contains(voterIds(other), target)) ->
        request.kind = END_EPOCH;
        request.senderEpoch = replicas[id].quorumEpoch;
        request.receiverDirectory = directoryIn(replicas[other].voters, target);
        request.leader = NOBODY;
        if
        :: isAddressedTo(target) -> handleEndEpoch(target)
        :: else
        fi
     :: else
     fi
  fi
}

/* A follower sends requests to its leader, and the other roles send them to all voters. */
#define hasRequest(id, other) (replicas[id].role == FOLLOWER \
    -> other == replicas[id].storedLeader && !replicas[id].isFenced \
    : contains(voterIds(id), other) && (isCampaigning(id) || replicas[id].role == LEADER || replicas[id].hasSentEndEpoch))

inline createRequest(id, other) {
  request.sender = id;
  request.receiver = other;
  request.senderEpoch = replicas[id].quorumEpoch;
  if
  :: replicas[id].role == LEADER || replicas[id].role == RESIGNED ->
     request.kind = (replicas[id].role == LEADER -> BEGIN_EPOCH : END_EPOCH);
     request.leader = id
  :: else ->
     request.kind = (replicas[id].role == FOLLOWER -> FETCH
         : (replicas[id].role == CANDIDATE -> VOTE_REQUEST : PRE_VOTE_REQUEST));
     request.senderDirectory = directoryOf(id);
     request.logEpoch = replicas[id].latestEpoch;
     request.logOffset = replicas[id].endOffset
  fi;
  if
  :: request.kind == FETCH -> request.isAwaited = true
  :: else -> request.receiverDirectory = directoryIn(replicas[id].voters, other)
  fi
}

inline deliverRequest() {
  target = request.receiver;
  if
  :: request.kind == PRE_VOTE_REQUEST && isAddressedTo(target) -> handlePreVoteRequest(target)
  :: request.kind == VOTE_REQUEST && isAddressedTo(target) -> handleVoteRequest(target)
  :: request.kind == BEGIN_EPOCH && isAddressedTo(target) -> maybeAdoptEpoch(target, request.senderEpoch, request.leader)
  :: request.kind == END_EPOCH && isAddressedTo(target) -> handleEndEpoch(target)
  :: request.kind == FETCH -> handleFetch(target)
  :: else
  fi
}

#define isFetchResponse(message) (message.kind == FENCED || message.kind == DIVERGING || message.kind == RECORDS)
#define isVoteResponse(message) (message.kind == PRE_VOTE_RESPONSE || message.kind == VOTE_RESPONSE)

inline deliverResponse() {
  target = response.receiver;
  if
  :: isVoteResponse(response) -> handleVoteResponse(target)
  :: isFetchResponse(response) && replicas[target].role == FOLLOWER && response.isAwaited -> handleFetchResponse(target)
  :: else
  fi
}

/* A new late message replaces the oldest one, which is thereby lost. */
inline delay(delayed) {
  copyMessage(delayed, lateMessages[nextLateSlot]);
  nextLateSlot = (nextLateSlot + 1) % LATE_MESSAGES
}

/* ---------- Actions ---------- */

#include "quorum-states.pml"
#include "actions.pml"

#define mayStandForElection (electionCount < MAX_ELECTIONS && mayBeElected(self) \
    && replicas[self].role != LEADER && replicas[self].role != RESIGNED)
#define mayChangeVoters (replicas[self].role == LEADER && voterChangeCount < MAX_VOTER_CHANGES)
#define expectsResponse (replicas[self].role != LEADER && replicas[self].role != RESIGNED)

/* What a member does by itself. */
active [MEMBERS] proctype member() {
  byte self = _pid;
  byte peer = _pid;
  do
#if PRE_VOTES
  /* A member's timeout expires, and it asks for pre-votes. */
  :: ACTION("TIME_OUT", electionWeight, isNext && mayStandForElection)
       electionCount++;
       startTally(self, PROSPECTIVE);
       advanceElection(self)
     END
#endif

#if !PRE_VOTES || defined(WALK_STEPS)
  /*
   * The same, but all voters grant their pre-votes at once, whatever their state. A late pre-vote
   * still counts, so safety must not depend on the conditions for granting one.
   */
  :: ACTION("CAMPAIGN", electionWeight, isNext && mayStandForElection)
       electionCount++;
       becomeCandidate(self);
       advanceElection(self)
     END
#endif

  /* A leader, which may have been replaced, appends a record of the controller. */
  :: ACTION("APPEND", 16, replicas[self].role == LEADER && appendCount < MAX_APPENDS)
       appendCount++;
       appendAsLeader(self, EMPTY)
     END

#if FAILURES
  /* A leader resigns, for example because it no longer hears from a majority. */
  :: ACTION("RESIGN", 12, replicas[self].role == LEADER && voterIds(self) != only(self))
       resign(self)
     END

  /* A member crashes and starts again. */
  :: ACTION("RESTART", 5, isNext && replicas[self].role != FORMING)
       restart(self)
     END

  /* A leader crashes before its last append is durable, and starts again. */
  :: ACTION("LOSE_APPEND", 14, replicas[self].role == LEADER && replicas[self].highWatermark < replicas[self].endOffset)
       loseLastAppend(self);
       restart(self)
     END
#endif

  /* The timeout of a former leader expires, and it moves on to the next epoch. */
  :: ACTION("LEAVE_EPOCH", 20, replicas[self].role == RESIGNED && electionCount < MAX_ELECTIONS)
       electionCount++;
       becomeUnattached(self, replicas[self].quorumEpoch + 1, NOBODY)
     END

#if MAX_VOTER_CHANGES > 0
  /* A leader is asked to remove itself from the voters. */
  :: ACTION("REMOVE_SELF", 15, mayChangeVoters && isVoter(self))
       removeVoter(self, self)
     END
#endif

#if MAX_LOST_DISKS > 0
  /* A member crashes, and returns with an empty disk. */
  :: ACTION("LOSE_DISK", 2, isNext && !replicas[self].hasLostDisk && lostDiskCount < MAX_LOST_DISKS)
       lostDiskCount++;
       loseDisk(self)
     END
#endif

#ifdef WALK_STEPS
  /* A random walk continues if the die allows no action. */
  :: d_step { timeout && stepCount < WALK_STEPS -> rollDie }
#endif
  od
}

/* What a member does with one of its peers. There is a process for each such pair. */
active [MEMBERS * (MEMBERS - 1)] proctype link() {
  byte self = _pid % MEMBERS;
  byte peer = (_pid + _pid / MEMBERS) % MEMBERS;
  do
  /* The member's request arrives, and so does the response, if there is one. */
  :: ACTION("EXCHANGE", requestWeight, isNext && hasRequest(self, peer))
       createRequest(self, peer);
       deliverRequest();
       deliverResponse()
     END

#if FAILURES
  /* The request arrives, and its response is lost. */
  :: ACTION("LOSE_RESPONSE", 10, isNext && hasRequest(self, peer) && expectsResponse)
       createRequest(self, peer);
       deliverRequest()
     END
#endif

#if LATE_MESSAGES > 0
  /* The request arrives, and its response stays in the network. */
  :: ACTION("DELAY_RESPONSE", 12, isNext && hasRequest(self, peer) && expectsResponse)
       createRequest(self, peer);
       deliverRequest();
       delay(response)
     END

  /* The request stays in the network. */
  :: ACTION("DELAY_REQUEST", 6, isNext && hasRequest(self, peer))
       createRequest(self, peer);
       delay(request)
     END
#endif

#if MAX_VOTER_CHANGES > 0 || MAX_LOST_DISKS > 0
  /* The timeout of a member that cannot be elected expires, and the peer answers its Hello. */
  :: ACTION("HELLO", 15, isNext && !mayBeElected(self) && expectsResponse && replicas[peer].role != FORMING)
       sayHello(self, peer)
     END
#endif

#if MAX_VOTER_CHANGES > 0
  /* A leader is asked to remove the peer from the voters. */
  :: ACTION("REMOVE_VOTER", removalWeight, isNext && mayChangeVoters && contains(voterIds(self), peer))
       removeVoter(self, peer)
     END

  /* A leader is asked to add the peer's current directory to the voters. */
  :: ACTION("ADD_VOTER", additionWeight, mayChangeVoters && !contains(replicas[self].voters, directoryOf(peer)))
       addVoter(self, peer)
     END
#endif
  od
}

#if LATE_MESSAGES > 0
#define isLateResponse (isVoteResponse(lateMessages[self]) || isFetchResponse(lateMessages[self]))
#define isLateRequest (lateMessages[self].kind != NO_MESSAGE && !isLateResponse)

/* There is a process for each late message. The message stays in the network, and can arrive again. */
active [LATE_MESSAGES] proctype network() {
  byte self = _pid - MEMBERS * MEMBERS;
  byte peer = _pid - MEMBERS * MEMBERS;
  do
  /* A late request arrives, and so does the response, if there is one. */
  :: ACTION("LATE_EXCHANGE", 8, isLateRequest)
       copyMessage(lateMessages[self], request);
       deliverRequest();
       deliverResponse()
     END

  /* A late request arrives, and its response is lost. */
  :: ACTION("LATE_REQUEST", 3, isLateRequest)
       copyMessage(lateMessages[self], request);
       deliverRequest()
     END

  :: ACTION("LATE_RESPONSE", 15, isLateResponse)
       copyMessage(lateMessages[self], response);
       deliverResponse()
     END
  od
}
#endif
