"""The tables of docs/reference/sizes.md, with the numbers of the C++ constants."""
import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SOURCES = ["common/base/*.h", "manager/service/manager_options.h", "gateway/http/api/task_headers.h"]
DEFINITION = re.compile(r"\b(\w+) = (?:std::\w+\{)?([\d']+)\}?(?: << (\d+))?;")
TABLES = {
    "sizes of a task": """
| Payload of a task or an event | {kPayloadBytesDefaultMax} | `--payload-max` of the managers, up to {kPayloadBytesHardMax} |
| Result | {kResultBytesMax} | Fixed |
| Checkpoint | {kResultBytesMax} | Fixed |
| Log that is kept of one attempt | {kLogBytesDefault} | The queue's `log_bytes`, up to {kLogBytesMax} |
| Headers | {kHeadersBytesMax}; {kTextHeadersBytesMax} in the REST API | Fixed |
| Reason for a failure | {kReasonBytesMax} | Fixed |
| Tasks that a task waits for (`after`) | {kAfterMax} | Fixed |
| Unfinished children of a task | {kChildrenMax} | Fixed |
| Signals of a task | {kSignalsPerTaskMax} | Fixed |
| Value of a signal | {kSignalValueBytesMax} | Fixed |
| Labels that a task requires | {kTaskLabelsMax} | Fixed |""",
    "sizes of names": """
| Name of a queue or topic | {kQueueNameBytesMax} | Fixed |
| Name of a manager | {kManagerNameBytesMax} | Fixed |
| Name of a center | {kCenterNameBytesMax} | Fixed |
| Name of a worker | {kConsumerNameBytesMax} | Fixed |
| Name, type, content type or progress text of a task | {kTaskTextBytesMax} | Fixed |
| Name of a signal | {kTaskTextBytesMax} | Fixed |
| Idempotency, ordering or fairness key | {kTaskTextBytesMax} | Fixed |""",
    "sizes for clients": """
| Native connections to one manager | {connections_max} | `--connections-max` |
| Tasks that one worker holds at once | {kSessionWindowMax} | Fixed |
| Queues that one worker waits on | {kSessionLinesMax} | Fixed |
| Tasks in one request of the native protocol | {kBatchItemsMax} | Fixed |""",
    "sizes of a cluster": """
| [Queues](#number-of-queues) | {kQueuesMaxDefault} | `--queues-max` of the centers |
| Finished tasks that one queue keeps | {kKeepCountDefault} | The queue's `keep_count`, up to {kKeepCountMax} |
| Finished tasks of all queues | {kFinishedMaxDefault} | `baton center set --finished-max`, up to {kKeepCountMax} |
| [Idempotency keys](#idempotency-keys) of all queues | {kKeysMax} | Fixed |
| Idempotency keys of one queue | {kKeysPerQueueMax} | The queue's `key_count` can lower it |
| Topics | {kTopicsMax} | Fixed |
| [Catalog](#the-catalog) | {kCatalogBytesMax} | Fixed |
| Centers, including learners | {kCentersMax} | Fixed |""",
}


def with_unit(name: str, number: int) -> str:
    if "Bytes" not in name:
        return f"{number:,}"
    return next(f"{number // size:,} {unit}" for size, unit in ((1 << 20, "MiB"), (1 << 10, "KiB"), (1, "bytes")) if number % size == 0)


def sections() -> dict[str, str]:
    code = "".join(file.read_text() for pattern in SOURCES for file in sorted(ROOT.glob(pattern)))
    values = {name: with_unit(name, int(digits.replace("'", "")) << int(shift or 0)) for name, digits, shift in DEFINITION.findall(code)}
    return {name: "| What | Maximum | How to change it |\n|---|---|---|" + rows.format_map(values) for name, rows in TABLES.items()}
