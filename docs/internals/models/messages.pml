/* Messages that start their workflow, against a workflow that suspends, restarts and ends.

   Two senders each have one message for the same key. A sender finds the task of the key, or starts
   one, and posts its message there. An answer may be lost, and a copy of the request may arrive
   at any later time. The workflow receives one message, or times out, and returns.

   The worker crashes between any two requests. Nothing forces the timeout to pass, so it cannot
   hide a lost wake-up. */
#include "must.pml"
hidden byte I19_EVERY_TASK_IS_DONE, R37_RECEIVED_ONCE, R37_NONE_IS_LOST, R37_ONE_WORKFLOW_FOR_A_KEY;

#define TASKS 4                 /* from 1 */
#define TIMEOUT 3               /* as an outcome; 1 and 2 are the messages */
#ifndef B_CRASH
#define B_CRASH 1
#endif
#ifndef B_LOST
#define B_LOST 1
#endif

mtype = { ENDED, READY, CLAIMED, WAITING };

/* The ledger. Only the newest task can be unfinished. */
mtype state = ENDED;
byte newest, key, news;
byte inbox[3];                  /* for each message its number, or 0 */
byte ids[3];                    /* for each message a bit for each task that remembers its id */
/* The journal: its header, and the outcome of the one wait. */
bool has_header;
byte header_news, outcome;
/* The worker. */
bool has_read;
byte view[3], seen_news, start_news, to_remove;
/* The senders. */
byte target[3], late_task, late_message;
bool confirmed[3];
/* What the world knows. */
byte received[3], crashes_left = B_CRASH, losses_left = B_LOST, timeouts_left = 1;
bool timed_out, quiet;
hidden byte taken, accepted;

#define ACTING (state == CLAIMED && has_read)
#define HAS_UNREAD (view[1] || view[2])
#define SENDING(m) (!confirmed[m] && target[m])
#define FINDING(m) (!confirmed[m] && !target[m])

inline end_claim(next) {
    state = next; has_read = false; view[1] = 0; view[2] = 0; seen_news = 0; start_news = 0; to_remove = 0
}

inline save_header() { if :: !has_header -> has_header = true; header_news = start_news :: else fi }

inline read() {
    has_read = true; view[1] = inbox[1]; view[2] = inbox[2]; seen_news = news; start_news = news;
#ifdef M_REMOVED_BY_THE_READ
    inbox[1] = 0; inbox[2] = 0
#endif
}

inline receive() {
    taken = (view[1] && (!view[2] || view[1] < view[2]) -> 1 : 2);
    save_header(); outcome = taken; view[taken] = 0; received[taken]++;
    MUST(R37_RECEIVED_ONCE, received[taken] == 1);
#ifdef M_REMOVED_AFTER_THE_SAVE
    to_remove = taken
#else
    inbox[taken] = 0
#endif
}

inline time_out() {
    save_header(); outcome = TIMEOUT;
#ifdef M_NEWS_OF_THE_SAVE
    seen_news = news
#endif
}

inline suspend() {
    save_header();
#ifdef M_SUSPEND_IGNORES_NEWS
    end_claim(WAITING)
#else
    end_claim((news > seen_news || timed_out -> READY : WAITING))
#endif
}

#ifdef M_FIRST_NEWS_NOT_SAVED
#define FIRST_NEWS start_news
#else
#define FIRST_NEWS header_news
#endif

/* The handler has returned. */
inline restart_or_complete() {
    if
    :: HAS_UNREAD && (outcome != TIMEOUT || view[1] > FIRST_NEWS || view[2] > FIRST_NEWS) ->
        outcome = 0; timed_out = false; header_news = seen_news; end_claim(READY)
    :: else ->
        if
#ifndef M_COMPLETE_IGNORES_NEWS
        :: inbox[1] > seen_news || inbox[2] > seen_news -> end_claim(READY)
#endif
        :: else ->
            end_claim(ENDED);
            news = 0; inbox[1] = 0; inbox[2] = 0; has_header = false; header_news = 0; outcome = 0; timed_out = false;
#ifdef M_IDS_END_WITH_THE_TASK
            ids[1] = 0; ids[2] = 0
#endif
        fi
    fi
}

inline find_or_start(m) {
    if
    :: key == 0 -> MUST(R37_ONE_WORKFLOW_FOR_A_KEY, state == ENDED); newest++; key = newest; state = READY
    :: else
    fi;
    target[m] = key
}

/* Sets `accepted`. */
inline post(m, task) {
    accepted = true;
    if
#ifndef M_NO_IDS
    :: ids[m] & (1 << task)
#endif
    :: else ->
        if
        :: task == newest && state != ENDED ->
            news++; inbox[m] = news; ids[m] = ids[m] | (1 << task);
            if :: state == WAITING -> state = READY :: else fi
        :: else ->
            accepted = false;
#ifdef M_FREES_ANY_KEY
            key = 0
#else
            key = (key == task -> 0 : key)
#endif
        fi
    fi
}

inline post_with_answer(m) { post(m, target[m]); confirmed[m] = accepted; target[m] = 0 }

/* The sender hears nothing, and the request is still on its way. */
inline post_without_answer(m) {
    losses_left--; late_message = m; late_task = target[m];
#ifdef M_REPEATED_AT_THE_KEY
    target[m] = 0
#endif
}

active proctype system() {
end:
    do
    :: d_step { state == READY -> state = CLAIMED }
    :: d_step { state == CLAIMED && !has_read -> read() }
    :: d_step { ACTING && !outcome && HAS_UNREAD -> receive() }
    :: d_step { ACTING && !outcome && !HAS_UNREAD && timed_out -> time_out() }
    :: d_step { ACTING && !outcome && !HAS_UNREAD && !timed_out -> suspend() }
    :: d_step { ACTING && outcome && !to_remove -> restart_or_complete() }
    :: d_step { to_remove -> inbox[to_remove] = 0; to_remove = 0 }
    :: d_step { FINDING(1) && newest < TASKS -> find_or_start(1) }
    :: d_step { FINDING(2) && newest < TASKS -> find_or_start(2) }
    :: d_step { SENDING(1) -> post_with_answer(1) }
    :: d_step { SENDING(2) -> post_with_answer(2) }
    od
}

active proctype adversary() {
end:
    do
    :: d_step { !quiet -> quiet = true }
    :: d_step { !quiet && state == CLAIMED && crashes_left > 0 -> crashes_left--; end_claim(READY) }
    :: d_step { !quiet && !late_task && losses_left > 0 && SENDING(1) -> post_without_answer(1) }
    :: d_step { !quiet && !late_task && losses_left > 0 && SENDING(2) -> post_without_answer(2) }
    :: d_step { !quiet && late_task -> post(late_message, late_task); late_task = 0; late_message = 0 }
    :: d_step { !quiet && state != ENDED && !outcome && timeouts_left > 0 ->
           timeouts_left--; timed_out = true;
           if :: state == WAITING -> state = READY :: else fi }
    od
}

active proctype monitor() {
    timeout ->
    MUST(I19_EVERY_TASK_IS_DONE, confirmed[1] && confirmed[2] && !inbox[1] && !inbox[2]);
    MUST(R37_NONE_IS_LOST, received[1] && received[2])
}
