"""Bring timestamps into the form that nodes log, as they are read. In that form, they can be compared as text."""

import datetime
import re

_LOGGED = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z")
_JSON_STRING = re.compile(r'(?<=")\d{4}-\d\d-\d\dT\d\d:\d\d[\d:.+Z-]*(?=")')


def in_utc(ts: str) -> str:
    """The same moment, such as "2031-05-04T12:03:41.207000Z". A time without a zone is in UTC; other text is kept."""
    if _LOGGED.fullmatch(ts):
        return ts
    try:
        moment = datetime.datetime.fromisoformat(ts)
        moment = moment.replace(tzinfo=None) - (moment.utcoffset() or datetime.timedelta())
    except ValueError, OverflowError:
        return ts
    return f"{moment.isoformat(timespec='microseconds')}Z"


def with_times_in_utc(json: str) -> str:
    """Convert each string that is a timestamp. Only for documents without users' values, which may look the same."""
    return _JSON_STRING.sub(lambda found: in_utc(found[0]), json)
