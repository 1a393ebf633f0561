"""The reference implementation that the student's service is compared against."""

from raftlab.service_lesson import Request


class ReferenceService:
    """Executes each request once. A duplicate gets the original response."""

    def __init__(self) -> None:
        self.history: list[dict[str, str]] = [{}]  # the values after each entry
        self._last: dict[str, tuple[int, str]] = {}  # by client: the number of its last request, and the response

    def apply(self, request: Request) -> str | None:
        """Return the response, or None if the client has already moved on to a later request."""
        values = dict(self.history[-1])
        self.history.append(values)
        number, response = self._last.get(request.client, (0, ""))
        if request.number <= number:
            return response if request.number == number else None
        before = values.get(request.key, "") if request.op == "append" else ""
        response = values[request.key] = before + request.value
        self._last[request.client] = (request.number, response)
        return response

    def values_since(self, index: int, key: str) -> set[str]:
        """The values that the key had after this entry, and since then."""
        return {values.get(key, "") for values in self.history[index:]}
