/*
 * Prints and compares the states of quorum.pml, and steers its random walks. This file has no rule
 * of the protocol.
 */

inline copyMessage(from, to) {
  to.kind = from.kind;
  to.sender = from.sender;
  to.receiver = from.receiver;
  to.senderEpoch = from.senderEpoch;
  to.senderDirectory = from.senderDirectory;
  to.receiverDirectory = from.receiverDirectory;
  to.leader = from.leader;
  to.logEpoch = from.logEpoch;
  to.logOffset = from.logOffset;
  to.leaderHighWatermark = from.leaderHighWatermark;
  to.newVoters = from.newVoters;
  to.isGranted = from.isGranted;
  to.isAwaited = from.isAwaited
}

/*
 * Members that have not taken part in any action are interchangeable, so an action may only involve
 * the first of them. Every run that this excludes is an allowed run with the members renumbered.
 */
byte usedMembers;
#define isNext (self <= usedMembers && peer <= max(usedMembers, self + 1))

inline beginAction() {
  usedMembers = max(usedMembers, max(self, peer) + 1);
  copyMessage(blank, request);
  copyMessage(blank, response);
  epochHasOneLeader = true;
  committedRecordsAreKept = true
}

inline printState() {
  if
  :: self == peer -> printf(" %d:", self)
  :: else -> printf(" %d>%d:", self, peer)
  fi;
  if
  :: request.kind == BEGIN_EPOCH || request.kind == END_EPOCH ->
     printf(" %e(epoch=%d leader=%d)", request.kind, request.senderEpoch, request.leader)
  :: request.kind == PRE_VOTE_REQUEST || request.kind == VOTE_REQUEST || request.kind == FETCH ->
     printf(" %e(epoch=%d end=%d@%d)", request.kind, request.senderEpoch, request.logEpoch, request.logOffset)
  :: else
  fi;
  if
  :: isVoteResponse(response) ->
     printf(" %e(granted=%d epoch=%d leader=%d)", response.kind, response.isGranted, response.senderEpoch, response.leader)
  :: response.kind == FENCED -> printf(" FENCED_LEADER_EPOCH(epoch=%d leader=%d)", response.senderEpoch, response.leader)
  :: response.kind == DIVERGING -> printf(" DIVERGING(end=%d@%d)", response.logEpoch, response.logOffset)
  :: response.kind == RECORDS -> printf(" RECORDS(record=%d hw=%d)", response.logEpoch, response.leaderHighWatermark)
  :: else
  fi;
  for (each : 0 .. MEMBERS - 1) {
    printf(" | epoch=%d voted=%d leader=%d log=", replicas[each].quorumEpoch, replicas[each].votedFor, knownLeader(each));
    for (offset : 0 .. replicas[each].endOffset - 1) {
      printf("%d,", replicas[each].log[offset])
    }
    printf(" latest=%d hw=%d voters=%d", replicas[each].latestEpoch, replicas[each].highWatermark, replicas[each].voters);
    if
    :: replicas[each].role == LEADER && hasCommittedInEpoch(each) -> printf(" active")
    :: else
    fi
  }
  printf("\n")
}

/* The search erases what no later action within the bounds can read. Traces keep these values. */
inline mergeEquivalentStates() {
  for (each : 0 .. MEMBERS - 1) {
    /* A member that knows the leader grants no vote in this epoch, whomever it has voted for. */
    replicas[each].votedFor = (replicas[each].storedLeader == NOBODY -> replicas[each].votedFor : NOBODY);
#if !PRE_VOTES
    replicas[each].hasFetched = false;
    replicas[each].suspectsLeader = false;
#endif
#if !FAILURES
    replicas[each].storedHighWatermark = 0;
    replicas[each].votersKnownFrom = 0;
#endif
    /* An acknowledgement of exactly the high watermark matters only for adding a voter. */
    if
    :: replicas[each].role == LEADER ->
       for (voter : 0 .. MEMBERS - 1) {
         if
         :: (replicas[each].acknowledged[voter] < replicas[each].highWatermark + (voterChangeCount == MAX_VOTER_CHANGES)
             || replicas[each].acknowledged[voter] == 0) ->
            replicas[each].acknowledged[voter] = 0;
            replicas[each].acknowledgedBy[voter] = 0
         :: else
         fi
       }
    :: else
    fi
  }
#if LATE_MESSAGES > 0
  /* A follower never awaits a completed fetch again, so its response is as good as lost. */
  for (each : 0 .. LATE_MESSAGES - 1) {
    if
    :: isFetchResponse(lateMessages[each]) && !lateMessages[each].isAwaited -> copyMessage(blank, lateMessages[each])
    :: else
    fi
  }
#endif
}

/* A random walk prefers the actions that make progress, so that it reaches long logs and many voter changes. */
#define isAnyLeader (replicas[0].role == LEADER || replicas[1].role == LEADER || replicas[2].role == LEADER \
    || replicas[MEMBERS - 1].role == LEADER)
#define electionWeight (isAnyLeader || isCampaigning(self) -> 9 : 25)
#define hasNothingToFetch (replicas[self].highWatermark == replicas[peer].endOffset)
#define fetchWeight (replicas[peer].role != LEADER || hasNothingToFetch -> 8 : 24)
#define voteRequestWeight (contains(replicas[self].answered, peer) -> 3 : 40)
#define announcementWeight (knownLeader(peer) == self && replicas[self].role == LEADER -> 3 : 22)
#define requestWeight (replicas[self].role == FOLLOWER -> fetchWeight \
    : (isCampaigning(self) -> voteRequestWeight : announcementWeight))
#define removalWeight (contains(replicas[self].voters, directoryOf(peer)) -> 10 : 40)
#define additionWeight (replicas[self].acknowledged[peer] >= replicas[self].highWatermark -> 24 : 6)
