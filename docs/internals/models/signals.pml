/* The race of a signal with a suspend, an expiry, a cancel, a death and a redrive.

   One task waits for one signal, with or without a timeout. Two senders give it different values.
   A worker whose claim carries neither the signal nor a saved wait suspends the task. Any other
   worker takes the wait to be over, and acks. Each request may arrive at any later time, and again.

   Leases end, and an operator cancels, kills and redrives, between any two steps. Nothing forces
   the timeout to pass, so it cannot hide a lost wake-up. */
#include "must.pml"
hidden byte I5_CURRENT_TOKEN, I6_ENDED_STAYS_ENDED, I19_EVERY_TASK_IS_DONE;
hidden byte R33_NO_EARLY_WAKE_UP, R34_CLAIM_CARRIES_THE_FIRST_SIGNAL, R34_CONFLICT_ONLY_AT_THE_END;

#define EXPIRIES 2
#define KILLS 2
#define TOKENS 6                /* from 1; a planted mistake may need more than the rules do */

mtype = { READY, CLAIMED, WAITING, DEAD, DONE, CANCELLED,
          SUSPEND, ACK };

/* The ledger. WAITING is `delayed` with a timeout, and `blocked` without. */
mtype state = READY;
byte token, kept;               /* kept: the signal's value, or 0 */
bool saved, suspended, timed_out;
/* What each claim's worker has sent. */
mtype request[TOKENS + 1];
/* What the world knows. */
byte first;                     /* the first value that was confirmed */
bool sent[3], repeated, ended, quiet;
byte expiries_left = EXPIRIES, kills_left = KILLS;

/* Every event that may end the wait asks this one question. */
inline wait_or_wake() {
    if
    :: suspended && !kept && !timed_out -> state = WAITING
    :: else -> state = READY; suspended = false
    fi
}

inline end_as(final) { state = final; ended = true; kept = 0; suspended = false }

inline grant() {
    MUST(I6_ENDED_STAYS_ENDED, !ended);
    MUST(R34_CLAIM_CARRIES_THE_FIRST_SIGNAL, kept == first);
    MUST(R33_NO_EARLY_WAKE_UP, !saved || kept || timed_out);
    state = CLAIMED; token++;
    request[token] = (saved || kept -> ACK : SUSPEND);
#ifdef M_GRANT_USES_IT_UP
    kept = 0
#endif
}

inline apply_suspend(shown) {
    MUST(I5_CURRENT_TOKEN, shown == token);
    saved = true; suspended = true;
#ifdef M_SUSPEND_DOES_NOT_LOOK
    state = WAITING
#else
    wait_or_wake()
#endif
}

inline apply_signal(value) {
    if
#if defined(M_DEAD_TAKES_NONE)
    :: state == DONE || state == CANCELLED || state == DEAD ->
#elif defined(M_CANCELLED_WAKES)
    :: state == CANCELLED -> wait_or_wake()
    :: state == DONE ->
#else
    :: state == DONE || state == CANCELLED ->
#endif
        MUST(R34_CONFLICT_ONLY_AT_THE_END, ended)
    :: else ->
        first = (first -> first : value);
#if defined(M_LAST_WINS)
        kept = value;
#elif defined(M_KEPT_ONLY_IF_AWAITED)
        kept = (kept || !suspended -> kept : value);
#else
        kept = (kept -> kept : value);
#endif
        if :: state == WAITING -> wait_or_wake() :: else fi
    fi
}

inline redrive() {
#if defined(M_REDRIVE_ENDS_THE_WAIT)
    state = READY; suspended = false
#elif defined(M_REDRIVE_DOES_NOT_LOOK)
    state = (suspended -> WAITING : READY)
#else
    wait_or_wake()
#endif
}

/* A refused request changes nothing, so only the accepted ones are steps. */
active proctype ledger() {
end:
    do
    :: d_step { state == READY -> grant() }
    :: d_step { state == CLAIMED && request[token] == ACK -> end_as(DONE) }
    :: d_step { state == CLAIMED && request[token] == SUSPEND -> apply_suspend(token) }
#ifdef M_NO_FENCE
    :: d_step { state == CLAIMED && request[token - 1] == SUSPEND -> apply_suspend(token - 1) }
#endif
#ifdef M_SAVED_BEFORE_THE_SUSPEND
    :: d_step { state == CLAIMED && request[token] == SUSPEND && !saved -> saved = true }
#endif
    :: d_step { !sent[1] -> sent[1] = true; apply_signal(1) }
    :: d_step { state == DEAD -> redrive() }
    od
}

active proctype adversary() {
end:
    do
    :: d_step { !quiet -> quiet = true }
    :: d_step { !quiet && !sent[2] -> sent[2] = true; apply_signal(2) }
    :: d_step { !quiet && sent[1] && !repeated -> repeated = true; apply_signal(1) }
    :: d_step { !quiet && suspended && !timed_out ->
           timed_out = true;
           if :: state == WAITING -> wait_or_wake() :: else fi }
    :: atomic { !quiet && state == CLAIMED && expiries_left > 0 ->
           expiries_left--;
           if :: state = READY :: state = DEAD fi }
    :: d_step { !quiet && (state == READY || state == WAITING) && kills_left > 0 ->
           kills_left--; state = DEAD }
    :: d_step { !quiet && !ended -> end_as(CANCELLED) }     /* a dead task is discarded */
    od
}

active proctype monitor() {
    timeout -> MUST(I19_EVERY_TASK_IS_DONE, ended)
}
