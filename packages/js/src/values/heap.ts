// A priority queue of lists of numbers, which are compared from the left. It is a leftist heap.
type Node<Key> = { key: Key; rank: number; left?: Node<Key>; right?: Node<Key> };

function merge<Key extends number[]>(a?: Node<Key>, b?: Node<Key>): Node<Key> | undefined {
  if (!a || !b) return a ?? b;
  if (a.key.reduce((order, number, index) => order || number - (b.key[index] as number), 0) > 0) return merge(b, a);
  const merged = merge(a.right, b);
  const [left, right] = (a.left?.rank ?? 0) < (merged?.rank ?? 0) ? [merged, a.left] : [a.left, merged];
  return { key: a.key, rank: (right?.rank ?? 0) + 1, left, right };
}

export class Heap<Key extends number[]> {
  #root: Node<Key> | undefined;

  push(...key: Key): void {
    this.#root = merge(this.#root, { key, rank: 1 });
  }

  /** Removes and yields the least key, until none is left. Keys may be pushed meanwhile. */
  *take(): Generator<Key> {
    while (this.#root) {
      const { key, left, right } = this.#root;
      this.#root = merge(left, right);
      yield key;
    }
  }
}
