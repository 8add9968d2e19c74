// How far a search by fields has come, with the button that stops it or lets it go on.
import { isTooOld } from "../api/rest";
import { Mark } from "../parts/state";
import { TooOld, Trouble } from "../parts/text";
import { words } from "../words";
import { moment } from "../words/format";
import type { useFieldSearch } from "./field-search";

export function SearchProgress({ of }: { of: ReturnType<typeof useFieldSearch> }) {
  const { search } = words();
  const { standing, hits, progress, error } = of;
  if (isTooOld(error)) return <TooOld />;
  const [label, act] =
    standing === "searching"
      ? [search.stop, of.stop]
      : standing === "stopped"
        ? [search.goOn, of.goOn]
        : [search.again, of.again];
  return (
    <section class="searching" aria-label={search.title}>
      <div>
        <progress
          max={100}
          value={standing === "finished" ? 100 : (progress?.percent ?? 0)}
          aria-label={search.title}
        />
        <p>
          <strong aria-live="polite">{search[standing]}</strong>{" "}
          {progress && search.progress(hits.length, progress.searched)}{" "}
          {progress?.backTo && search.backTo(moment(progress.backTo))}
        </p>
        <button type="button" onClick={act}>
          {label}
        </button>
      </div>
      {progress?.partial && (
        <p data-state="held" role="alert">
          <Mark state="held" /> {search.partial(progress.unreachableShards.join(", "))}
        </p>
      )}
      <Trouble error={error} />
    </section>
  );
}
