/* The attempts of a workflow: what the handler sees, and in which order, with a crash anywhere.

       try:
           all(step A, step B, receive W)       with -DRACE the first of them
       except StepFailed:                       with -DBARE nothing is caught
           step REFUND; receive LAST; raise
       except CancelRequested:
           step REFUND; raise
       receive LAST

   A step has two attempts. Each save is one step of the model. A suspension or a handover is a
   replay that may happen whenever no step runs. Messages and the cancel request may come at any
   time or never. An operator redrives the dead workflow, and does not insist. */
#include "must.pml"
hidden byte I19_EVERY_TASK_IS_DONE, R39_REPLAY_SEES_THE_SAME, R39_FAILURE_AFTER_THE_OTHER_STEPS, R39_ATTEMPTS_ARE_LIMITED;
hidden byte R39_TAKEN_MESSAGE_IS_SEEN, R39_LOSER_DOES_NOTHING, R39_CANCEL_SPARES_THE_REFUND, R39_CANCEL_SPARES_BEGUN_STEPS;
hidden byte R39_CANCEL_IS_SEEN, R39_NO_STEP_AFTER_ITS_REFUND, R39_ONE_REDRIVE_IS_ENOUGH;

#define A 0
#define B 1
#define REFUND 2
#define W 3
#define LAST 4
#define NAMES 5
#define ATTEMPTS 2
#ifndef B_CRASH
#define B_CRASH 1
#endif
#ifndef B_MESSAGE
#define B_MESSAGE 1
#endif
#ifndef B_REDRIVE
#define B_REDRIVE 1
#endif

mtype = { DONE, FAILED, CANCELLED, GROUP, REFUNDING, ENDING, RETURNED, DEAD, ENDED };

/* The journal. A position counts outcomes from 1. */
mtype outcome[NAMES];
byte position[NAMES], failures[NAMES], saved;
byte begun, open, fatal;        /* a bit for each name; open: `begun` is its last record */
byte followed;                  /* failures after which a name began */
/* The cluster. */
byte inbox, sent;
bool cancel;
/* The attempt. */
mtype phase = GROUP;
byte awaited = (1 << A) | (1 << B) | (1 << W), running, delivered, raised, count;
bool saw_failure, saw_cancel;
/* What the world knows. */
byte seen[NAMES], calls[NAMES], decided;
byte crashes_left = B_CRASH, redrives_left = B_REDRIVE;
bool must_not_die, quiet;
hidden byte i, next, waiting;

#define BIT(n) (1 << (n))
#define HAS(set, n) ((set & BIT(n)) != 0)
#define STEPS (BIT(A) | BIT(B) | BIT(REFUND))
#define WAITS (BIT(W) | BIT(LAST))
#define WITH(n, what) (outcome[n] == what -> BIT(n) : 0)
#define ALL_WITH(what) (WITH(A, what) | WITH(B, what) | WITH(REFUND, what) | WITH(W, what) | WITH(LAST, what))
#define UNDECIDED ALL_WITH(0)
#define ALIVE (phase == GROUP || phase == REFUNDING || phase == ENDING)
#define UNDELIVERED (awaited & ~UNDECIDED)

/* The next outcome is the awaited one with the lowest position. */
#define BEFORE(m, n) (HAS(awaited, m) && position[m] && position[m] < position[n])
#ifdef M_ORDER_OF_THE_CALLS
#define IS_NEXT(n) (HAS(UNDELIVERED, n) && !(UNDELIVERED & (BIT(n) - 1)))
#else
#define IS_NEXT(n) (HAS(awaited, n) && position[n] && !BEFORE(A, n) && !BEFORE(B, n) && !BEFORE(W, n))
#endif
#if defined(M_FAILURE_NOT_HELD)
#define STEPS_BESIDE 0
#elif defined(M_HELD_FOR_ANY_BEGUN_STEP)
#define STEPS_BESIDE (running | ((awaited | (begun & BIT(REFUND))) & STEPS & UNDECIDED))
#else
#define STEPS_BESIDE (running | (awaited & STEPS & UNDECIDED))
#endif
#define DELIVERABLE(n) (IS_NEXT(n) && (outcome[n] == DONE || !STEPS_BESIDE))
#ifdef M_ACTS_BEFORE_DELIVERY
#define MAY_ACT true
#else
#define MAY_ACT (!UNDELIVERED || !(DELIVERABLE(A) || DELIVERABLE(B) || DELIVERABLE(REFUND) || DELIVERABLE(W) || DELIVERABLE(LAST)))
#endif
#ifdef M_WAIT_ENDS_WHILE_HELD
#define MAY_RESOLVE MAY_ACT
#else
#define MAY_RESOLVE (!UNDELIVERED)
#endif

