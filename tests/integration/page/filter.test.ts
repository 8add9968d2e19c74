// The filter language of the task list.
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  bareWord,
  functionMeant,
  isTaskId,
  parseFilter,
  replaceWord,
  term,
  withState,
} from "../../../web/src/filter.ts";

test("every term becomes a parameter", () => {
  const text =
    ' queue:a:b/c State:Dead,held worker:w priority:10 type:shell reason:"no route"  age>1h age<2d attempts>2 ';
  assert.deepEqual(parseFilter(`${text} order:o fair:f parent:7 weekly 报告`), {
    query: {
      queue: "a:b/c",
      state: "dead,held",
      worker: "w",
      priority: "10",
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
    "status:gone",
    "state:running,dead",
    "priority:0",
    "attempts>x",
    "age:1h",
    'name:"open',
    "queue:b",
  ]) {
    assert.equal(parseFilter(`queue:a ${wrong}`).wrong, wrong);
  }
});

test("states and statuses are understood under either key and alone, but only one of them", () => {
  for (const [text, query] of Object.entries({
    "status:failed": { status: "FAILED" },
    "state:Running,completed": { status: "RUNNING,COMPLETED" },
    ASSIGNED: { status: "ASSIGNED" },
    "status:dead": { state: "dead" },
    "state:pending": { state: "pending" },
    pending: { status: "PENDING" },
    "state:retrying": { retrying: "true" },
    '"running" name:failed': { name: "running failed" },
  }))
    assert.deepEqual(parseFilter(text), { query }, text);
  assert.equal(parseFilter("state:dead running").wrong, "running");
});

test("any value survives being written as a term", () => {
  for (const reason of ["plain", "two words", '"', 'a\\"b c\\', "line\nbreak", "state:dead", "\\"]) {
    assert.deepEqual(parseFilter(term("reason", reason)), { query: { reason } });
  }
});

test("the state is replaced and the others stay", () => {
  assert.equal(withState('state:dead name:"a state:b"', "held"), 'name:"a state:b" state:held');
  assert.equal(withState("state:dead", ""), "");
  assert.equal(withState("running report", "done"), "report state:done");
});

test("a short number is a name, a long one an id", () => {
  assert.ok(!isTaskId("2024"));
  assert.ok(isTaskId(String(2 ** 44 + 1)));
});

test("fields become one condition each, beside the other terms", () => {
  assert.deepEqual(parseFilter('Customer=4711 order.city="New York" url=http://a?b=c name:a=b "c=d" dead').query, {
    where: '{"Customer":"4711","order.city":"New York","url":"http://a?b=c"}',
    name: "a=b c=d",
    state: "dead",
  });
  for (const wrong of ["b=", 'b="open', "a=2"]) assert.equal(parseFilter(`a=1 ${wrong}`).wrong, wrong);
});

test("only a single bare word that is no state can mean a function", () => {
  assert.equal(bareWord("dead send queue:a b=1"), "send");
  for (const text of ["running", '"send"', "name:send", "send mail", "send type:a"])
    assert.equal(bareWord(text), undefined);
  assert.equal(replaceWord("dead send b=1", "type:send_mail"), "dead type:send_mail b=1");
});

test("a word means the function that it is, or the only one that it begins", () => {
  const names = ["send_mail", "send", "Ship", "ship", "resend"];
  const meant = ["send", "SEND_", "sen", "sh", "mail"].map((word) => functionMeant(word, names));
  assert.deepEqual(meant, ["send", "send_mail", undefined, "ship", undefined]);
});
