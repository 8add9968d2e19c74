// The search box in the header. It suggests the functions whose names contain a bare word.
import { useLayoutEffect, useState } from "preact/hooks";
import { api } from "../api/rest";
import { bareWord, functionsLike, isTaskId, replaceWord, term } from "../filter";
import { usePoll } from "../live/poll";
import { Foreign } from "../parts/text";
import { go, route, toTask, toTasks } from "../route";
import { words } from "../words";

const SUGGESTED_MAX = 8;

/** Undefined until they are known. Searching works without them, so an error counts as none. */
export const useFunctionNames = () =>
  usePoll(
    () =>
      api.types({}).then(
        ({ types }) => types.map(({ type }) => type),
        () => [],
      ),
    { every: Infinity },
  ).data;

function Suggestions({ text, word }: { text: string; word: string }) {
  const { functions, search } = words();
  const names = functionsLike(word, useFunctionNames() ?? []).slice(0, SUGGESTED_MAX);
  if (names.length === 0) return null;
  return (
    <ul class="suggestions" aria-label={search.alike}>
      {names.map((name) => (
        <li key={name}>
          <a href={toTasks(replaceWord(text, term("type", name)))}>
            <Foreign text={name} /> <small>{functions.function}</small>
          </a>
        </li>
      ))}
    </ul>
  );
}

/** The arrow keys lead from the field through the suggestions. */
function moveFocus(event: KeyboardEvent & { currentTarget: HTMLElement }): void {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (!step || event.isComposing) return;
  event.preventDefault();
  const stops = [...event.currentTarget.querySelectorAll<HTMLElement>("input, a")];
  stops[stops.indexOf(event.target as HTMLElement) + step]?.focus();
}

export function SearchBox() {
  const here = route.value;
  const [text, setText] = useState("");
  const [typing, setTyping] = useState(false);
  useLayoutEffect(() => {
    setText(here.query.q ?? "");
    setTyping(false);
  }, [here]);
  const word = typing && bareWord(text);

  function submit(event: Event) {
    event.preventDefault();
    setTyping(false);
    go(isTaskId(text.trim()) ? toTask(text.trim()) : toTasks(text));
  }

  return (
    <search>
      <form onSubmit={submit} onKeyDown={moveFocus}>
        <input
          type="search"
          aria-label={words().frame.search}
          aria-keyshortcuts="/"
          placeholder={`${words().frame.search}: customer=4711 send_invoice state:dead age>1h`}
          spellcheck={false}
          autocapitalize="off"
          autocomplete="off"
          value={text}
          onInput={(event) => {
            setText(event.currentTarget.value);
            setTyping(true);
          }}
        />
        {word && <Suggestions text={text} word={word} />}
      </form>
    </search>
  );
}
