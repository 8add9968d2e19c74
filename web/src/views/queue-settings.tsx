// The settings of a queue or a topic as a form, in words and units. Only what was edited is sent.

import { useState } from "preact/hooks";
import { changeSettings } from "../actions";
import type { Settings } from "../api/types";
import { may } from "../live/caller";
import { Section } from "../parts/text";
import { words } from "../words";
import type { Words } from "../words/en";
import { timeUnits } from "../words/format";

type Name = keyof Words["settings"]["names"];
type Choice = keyof Words["settings"]["choices"];
type Measure = "count" | "duration" | "size" | "percent" | "factor";

/** With "unlimited", 0 means that there is no limit, and is shown as an empty field. */
type Setting = [name: Name, kind: Measure | "rate" | Choice[], zero?: "unlimited"];

export type Groups = [keyof Words["settings"]["groups"], Setting[]][];

const GROUPS: Groups = [
  [
    "retries",
    [
      ["maxAttempts", "count"],
      ["maxExpiries", "count"],
      ["backoffMin", "duration"],
      ["backoffMax", "duration"],
      ["backoffFactorPercent", "factor"],
      ["backoffJitterPercent", "percent"],
      ["onUncertain", ["retry", "hold"]],
    ],
  ],
  [
    "times",
    [
      ["lease", "duration"],
      ["attemptTimeout", "duration"],
      ["waitTimeout", "duration", "unlimited"],
      ["totalTimeout", "duration", "unlimited"],
      ["timeToLive", "duration", "unlimited"],
      ["cutOff", ["stop", "finish"]],
    ],
  ],
  [
    "limits",
    [
      ["maxTasks", "count", "unlimited"],
      ["maxBytes", "size", "unlimited"],
      ["maxInFlight", "count", "unlimited"],
      ["maxPerFairKey", "count", "unlimited"],
      ["maxRate", "rate", "unlimited"],
      ["maxRatePerFairKey", "rate", "unlimited"],
    ],
  ],
  [
    "kept",
    [
      ["keep", ["none", "results", "all"]],
      ["keepAge", "duration"],
      ["keepCount", "count"],
      ["keepBytes", "size", "unlimited"],
      ["keepPayloadBytes", "size"],
      ["outputBytes", "size"],
      ["logBytes", "size"],
      ["discardDeadAfter", "duration", "unlimited"],
    ],
  ],
  [
    "order",
    [
      ["ordered", ["false", "true"]],
      ["onDead", ["release", "hold"]],
      ["weight", "count"],
      ["ageing", "count", "unlimited"],
    ],
  ],
  [
    "keys",
    [
      ["keyWindow", "duration"],
      ["keyCount", "count"],
      ["keepUnfinishedKeys", ["false", "true"]],
      ["failedKeys", ["keep", "free"]],
    ],
  ],
];

const PERIODS: Record<number, string> = { 1: "s", 60: "min", 3600: "h", 86400: "d" };

/** The number in `maxRate` is rounded, so both the form and its undo work with texts such as "100/min". */
export function withRatesAsText(settings: Settings): Settings {
  const text = (count: unknown, seconds: unknown = 1) =>
    count ? `${count}/${PERIODS[Number(seconds)] ?? `${seconds}s`}` : "0";
  const { maxRate, maxRateCount, maxRatePeriod, maxRatePerFairKey, maxRatePerFairKeyPeriod } = settings;
  return {
    ...settings,
    maxRate: maxRateCount ? text(maxRateCount, maxRatePeriod) : text(maxRate),
    maxRatePerFairKey: text(maxRatePerFairKey, maxRatePerFairKeyPeriod),
  };
}

/** From small to large, each with its worth in the API's unit. */
function unitsOf(measure: Measure): [label: string, worth: number][] {
  const { s, min, h, d } = timeUnits();
  const worths = {
    count: { "": 1 },
    duration: { [s]: 1, [min]: 60, [h]: 3600, [d]: 86_400 },
    size: { B: 1, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30 },
    percent: { "%": 1 },
    factor: { "×": 100 },
  };
  return Object.entries(worths[measure]);
}

// An input of type number would drop what it does not like, and make 25 of "2,5". "1.000" means one to some, and a
// thousand to others. More decimals could round to 0, which is no limit.
const WHOLE = String.raw`\s*\d{1,15}\s*`;
const DECIMAL = String.raw`\s*(?![1-9]\d{0,2}[.,]\d{3}\s*$)(\d*[.,]\d{1,3}|\d+)\s*`;

/** A choice or a rate has no `worth`. */
interface Edit {
  text: string;
  typed?: boolean;
  worth?: number;
}

