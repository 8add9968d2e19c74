/* MUST(promise, condition) is a named assertion. The promise variable is never set; it only
   appears in the message of a violation, for example "((token[t]==0)||I4_ONE_CLAIM)". */
#define MUST(promise, condition) assert((condition) || promise)