/* The calls that a cancel request would hit now. */
#if defined(M_CANCEL_HITS_ANY_STEP)
#define EXPOSED (awaited & UNDECIDED & (WAITS | ~begun))
#elif defined(M_CANCEL_HITS_BEGUN_STEPS)
#define EXPOSED (awaited & UNDECIDED & (saw_failure -> WAITS : ~running))
#else
#define EXPOSED (awaited & UNDECIDED & (saw_failure -> WAITS : WAITS | ~begun))
#endif
#ifdef M_CANCEL_USED_UP_BY_THE_SAVE
#define CANCELS (cancel && !ALL_WITH(CANCELLED) && EXPOSED && MAY_ACT)
#else
#define CANCELS (cancel && !saw_cancel && EXPOSED && MAY_RESOLVE)
#endif

inline save_outcome(n, what) { saved++; outcome[n] = what; position[n] = saved; open = open & ~BIT(n) }

/* A `fatal` is void once anything begins. */
inline save_begun(n) {
    if :: !HAS(begun, n) -> followed = followed | (delivered & ALL_WITH(FAILED)) :: else fi;
    begun = begun | BIT(n); fatal = 0
}

inline save_failure(n) {
    failures[n]++; open = open & ~BIT(n);
    if
    :: failures[n] >= ATTEMPTS && HAS(awaited, n) -> save_outcome(n, FAILED); must_not_die = false
    :: else
    fi
}

inline begin(n) {
    MUST(R39_LOSER_DOES_NOTHING, !HAS(decided, n));
    MUST(R39_NO_STEP_AFTER_ITS_REFUND, n == REFUND || !HAS(begun, REFUND));
    save_begun(n); open = open | BIT(n); running = running | BIT(n); calls[n]++;
    MUST(R39_ATTEMPTS_ARE_LIMITED, calls[n] <= ATTEMPTS)
}

inline resolve(n) { save_begun(n); inbox = inbox & ~BIT(n); save_outcome(n, DONE) }

inline save_cancel() {
    waiting = EXPOSED;
    MUST(R39_CANCEL_SPARES_THE_REFUND, !HAS(waiting, REFUND));
    MUST(R39_CANCEL_SPARES_BEGUN_STEPS, !(waiting & begun & STEPS));
    for (i : 0 .. NAMES - 1) { if :: HAS(waiting, i) -> save_outcome(i, CANCELLED) :: else fi };
    skip
}

inline go_to(next_phase, names) { phase = next_phase; awaited = names }

/* The handler gets an outcome, and runs up to its next calls. */
inline deliver(n) {
    MUST(R39_REPLAY_SEES_THE_SAME, seen[count] == 0 || seen[count] == n + 1);
    MUST(R39_FAILURE_AFTER_THE_OTHER_STEPS, outcome[n] == DONE || !(running | (awaited & STEPS & UNDECIDED)));
    seen[count] = n + 1; count++; delivered = delivered | BIT(n); awaited = awaited & ~BIT(n);
    if
    :: outcome[n] == FAILED -> saw_failure = true; raised = raised | BIT(n)
    :: outcome[n] == CANCELLED -> saw_cancel = true; raised = 0
    :: else
    fi;
    if
    :: phase == GROUP && outcome[n] == DONE ->
#ifdef RACE
        decided = awaited; awaited = 0;
#endif
        if :: !awaited -> go_to(ENDING, BIT(LAST)) :: else fi
#ifndef BARE
    :: phase == GROUP && outcome[n] != DONE -> go_to(REFUNDING, BIT(REFUND))
#endif
    :: phase == REFUNDING && outcome[n] == DONE && !saw_cancel -> go_to(ENDING, BIT(LAST))
    :: else -> go_to(RETURNED, 0)
    fi
}

