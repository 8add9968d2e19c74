"""Draws the main figures as an SVG of bar charts, in the reader's light or dark colours."""
from collections.abc import Iterator
from html import escape

from bench.lib.report import number_text
from bench.peers.results import Results
from bench.peers.workloads import CHARTED, METRICS, WORKLOADS

MARGIN, PANEL_WIDTH, LABEL_WIDTH, BAR_WIDTH, HEAD, ROW = 20, 460, 190, 190, 48, 21
STYLE = """<style>
text{font:12px system-ui,sans-serif;fill:#1f2328}.head{font-size:14px;font-weight:600}.note{fill:#59636e}
.paper{fill:#fff}.baton{fill:#2f81f7}.peer{fill:#afb8c1}path{stroke:#1f2328}
@media(prefers-color-scheme:dark){text{fill:#e6edf3}.note{fill:#9198a1}.paper{fill:#0d1117}.peer{fill:#59636e}path{stroke:#e6edf3}}
</style>"""


def panel(results: Results, workload: str, metric: str) -> Iterator[str]:
    """The best system comes first. Bars start at 0."""
    more_is_better = metric.endswith("rate")
    runs = {system: values for system in results.systems if (values := results.values(workload, system, metric))}
    notes = {system: "cannot keep up" for system in runs if results.saturated(workload, system)}
    notes |= {system: "not compared: a smaller backlog" for system in runs if results.fell_short(workload, system)}
    medians = {system: results.median(workload, system, metric) for system in runs if system not in notes}
    # One wild run must not flatten the bars, so its line is cut off.
    top = max((min(max(runs[system]), 1.3 * max(medians.values())) for system in medians), default=0) or 1
    yield f'<text class="head" y="14">{WORKLOADS[workload].title}</text>'
    yield f'<text class="note" y="32">{METRICS[metric]}; {"more" if more_is_better else "less"} is better</text>'
    ranked = sorted(medians, key=medians.__getitem__, reverse=more_is_better)
    for row, system in enumerate([*ranked, *notes]):
        y, title = HEAD + row * ROW + 4, results.systems[system]["title"]
        yield f'<text x="{LABEL_WIDTH - 8}" y="{y + 4}" text-anchor="end">{escape(title)}</text>'
        if system in notes:
            yield f'<text class="note" x="{LABEL_WIDTH}" y="{y + 4}">{notes[system]}</text>'
            continue
        low, middle, high = (round(min(value / top, 1) * BAR_WIDTH) for value in (min(runs[system]), medians[system], max(runs[system])))
        colour = "baton" if title.startswith("Baton") else "peer"
        yield f'<rect class="{colour}" x="{LABEL_WIDTH}" y="{y - 7}" width="{max(middle, 1)}" height="14" rx="2"/>'
        yield f'<path d="M{LABEL_WIDTH + low} {y}h{high - low}"/>'
        yield f'<text x="{LABEL_WIDTH + high + 6}" y="{y + 4}">{number_text(medians[system])}</text>'


def chart(results: Results) -> str:
    panels = [(workload, metric) for workload, metric in CHARTED if results.systems_in(workload)]
    panels = panels or [(workload, "rate") for workload in results.runs]
    parts, y = [], MARGIN
    for pair in (panels[at:at + 2] for at in range(0, len(panels), 2)):
        for column, (workload, metric) in enumerate(pair):
            parts += [f'<g transform="translate({MARGIN + column * PANEL_WIDTH} {y})">', *panel(results, workload, metric), "</g>"]
        y += HEAD + ROW * max(len(results.systems_in(workload)) for workload, _ in pair) + MARGIN
    width, height = 2 * (MARGIN + PANEL_WIDTH), y + MARGIN
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}" role="img">',
        "<title>Baton and its peers</title>", STYLE, '<rect class="paper" width="100%" height="100%" rx="8"/>', *parts,
        f'<text class="note" x="{MARGIN}" y="{y}">Bars are medians; lines show the range of the runs. '
        "The servers and the load share one machine.</text>", "</svg>\n"])
