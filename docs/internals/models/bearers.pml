/* Bearer claims, which belong to whoever presents task and token.

   There is one task, the bearer sessions of two doors, and a native consumer's session. Any
   granted token may be presented through any session, at any time and repeatedly. Doors lose
   undelivered grants and attach again without listing claims, and one door may die. Each
   operation is one step; operations.pml models their numbers, and waits.pml the credit. */
#include "must.pml"
hidden byte I5_CURRENT_TOKEN, I5_OWN_SESSION_OR_BEARERS, I5_ANY_BEARER_IS_HEARD, I6_COMPLETED_ONCE;
hidden byte I11_SAME_ANSWER, R9_ONLY_ITS_BEARER_RENEWS, I19_TASK_IS_DONE;

#define NATIVE 2                /* sessions 0 and 1 are doors */
#define BEARER(s) ((s) != NATIVE)
#define LEASE 2
#define BIT(x) (1 << (x))

#define READY 0
#define CLAIMED 1
#define DONE 2
#define ACK 0
#define RELEASE 1
#define RENEW 2

/* The ledger. */
byte state, token, holder, lease_left, finished_by;
/* The doors. */
byte flying;                            /* the token on its way to a caller */
byte dead = 3;                          /* the door that died; 3: none */
/* Ghosts: masks of tokens, and the time since the grant or the last renewal that was asked for. */
byte seen, of_bearers, ended, silence;
byte faults_left = 3, shows_left = 4;
bool quiet;

#ifdef M_NO_FENCE
#define FITS(k) true
#else
#define FITS(k) (token == (k))
#endif

#if defined(M_ONLY_ITS_OWN_DOOR)
#define MAY(s) (holder == (s))
#elif defined(M_BEARER_TAKES_ANY)
#define MAY(s) (holder == (s) || BEARER(s))
#elif defined(M_ANY_TAKES_BEARERS)
#define MAY(s) (holder == (s) || BEARER(holder))
#else
#define MAY(s) (holder == (s) || (BEARER(s) && BEARER(holder)))
#endif

inline grant(s) {
    token++; assert(token < 8);
    state = CLAIMED; holder = s; lease_left = LEASE; silence = 0; flying = token;
    if :: BEARER(s) -> of_bearers = of_bearers | BIT(token) :: else fi
}

inline end_claim(next) { state = next; ended = ended | BIT(token); flying = 0 }

inline operate(s, k, kind) {
    if
    :: state == CLAIMED && FITS(k) && MAY(s) ->
        MUST(I5_CURRENT_TOKEN, !(ended & BIT(k)));
        MUST(I5_OWN_SESSION_OR_BEARERS, BEARER(s) == ((of_bearers & BIT(k)) != 0));
        if
        :: kind == ACK -> MUST(I6_COMPLETED_ONCE, !finished_by); finished_by = k; end_claim(DONE)
        :: kind == RELEASE -> end_claim(READY)
        :: kind == RENEW -> lease_left = LEASE; silence = 0
        fi
#ifndef M_COMPLETION_FORGOTTEN
    :: state == DONE && kind == ACK && finished_by == (k)       /* its caller asks another door */
#endif
    :: else ->
        MUST(I11_SAME_ANSWER, kind != ACK || finished_by != (k));
        MUST(I5_ANY_BEARER_IS_HEARD, !BEARER(s) || !(of_bearers & ~ended & BIT(k)))
    fi
}

inline tick() {
    lease_left--; silence++;
#ifdef M_DOOR_RENEWS
    if :: BEARER(holder) && holder != dead -> lease_left = LEASE :: else fi;
#endif
    MUST(R9_ONLY_ITS_BEARER_RENEWS, silence <= LEASE);
    if :: lease_left == 0 -> end_claim(READY) :: else fi
}

inline attach_again() {                 /* the door that received the grant */
#ifdef M_ATTACH_GIVES_BACK
    state = READY;
#endif
    flying = 0
}

#define AT_A_DOOR (state == CLAIMED && BEARER(holder) && holder != dead)
#define WORKS (state == CLAIMED && (seen & BIT(token)))
#define FAULT (!quiet && faults_left > 0)
#define SHOW(s, k, kind) \
    :: d_step { !quiet && shows_left > 0 && s != dead && (seen & BIT(k)) -> \
                shows_left--; operate(s, k, kind) }
#define SHOWS(s, k) SHOW(s, k, ACK) SHOW(s, k, RELEASE) SHOW(s, k, RENEW)
#define SESSION(s) \
    :: d_step { state == READY && s != dead -> grant(s) } \
    :: d_step { WORKS && s != dead && BEARER(s) == BEARER(holder) -> operate(s, token, ACK) } \
    SHOWS(s, 1) SHOWS(s, 2)

active proctype world() {
end:
    do
    SESSION(0) SESSION(1) SESSION(2)
    :: d_step { flying && holder != dead -> seen = seen | BIT(flying); flying = 0 }
    :: d_step { state == CLAIMED && !WORKS && (!flying || holder == dead) -> tick() }
    :: d_step { FAULT && state == CLAIMED -> faults_left--; tick() }
    :: d_step { FAULT && AT_A_DOOR -> faults_left--; attach_again() }
    :: d_step { FAULT && AT_A_DOOR && dead == 3 -> faults_left--; dead = holder }
    :: d_step { !quiet -> quiet = true }
    od
}

active proctype monitor() {
    timeout ->
    MUST(I19_TASK_IS_DONE, state == DONE)
}
