/*
 * The operations on a replica's log that all models use. A record is represented by its leader
 * epoch, which identifies it at its offset.
 */

#define NO_EPOCH 0
#define min(a, b) ((a) < (b) -> (a) : (b))
#define epochBefore(id, end) ((end) > 0 -> replicas[id].log[(end) - 1] : NO_EPOCH)

inline append(id, epoch) {
  replicas[id].log[replicas[id].endOffset] = epoch;
  replicas[id].latestEpoch = epoch;
  replicas[id].endOffset++
}

inline truncate(id, newEnd) {
  replicas[id].endOffset = newEnd;
  for (offset : replicas[id].endOffset .. MAX_RECORDS - 1) {
    replicas[id].log[offset] = NO_EPOCH
  }
  replicas[id].latestEpoch = epochBefore(id, replicas[id].endOffset);
  replicas[id].highWatermark = min(replicas[id].highWatermark, replicas[id].endOffset)
}

/* Finds a log's newest epoch that is not above the wanted one, and its end (LeaderEpochs). */
inline findEndOfEpoch(id, wanted, foundEpoch, foundEnd) {
  foundEnd = 0;
  do
  :: foundEnd < replicas[id].endOffset && replicas[id].log[foundEnd] <= wanted -> foundEnd++
  :: else -> break
  od;
  if
  :: foundEnd == 0 || wanted == replicas[id].latestEpoch -> foundEpoch = wanted
  :: else -> foundEpoch = replicas[id].log[foundEnd - 1]
  fi
}

/* Finds where a follower's log must end, given the end of the last epoch that the logs may share. */
inline findTruncationOffset(id, leadersEpoch, leadersEnd) {
  findEndOfEpoch(id, leadersEpoch, ownEpoch, ownEnd);
  if
  :: ownEpoch == leadersEpoch -> ownEnd = min(ownEnd, leadersEnd)
  :: else
  fi
}