inline end_or_die() {
    MUST(R39_TAKEN_MESSAGE_IS_SEEN, outcome[W] != DONE || HAS(delivered, W));
    if
    :: raised ->
        MUST(R39_ONE_REDRIVE_IS_ENOUGH, !must_not_die);
#ifdef M_ONLY_THE_RAISED_IS_FATAL
        fatal = raised;
#else
        fatal = raised | (ALL_WITH(FAILED) & ~followed & (HAS(begun, REFUND) -> BIT(REFUND) : STEPS));
#endif
        phase = DEAD
    :: else -> phase = ENDED
    fi
}

inline replay() {
    go_to(GROUP, BIT(A) | BIT(B) | BIT(W));
    running = 0; delivered = 0; raised = 0; count = 0; saw_failure = false; saw_cancel = false
}

/* The handler will see something else from the first failure on that is reset. */
inline redrive() {
    redrives_left--; must_not_die = !followed;
#ifdef M_RESET_AFTER_THE_REFUND
    waiting = fatal;
#else
    waiting = fatal & ~followed;
#endif
    next = false;
    for (i : 0 .. NAMES - 1) {
        next = next || (seen[i] && HAS(waiting, seen[i] - 1));
        if :: next -> seen[i] = 0 :: else fi;
        if :: HAS(waiting, i) -> outcome[i] = 0; position[i] = 0; failures[i] = 0; calls[i] = 0 :: else fi
    };
    fatal = 0; replay()
}

#ifdef M_CRASH_NOT_COUNTED
#define CRASHED(n) false
#else
#define CRASHED(n) HAS(open, n)
#endif
#define TO_RUN(n) (HAS(awaited, n) && !outcome[n] && !HAS(running, n) && MAY_ACT && !CANCELS)
#define STEP(n) \
    :: d_step { DELIVERABLE(n) -> deliver(n) } \
    :: d_step { TO_RUN(n) && !CRASHED(n) -> begin(n) } \
    :: d_step { TO_RUN(n) && CRASHED(n) -> save_failure(n) } \
    :: d_step { HAS(running, n) -> running = running & ~BIT(n); save_outcome(n, DONE) } \
    :: d_step { HAS(running, n) -> running = running & ~BIT(n); save_failure(n) }
#define WAIT(n) \
    :: d_step { DELIVERABLE(n) -> deliver(n) } \
    :: d_step { HAS(awaited, n) && !outcome[n] && HAS(inbox, n) && MAY_RESOLVE && !CANCELS -> resolve(n) }

active proctype worker() {
end:
    do
    STEP(A)
    STEP(B)
    STEP(REFUND)
    WAIT(W)
    WAIT(LAST)
    :: d_step { CANCELS -> save_cancel() }
    :: d_step { phase == RETURNED && !running -> end_or_die() }
    od
}

active proctype adversary() {
end:
    do
    :: d_step { !quiet -> quiet = true }
    :: d_step { !quiet && B_MESSAGE && !HAS(sent, W) -> sent = sent | BIT(W); inbox = inbox | BIT(W) }
    :: d_step { !quiet && !HAS(sent, LAST) && phase == ENDING -> sent = sent | BIT(LAST); inbox = inbox | BIT(LAST) }
    :: d_step { !quiet && !cancel && ALIVE -> cancel = true }
    :: d_step { !quiet && !running && (ALIVE || phase == RETURNED) -> replay() }
    :: d_step { !quiet && running && crashes_left > 0 -> crashes_left--; replay() }
    :: d_step { !quiet && phase == DEAD && redrives_left > 0 -> redrive() }
    od
}

/* A workflow may stand still only for a message that has not come. */
active proctype monitor() {
    timeout ->
    MUST(I19_EVERY_TASK_IS_DONE, !ALIVE || (!UNDELIVERED && !(awaited & (STEPS | inbox))));
    MUST(R39_CANCEL_IS_SEEN, !ALIVE || !cancel || saw_cancel)
}
