/* Producing once into a shard with copies: lives, leads, the keeper's reports, and closing.

   Raft is taken as given: there is one log, whose committed part never changes and whose tail an
   election may cut. A leader learns late that it is deposed. Manager 0 owns the shard, and manager
   1 stands for both others. The producer repeats one item at the owner, or as moved at the owner
   or at another shard, which is just a late request to the ledger. Leads and reports may be late.

   The faults (B_FAULT) are elections, crashes, broken channels and the removal of the owner,
   which may still run. produce.pml has offsets with gaps, keys and older disks. */
#include "must.pml"
hidden byte I1_CONFIRMED_IS_REPORTED, I2_PAYLOAD_IS_THERE, I2_SERVER_HAS_THE_TASK, I10_ONE_TASK;
hidden byte I10_THE_WINNER_IS_TOLD, I12_HEALTHY_SHARD_IS_NOT_SEALED, I12_HEALTHY_LEAD_IS_ACCEPTED;
hidden byte I19_PRODUCE_ENDS, I19_SHARD_IS_SERVED;

#ifndef B_FAULT
#define B_FAULT 2
#endif
#ifndef TRIES
#define TRIES 2                 /* the producer's attempts at the owner */
#endif
#define OWNER 0
#define KEEPER 1
#define PLAIN 1                 /* kinds of records */
#define WAITS 2
#define VOIDED 3                /* in a report: it waited in an earlier term */
#define ELSEWHERE 9             /* a task is its offset + 1, or this one in the other shard */

/* The group. */
byte term = 1, leader = OWNER, length, committed, kind[TRIES];
/* The managers. led: the term that it believes to lead. durable: what it knows to be committed. */
bool accepted[2]; byte life[2] = 1, led[2], start[2], durable[2];
byte dedup, to_confirm;         /* the owner's, as tasks */
/* The ledger. */
bool online[2] = true, closing, sealed; byte l_life[2] = 1;
byte l_term, l_leader, led_by, created_hi, missing_from, winner;
bool known, waited;             /* the number is in the table; as moved */
bool led_since, caught_up; byte reported_to;
/* Each manager's newest lead and report in flight. */
byte m_term[2], m_end[2], m_life[2], c_term[2], c_offset[2], c_kind[2], c_life[2];
/* The producer. */
bool asks_plain, asks_moved, asks_elsewhere, moved; byte told, tries;
byte faults = B_FAULT;

#define HEARD(m, of_life) (online[m] && l_life[m] == of_life)
#define REGISTERED(m) HEARD(m, life[m])
#define REMOVED(m) (m == OWNER && closing)
#define IS_DEPOSED(m) (led[m] != term)
#ifdef M_APPENDS_BEFORE_ACCEPTED
#define APPENDS (led[OWNER] && l_life[OWNER] == life[OWNER])
#else
#define APPENDS accepted[OWNER]
#endif

/* ---- managers ---- */

inline read_dedup() {
    dedup = 0;
    do :: dedup < committed && kind[dedup] != PLAIN -> dedup++ :: else -> break od;
    dedup = (dedup < committed -> dedup + 1 : 0)
}

/* An entry of the term is committed, and with it the tail that the election has left. */
inline begin_lead(m) {
    led[m] = term; committed = length;
#ifndef M_LEADS_BEFORE_COMMIT
    durable[m] = committed;
#endif
    start[m] = durable[m];
#ifndef M_DEDUP_KEPT
    if :: m == OWNER -> read_dedup() :: else fi
#endif
}

inline end_lead(m) {
    led[m] = 0; accepted[m] = false; start[m] = 0;
    if :: m == OWNER -> to_confirm = 0 :: else fi
}

inline close_clients() { asks_plain = false; asks_moved = false }

/* What a deposed owner appends is never committed. */
inline append(how) {
    if :: !IS_DEPOSED(OWNER) -> kind[length] = how; length++ :: else fi
}