/** In the largest unit that leaves a whole number. An unset limit on what is kept gets the largest, which drops least. */
function asShown([name, kind, zero]: Setting, value: Settings[string]): Edit {
  if (Array.isArray(kind)) return { text: String(value) };
  if (kind === "rate") return { text: value === "0" ? "" : String(value) };
  const amount = Number(value);
  const units = unitsOf(kind).map(([, worth]) => worth);
  if (name === "keepPayloadBytes" && amount === 0) return { text: "0", worth: 2 ** 10 };
  const limitsKept = name.startsWith("keep") || name === "discardDeadAfter";
  const worth = units.findLast((unit) => (amount > 0 || limitsKept) && amount % unit === 0) ?? units[0] ?? 1;
  return { text: zero && amount === 0 ? "" : String(amount / worth), worth };
}

function asSent([, kind]: Setting, { text, worth }: Edit): string {
  // A bare 2 would leave 100/min as it is, since that is its rounded value.
  if (kind === "rate") return Number(text) > 0 ? `${text.trim()}/s` : text.trim() || "0";
  if (worth === undefined) return text;
  const finest = kind === "duration" ? 1000 : 1;
  return String(Math.round(Number(text.replace(",", ".")) * worth * finest) / finest);
}

function Field({ setting, edit, onEdit }: { setting: Setting; edit: Edit; onEdit: (edit: Edit) => void }) {
  const { settings } = words();
  const [name, kind, zero] = setting;
  const id = `setting-${name}`;
  const label = <label for={id}>{settings.names[name]}</label>;
  if (Array.isArray(kind))
    return (
      <div class="setting">
        {label}
        <select
          id={id}
          class="choice"
          value={edit.text}
          onChange={(event) => onEdit({ text: event.currentTarget.value })}
        >
          {kind.map((choice) => (
            <option key={choice} value={choice}>
              {settings.choices[choice]}
            </option>
          ))}
        </select>
      </div>
    );
  if (kind === "rate")
    return (
      <div class="setting">
        {label}
        <input
          id={id}
          autocapitalize="off"
          spellcheck={false}
          placeholder={settings.unlimited}
          aria-describedby={`${id}-hint`}
          value={edit.text}
          onInput={(event) => onEdit({ text: event.currentTarget.value })}
        />
        <small id={`${id}-hint`}>{settings.rateExample}</small>
      </div>
    );
  const units = unitsOf(kind);
  const isWhole = kind === "count" || kind === "percent" || (kind === "size" && edit.worth === 1);
  return (
    <div class="setting">
      {label}
      <input
        id={id}
        inputMode="decimal"
        pattern={edit.typed ? (isWhole ? WHOLE : DECIMAL) : ".*"}
        title={isWhole ? settings.whole : settings.decimal}
        required={!zero}
        placeholder={zero && settings.unlimited}
        value={edit.text}
        onInput={(event) => onEdit({ ...edit, text: event.currentTarget.value, typed: true })}
      />
      {units.length > 1 ? (
        <select
          aria-label={settings.unitOf(settings.names[name])}
          value={edit.worth}
          onChange={(event) => onEdit({ ...edit, worth: Number(event.currentTarget.value) })}
        >
          {units.map(([unit, worth]) => (
            <option key={unit} value={worth}>
              {unit}
            </option>
          ))}
        </select>
      ) : (
        <span class="muted">{units[0]?.[0]}</span>
      )}
    </div>
  );
}

interface FormProps {
  name: string;
  current: Settings;
  /** The defaults of these two are for a queue. */
  groups?: Groups;
  change?: typeof changeSettings;
}

export function SettingsForm({ name, current, groups = GROUPS, change = changeSettings }: FormProps) {
  const { settings } = words();
  const [edits, setEdits] = useState<Partial<Record<Name, Edit>>>({});
  const changes = groups
    .flatMap(([, group]) => group)
    .flatMap((setting) => {
      const [key] = setting;
      const value = edits[key] && asSent(setting, edits[key]);
      return value === undefined || value === String(current[key]) ? [] : [[key, value] as const];
    });

  async function save(event: Event) {
    event.preventDefault();
    if (await change(name, Object.fromEntries(changes), current)) setEdits({});
  }

  return (
    <Section title={settings.title}>
      <form onSubmit={save}>
        <div class="settings">
          {groups.map(([group, members]) => (
            <fieldset key={group} disabled={!may("operate", name)}>
              <legend>{settings.groups[group]}</legend>
              {members.map((setting) => (
                <Field
                  key={setting[0]}
                  setting={setting}
                  edit={edits[setting[0]] ?? asShown(setting, current[setting[0]] ?? 0)}
                  onEdit={(edit) => setEdits((old) => ({ ...old, [setting[0]]: edit }))}
                />
              ))}
            </fieldset>
          ))}
        </div>
        {may("operate", name) && (
          <div class={changes.length > 0 ? "buttons unsaved" : "buttons"}>
            <button type="button" disabled={changes.length === 0} onClick={() => setEdits({})}>
              {settings.revert}
            </button>
            <button type="submit" class="primary" disabled={changes.length === 0}>
              {settings.save}
            </button>
          </div>
        )}
      </form>
    </Section>
  );
}
