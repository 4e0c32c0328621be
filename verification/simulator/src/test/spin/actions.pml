/*
 * Defines ACTION and END for partition.pml. This file has no rule of the protocol.
 *
 * In a trace, each action prints one line with its name, its broker and the resulting state.
 * TraceReplay prints the state of the real code in the same format.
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

inline renumberEpochs() {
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

/* Pass -DTRACE=true to print a counterexample or a random walk. */
#ifndef TRACE
#define TRACE false
#endif

inline finishAction() {
  if
  :: TRACE -> printState()
  :: else -> renumberEpochs()
  fi;
  checkInvariants()
}

#ifdef WALK_STEPS
/*
 * A random walk. Spin chooses evenly among the enabled actions, so faults would leave no time to
 * commit anything. An action is therefore enabled only while a die shows less than its weight.
 */
int stepCount;
int die = 1;
#define rollDie die = die * 75 % 65537
#define isAllowed(weight) (stepCount < WALK_STEPS && die % 100 < weight)
#define countStep stepCount++; rollDie
#else
#define isAllowed(weight) true
#define countStep skip
#endif

#define ACTION(name, weight, condition) \
    d_step { isAllowed(weight) && (condition) -> printf(name); justRestarted = EMPTY;
#define END ; finishAction(); countStep }