inline take_plain() {
    asks_plain = false;
    if
    :: !dedup -> dedup = length + 1; append(PLAIN)
    :: else
    fi;
    to_confirm = dedup
}
#ifdef M_CONFIRMED_AT_LOCAL_SYNC
#define IS_DURABLE true
#else
#define IS_DURABLE (to_confirm <= durable[OWNER] || (!IS_DEPOSED(OWNER) && committed == length))
#endif

#ifdef M_REPORTED_BEFORE_COMMIT
#define REPORTS_TO(m) (IS_DEPOSED(m) -> durable[m] : length)
#else
#ifdef M_KEEPER_REPORTS_NOTHING
#define REPORTS_TO(m) (m == OWNER -> durable[m] : 0)
#else
#define REPORTS_TO(m) durable[m]
#endif
#endif

/* ---- the ledger ---- */

inline note_caught_up() { caught_up = caught_up || (led_since && created_hi >= reported_to) }

/* The first occurrence wins. */
inline admit(task, how) {
    if
    :: !known && !(told && how == WAITS) ->
        MUST(I10_ONE_TASK, !winner);
        winner = task; known = !told
    :: else
    fi;
    waited = waited || how == WAITS
}

inline seal(at) {
    MUST(I12_HEALTHY_SHARD_IS_NOT_SEALED, closing);
    sealed = true; missing_from = at
}

#ifdef M_ANY_TERM_LEADS
#define IS_OLD(m) false
#else
#define IS_OLD(m) (m_term[m] < l_term)
#endif
inline apply_lead(m) {
    if
    :: !HEARD(m, m_life[m])
    :: HEARD(m, m_life[m]) && IS_OLD(m) ->
#ifdef M_REFUSAL_SEALS
        seal(m_end[m])
#else
        skip
#endif
    :: HEARD(m, m_life[m]) && !IS_OLD(m) && m_term[m] != l_term && m_end[m] < created_hi ->
        MUST(I12_HEALTHY_LEAD_IS_ACCEPTED, m_term[m] < l_term)      /* else `shard is refused` */
    :: else ->
        if
        :: m_term[m] != l_term && told -> led_since = true; reported_to = m_end[m]
        :: else
        fi;
        note_caught_up();
        l_term = m_term[m]; l_leader = m; led_by = m_life[m];
        if :: closing && (!sealed || m_end[m] > missing_from) -> seal(m_end[m]) :: else fi;
        accepted[m] = accepted[m] || led[m] == l_term
    fi;
    m_term[m] = 0; m_end[m] = 0; m_life[m] = 0
}

inline apply_created(m) {
    if
    :: HEARD(m, c_life[m]) && l_leader == m && c_term[m] == l_term && c_offset[m] == created_hi &&
       (!sealed || created_hi < missing_from) ->
        MUST(I2_PAYLOAD_IS_THERE, created_hi < length);
        created_hi++;
        if :: c_kind[m] != VOIDED -> admit(created_hi, c_kind[m]) :: else fi;
        note_caught_up()
    :: else
    fi;
    c_term[m] = 0; c_offset[m] = 0; c_kind[m] = 0; c_life[m] = 0
}

#ifdef M_ANY_LIFE_SERVES
#define IS_AVAILABLE (led_by && online[l_leader])
#else
#define IS_AVAILABLE (led_by && HEARD(l_leader, led_by))
#endif

/* The producer is told the task, and the ledger that the number is resolved. */
inline resolve(task) { told = task; known = known && waited }

