// Decides between two threads whether a claim starts or is given back, so that it never does both.
// Claims are numbered and start in their order. The shared memory holds the number of the next one that may start.
export type Gate = BigInt64Array;

export const newGate = (): Gate => new BigInt64Array(new SharedArrayBuffer(8));
export const tryStart = (gate: Gate, number: bigint) => Atomics.compareExchange(gate, 0, number, number + 1n) === number;
export const nextToStart = (gate: Gate) => Atomics.load(gate, 0);
/** Keeps all claims below `number` from starting, and returns the number of the first one that had not started. */
export const skipTo = (gate: Gate, number: bigint) => Atomics.exchange(gate, 0, number);
