// The page header: search, docs, language, theme, help and navigation.

import { useState } from "preact/hooks";
import { mayOpen, maySome } from "../live/caller";
import { center, isTuckedAway } from "../live/cluster";
import { streaming } from "../live/stream";
import { Mark } from "../parts/state";
import { route, toView } from "../route";
import { SearchBox } from "../search/box";
import { chosenLanguage, chosenTheme, LANGUAGES, language, theme } from "../settings";
import { DICTIONARIES, words } from "../words";
import { Help } from "./dialogs";
import { shownFor, VIEWS } from "./keys";
import { WhoIsIn } from "./log-in";

function Tools() {
  const { frame, help } = words();
  const [helping, setHelping] = useState(false);
  const dark = theme.value === "dark";
  return (
    <div class="tools">
      <WhoIsIn />
      <a href="docs/index.html" target="_blank" rel="noopener">
        {frame.docs}
      </a>
      <select
        aria-label={frame.language}
        value={language.value}
        onChange={(event) => {
          chosenLanguage.value = LANGUAGES[event.currentTarget.selectedIndex];
        }}
      >
        {LANGUAGES.map((code) => (
          <option key={code} value={code} lang={code}>
            {DICTIONARIES[code].name}
          </option>
        ))}
      </select>
      <button
        type="button"
        aria-label={frame.dark}
        title={frame.dark}
        aria-pressed={dark}
        onClick={() => {
          chosenTheme.value = dark ? "light" : "dark";
        }}
      >
        <svg class="mark" viewBox="0 0 12 12" aria-hidden="true">
          <path d="M5 1.2A5 5 0 1 0 10.8 7 4.2 4.2 0 0 1 5 1.2z" />
        </svg>
      </button>
      <button
        type="button"
        aria-label={help.title}
        title={help.title}
        aria-keyshortcuts="?"
        onClick={() => setHelping(true)}
      >
        ?
      </button>
      {helping && <Help onClose={() => setHelping(false)} />}
    </div>
  );
}

function Brand() {
  const { frame } = words();
  const live = streaming.value && !center.value.error;
  return (
    <div class="brand">
      <a href={toView("overview")}>Baton</a>
      {maySome("look") && (
        <span>
          <Mark state={live ? "done" : "cancelled"} /> {live ? frame.live : frame.connecting}
        </span>
      )}
    </div>
  );
}

/** On a narrow screen the navigation scrolls. */
function bringIntoView(link: HTMLElement | null): void {
  link?.parentElement?.scrollTo({ left: link.offsetLeft + (link.offsetWidth - innerWidth) / 2 });
}

export function Header() {
  const { frame, views } = words();
  const shown = shownFor(route.value.view);
  return (
    <>
      <div class="top">
        <Brand />
        {maySome("look") ? <SearchBox /> : <span />}
        <Tools />
      </div>
      <nav aria-label={frame.views}>
        {VIEWS.filter(([view]) => mayOpen(view) && (view === shown || !isTuckedAway(view))).map(([view]) => (
          <a
            key={view}
            ref={view === shown ? bringIntoView : undefined}
            href={toView(view)}
            aria-current={view === shown ? "page" : undefined}
          >
            {views[view]}
          </a>
        ))}
      </nav>
    </>
  );
}
