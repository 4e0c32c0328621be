/*
 * Prints and compares the states of push.pml. This file has no rule of the protocol.
 */

inline beginAction() {
  skip
}

inline printState() {
  printf(" %d: ", _pid);
  for (each : 0 .. 1) {
    printf("log=");
    for (offset : 0 .. replicas[each].durableEnd - 1) {
      printf("%d,", replicas[each].log[offset])
    }
    printf(" latest=%d hw=%d", replicas[each].durableEpoch, replicas[each].highWatermark);
    printf(" writing=%d", replicas[each].endOffset - replicas[each].durableEnd);
    printf(" acknowledged=%d rejected=%d", replicas[each].acknowledged,
        rejectedRecord && replicas[each].role == FOLLOWER);
    if
    :: replicas[each].role == FOLLOWER ->
       printf(" fetch=%d ack=%d urgent=%d", replicas[each].lastFetch.fetchOffset,
           replicas[each].lastFetch.ackOffset, replicas[each].isUrgent)
    :: else
    fi;
    printf(" | ")
  }
  printf("network:");
  for (slot : 0 .. inTransit - 1) {
    printf(" (to=%d last=%d hw=%d", network[slot].receiver, network[slot].age == LAST,
        network[slot].highWatermark);
    if
    :: network[slot].isDiverging -> printf(" diverging=%d@%d", network[slot].batchEpoch, network[slot].position)
    :: hasRecord(network[slot]) -> printf(" record=%d@%d", network[slot].batchEpoch, network[slot].position)
    :: else
    fi;
    printf(")")
  }
  printf("\n")
}

inline mergeEquivalentStates() {
  skip
}

/*
 * A response that neither answers the last fetch nor could count as a push will be ignored whenever
 * it arrives, because an ID only gets older. The search loses such a response at once, instead
 * of visiting every later state with and without it. Random walks do deliver it, to show that the
 * real follower ignores it too.
 */
#ifdef WALK_STEPS
#define isUseless(index) false
#else
#define isUseless(index) (index < inTransit && (network[index].age == BEFORE_RESTART \
    || !(answersLastFetch(network[index]) || countsAsPush(network[index], true))))
#endif
#define hasUselessResponse (isUseless(0) || isUseless(1))
