/*
 * Prints and compares the states of partition.pml. This file has no rule of the protocol.
 */

inline printState() {
  printf(" %d: leader=%d epoch=%d isr=%d elr=%d proposed=%d", _pid, leader, leaderEpoch, isr, elr, proposedIsr);
  for (each : 0 .. 2) {
    printf(" | log=");
    for (offset : 0 .. replicas[each].endOffset - 1) {
      printf("%d,", replicas[each].log[offset])
    }
    printf(" latest=%d hw=%d", replicas[each].latestEpoch, replicas[each].highWatermark)
  }
  printf("\n")
}

/*
 * Only the order of epochs matters. The search therefore closes the gaps between the epochs that
 * still occur, which merges many equivalent states. Traces keep the real numbers.
 */
#define MAX_EPOCH (2 * MAX_FAULTS + 1)
hidden byte newNumber[MAX_EPOCH + 1];

#define markAsUsed(epoch) newNumber[epoch] = 1
#define renumber(epoch) epoch = newNumber[epoch]
#define forAllEpochs(apply) \
    apply(leaderEpoch); \
    for (offset : 0 .. committedEnd - 1) { apply(committedLog[offset]) }; \
    for (each : 0 .. 2) { \
      for (offset : 0 .. replicas[each].endOffset - 1) { apply(replicas[each].log[offset]) }; \
      apply(replicas[each].latestEpoch); \
      apply(replicas[each].knownEpoch) \
    }

inline mergeEquivalentStates() {
  for (each : 1 .. leaderEpoch) {
    newNumber[each] = 0
  }
  forAllEpochs(markAsUsed);
  newNumber[NO_EPOCH] = NO_EPOCH;
  for (each : 1 .. leaderEpoch) {
    newNumber[each] = newNumber[each - 1] + newNumber[each]
  }
  forAllEpochs(renumber)
}
