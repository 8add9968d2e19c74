"""The metrics, from the code that exports them, and the alerts, from their rules.

tests/integration/operations/metrics_test.py compares the names, types and labels with those of running daemons.
"""
import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
EXPORT = re.compile(r'list\.(counter|gauge|histogram)\(\s*"(\w+)",\s*((?:"[^"]*"\s*)+),([^;]*);')
# The first pattern that matches "FILE METRIC" chooses the table.
TABLES = {"tls": " baton_(tls|unauthenticated|denied)_", "topic": " baton_(topic|subscription)_", "schedule": " baton_schedule",
          "leader": "^ledger", "center": "^center", "manager": "^manager", "outbox": " baton_outbox_", "daemon": ""}


def labels(arguments: str, code_before: str) -> list[str]:
    """Labels are written in place, or come from a variable that was defined earlier."""
    variables = dict(re.findall(r"MetricList::Labels\S* (\w+)(\{[^;]*);", code_before))
    found = []
    for literal, word in re.findall(r'\{"(\w+)",|(?<![.\w])(\w+)(?=[,})])', re.sub(r'(\{"\w+",)[^}]*', r"\1", arguments)):
        found += [literal] if literal else labels(variables[word], code_before) if word in variables else []
    return found


def alerts() -> str:
    rows = ["| Alert | Severity | After | Meaning |", "|---|---|---|---|"]
    for rule in (ROOT / "deploy/prometheus/alerts.yml").read_text().split("- alert: ")[1:]:
        field = dict(re.findall(r'(for|severity|summary|runbook_url): "?(.*?)["}]?$', rule, re.M))
        summary = re.sub(r"\{\{ \$(?:labels\.)?(\w+).*?\}\}", lambda found: found[1].upper(), field["summary"])
        rows.append(f"| [`{rule.split()[0]}`](../runbooks/{Path(field['runbook_url']).stem}.md) | {field['severity']} "
                    f"| {field.get('for', '0m').replace('m', ' min')} | {summary} |")
    return "\n".join(rows)


def sections() -> dict[str, str]:
    tables = {table: ["| Metric | Type | Labels | Meaning |", "|---|---|---|---|"] for table in TABLES}
    for file in [*sorted(ROOT.glob("programs/node/*.cc")), ROOT / "programs/baton/outbox/metrics_port.cc"]:
        code = file.read_text()
        for found in EXPORT.finditer(code):
            kind, name, literals, arguments = found.groups()
            table = next(table for table, pattern in TABLES.items() if re.search(pattern, f"{file.name} {name}"))
            names = ", ".join(f"`{label}`" for label in labels(arguments, code[:found.start()]))
            meaning = "".join(literals.split('"')[1::2])
            tables[table].append(f"| `{name}` | {kind} | {names} | {meaning} |")
    return {"alerts": alerts()} | {f"metrics-{table}": "\n".join(rows) for table, rows in tables.items()}
