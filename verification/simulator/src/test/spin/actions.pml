/*
 * Defines ACTION and END for all models. This file has no rule of the protocol.
 *
 * ACTION(name, weight, condition) ... END is an atomic step that may happen whenever its condition
 * holds. Only random walks use the weight. In a trace, each action prints one line with its name,
 * its process and the resulting state. TraceReplay compares that state with the real code's.
 *
 * A model defines beginAction, printState, mergeEquivalentStates and checkInvariants.
 */

/* Pass -DTRACE=true to print a counterexample or a random walk. */
#ifndef TRACE
#define TRACE false
#endif

inline finishAction() {
  if
  :: TRACE -> printState()
  :: else -> mergeEquivalentStates()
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
    d_step { isAllowed(weight) && (condition) -> printf(name); beginAction();
#define END ; finishAction(); countStep }