active [2] proctype manager() {
    byte i = _pid;
end:
    do
    /* `register` ends the life before and gives a new one. It compares no log. */
    :: d_step { !REGISTERED(i) && !REMOVED(i) -> online[i] = true; l_life[i] = life[i];
                MUST(I2_SERVER_HAS_THE_TASK,
                     !IS_AVAILABLE || l_leader != i || durable[i] >= created_hi) }
    :: d_step { leader == i && !led[i] -> begin_lead(i) }
    :: d_step { led[i] && IS_DEPOSED(i) -> end_lead(i);
#ifndef M_CONNECTIONS_STAY
                if :: i == OWNER -> close_clients() :: else fi
#endif
              }
    :: d_step { led[i] && REGISTERED(i) && m_term[i] != led[i] &&
                (l_term < led[i] || (l_term == led[i] && closing && !sealed)) ->
                m_term[i] = led[i]; m_end[i] = durable[i]; m_life[i] = life[i] }
    :: d_step { m_term[i] -> apply_lead(i) }
    :: d_step { accepted[i] && REGISTERED(i) && led[i] == l_term && !c_term[i] &&
                created_hi < REPORTS_TO(i) && (!sealed || created_hi < missing_from) ->
                c_term[i] = led[i]; c_offset[i] = created_hi; c_life[i] = life[i];
                c_kind[i] = (kind[created_hi] == WAITS && created_hi < start[i] ->
                             VOIDED : kind[created_hi]) }
    :: d_step { c_term[i] -> apply_created(i) }
    od
}

active proctype owner() {
end:
    do
    :: d_step { asks_plain && APPENDS -> take_plain() }
    :: d_step { asks_moved && APPENDS -> asks_moved = false; append(WAITS) }
    :: d_step { led[OWNER] == term && committed < length -> committed++; durable[OWNER] = committed }
    :: d_step { to_confirm && IS_DURABLE ->
                if :: !told && !moved -> resolve(to_confirm) :: else fi; to_confirm = 0 }
    od
}

/* ---- the producer ---- */

#define MAY_TRY (!told && tries < TRIES)
active proctype producer() {
end:
    do
    /* HELLO_OK names the shard only while its owner appends. */
    :: d_step { MAY_TRY && APPENDS && !moved && !asks_plain -> tries++; asks_plain = true }
    :: d_step { MAY_TRY && APPENDS && moved && !asks_moved -> tries++; asks_moved = true }
    :: d_step { tries > 0 && !told && !moved -> moved = true; asks_elsewhere = true }
    :: d_step { asks_elsewhere -> asks_elsewhere = false; admit(ELSEWHERE, WAITS) }
    :: d_step { !told && moved && winner -> resolve(winner) }
    /* A moved number stays until the shard can report no other occurrence. */
#ifdef M_FORGOTTEN_AT_THE_LEAD
    :: d_step { known && led_since -> known = false }
#else
    :: d_step { known && told && (caught_up || (sealed && created_hi >= missing_from)) ->
                known = false }
#endif
    od
}

/* ---- what goes wrong ---- */

inline elect() {
    if :: !closing || faults > 0 -> leader = OWNER :: leader = KEEPER fi;
    term++;
    do :: length > committed -> length--; kind[length] = 0 :: break od
}

active proctype adversary() {
    byte m;
end:
    do
    :: d_step { faults > 0 -> faults = 0 }
    :: atomic { faults > 0 -> elect(); faults-- }
    /* A leader that does not reach the center hands over. */
    :: atomic { faults == 0 && REMOVED(leader) -> elect() }
    /* A crash. The next life may take its time. */
    :: atomic { faults > 0 -> faults--;
                if :: m = OWNER; close_clients(); dedup = 0 :: m = KEEPER fi;
                life[m]++; end_lead(m); durable[m] = 0;
                if :: leader == m -> elect() :: else fi;
                m = 0 }
    :: d_step { faults > 0 && online[OWNER] -> faults--; online[OWNER] = false }
    :: d_step { faults > 0 && online[KEEPER] -> faults--; online[KEEPER] = false }
    :: d_step { faults > 0 && !closing -> faults--; online[OWNER] = false; closing = true;
#ifdef M_REMOVAL_SEALS
                seal(created_hi)
#endif
              }
    od
}

active proctype monitor() {
    timeout ->
    MUST(I19_PRODUCE_ENDS, told || !tries);
    MUST(I1_CONFIRMED_IS_REPORTED, !told || winner);
    MUST(I10_THE_WINNER_IS_TOLD, told == winner);
    MUST(I2_PAYLOAD_IS_THERE, winner == ELSEWHERE || winner <= committed);
    MUST(I19_SHARD_IS_SERVED, IS_AVAILABLE && sealed == closing)
}
