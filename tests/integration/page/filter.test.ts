// The filter language of the task list.
import assert from "node:assert/strict";
import { test } from "node:test";
import { isTaskId, parseFilter, term, withTerm } from "../../../web/src/filter";

test("every term becomes a parameter", () => {
  const text = ' queue:a:b/c State:Dead,held status:failed type:shell reason:"no route"  age>1h age<2d attempts>2 ';
  assert.deepEqual(parseFilter(`${text} order:o fair:f parent:7 weekly 报告`), {
    query: {
      queue: "a:b/c",
      state: "dead,held",
      status: "FAILED",
      type: "shell",
      reason: "no route",
      olderThan: "1h",
      newerThan: "2d",
      minAttempts: "3",
      orderKey: "o",
      fairKey: "f",
      parent: "7",
      name: "weekly 报告",
    },
  });
  assert.deepEqual(parseFilter("  "), { query: {} });
});

test("what makes no sense is named, never passed over", () => {
  for (const wrong of [
    "qeue:a",
    "type:",
    "state:gone",
    "state:dead,",
    "attempts>x",
    "age:1h",
    'name:"open',
    "queue:b",
  ]) {
    assert.equal(parseFilter(`queue:a ${wrong}`).wrong, wrong);
  }
});

test("any value survives being written as a term", () => {
  for (const reason of ["plain", "two words", '"', 'a\\"b c\\', "line\nbreak", "state:dead", "\\"]) {
    assert.deepEqual(parseFilter(term("reason", reason)), { query: { reason } });
  }
});

test("one term is replaced and the others stay", () => {
  assert.equal(withTerm('state:dead name:"a state:b"', "state", "held"), 'name:"a state:b" state:held');
  assert.equal(withTerm("state:dead", "state", ""), "");
});

test("a short number is a name, a long one an id", () => {
  assert.ok(!isTaskId("2024"));
  assert.ok(isTaskId(String(2 ** 44 + 1)));
});
