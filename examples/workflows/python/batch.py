"""A workflow spreads 3,000 tasks over all workers, and gets their results in order."""

from baton_client import App, current_job

app = App()


@app.task
def summarize(page: int) -> str:
    return f"summary of page {page}".ljust(400)


@app.workflow
def summarize_book(pages: int) -> str:
    summaries = current_job().gather("pages", [summarize.call(page) for page in range(1, pages + 1)])
    return f"{sum(map(len, summaries))} bytes, ending with the {summaries[-1].strip()}"


if __name__ == "__main__":
    print(summarize_book.send(3000).result())
