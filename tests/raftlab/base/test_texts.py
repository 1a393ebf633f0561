"""Each sentence that people read exists in all languages."""

import ast
import functools
import json
import re
from collections.abc import Iterator
from pathlib import Path

import polib
import pytest

import raftlab
from raft_zmq.events import EVENTS
from raft_zmq.sentences import DELETION_WORDS, REASONS
from raft_zmq.text_file import NOT_TEXT
from raftlab.base import rules, texts
from raftlab.base.actions import ACTIONS
from raftlab.base.rules import LINEARIZABILITY
from raftlab.base.texts import LANGUAGES, Text, language_of_terminal, translate
from raftlab.browser.choices import choices
from raftlab.browser.playground.code_line import QUESTIONS as CODE_QUESTIONS
from raftlab.browser.playground.recording import EVENTS as SHOWN
from raftlab.browser.playground.situations import COURSE, SHEET
from raftlab.learning.lessons.checks.every_call import LESSON_OF
from raftlab.learning.lessons.checks.reads import EARLY_READ
from raftlab.learning.lessons.grade import LESSONS, SERVICE_LESSON
from raftlab.simulation.core import invariants
from raftlab.simulation.core.failure import CHANGES, ELECTIONS
from raftlab.verdict.explaining.client_words import CREATION, DONE, FOUND_NOTHING, GAVE
from tests.raftlab.base.templates import templates_in

ROOT = Path(raftlab.__file__).parent
PAGE_TEXT = re.compile(r'^  \w+:\s*\n?\s*("(?:[^"\\]|\\.)*"),$', re.MULTILINE)
SPEAKING = (
    *(
        "learning/lessons/advice",
        "learning/lessons/cluster",
        "learning/lessons/solo",
        "learning/lessons/random_faults",
        "learning/lessons/random_log",
        "learning/runtime/translate",
    ),
    *("learning/runtime/guest", "learning/lessons/service_cluster", "simulation/core/invariants"),
)
SAYS = {"expect": 1, "expect_progress": 1, "RuleBrokenError": 0}  # the place of the sentence among the arguments
TRANSLATIONS = {name: texts.translations(name) for name in LANGUAGES if name != "en"}


def of_python() -> Iterator[str]:
    for file in ROOT.rglob("*.py"):
        source = file.read_text(encoding="utf-8")
        if re.search(r'Text\(|\bt"', source):
            yield from templates_in(source)


def of_page() -> Iterator[str]:
    source = (ROOT / "browser/page/english.js").read_text(encoding="utf-8")
    yield from map(json.loads, PAGE_TEXT.findall(source))


def of_data() -> Iterator[str]:
    """Texts that data have, and that the page or a command shows."""
    found = choices()
    yield from (text for each in found.experiments for text in (each.title, each.experiment.lesson))
    yield from (text for each in found.bugs for text in (each.title, each.description))
    yield from (lesson.title for lesson in (*LESSONS, SERVICE_LESSON))
    yield from (
        text for situation in (*COURSE, *SHEET) for text in (situation.know, situation.ask, situation.why) if text
    )
    yield from (EVENTS[name].words for name in {*ELECTIONS, *CHANGES, *SHOWN} if name in EVENTS)
    yield from (name.replace("_", " ") for name in ACTIONS)
    yield from (reason.replace("_", " ") for reason in (*REASONS, "removed", "transferred"))
    yield from (text for texts in (*DONE.values(), FOUND_NOTHING.values(), GAVE.values()) for text in texts)
    yield from DELETION_WORDS.values()
    yield from CREATION
    yield NOT_TEXT
    yield from (text for texts in CODE_QUESTIONS.values() for text in texts)


def of_lessons() -> Iterator[str]:
    """Each text in the files that tell a student what happened. Their docstrings are rules and hints."""
    for file in (*(ROOT / "learning/lessons/scenarios").glob("*.py"), *(ROOT / f"{name}.py" for name in SPEAKING)):
        nodes = list(ast.walk(ast.parse(file.read_text(encoding="utf-8"))))
        others = {id(node.value) for node in nodes if isinstance(node, ast.Expr)}  # docstrings
        with_parts = (node for node in nodes if isinstance(node, ast.JoinedStr | ast.TemplateStr))
        others |= {id(piece) for node in with_parts for piece in node.values}
        found = (node.value for node in nodes if isinstance(node, ast.Constant) and id(node) not in others)
        yield from (text for text in found if isinstance(text, str) and re.match(r"[\w§{].* ", text))
    for scenario in (scenario for lesson in (*LESSONS, SERVICE_LESSON) for scenario in lesson.scenarios()):
        yield from (scenario.rule, scenario.hint)
    yield from (text for rule in (*LESSON_OF, EARLY_READ) for text in (rule.section, rule.claim, rule.hint))
    for rule in (*invariants.RULES.values(), LINEARIZABILITY, rules.MAJORITY_COMMITS):
        yield from (rule.title, rule.section, rule.claim, rule.hint)


def of_checks() -> Iterator[str]:
    """Each sentence for `expect` and its error, also from a variable, in all files about a student's class."""
    for file in (ROOT / "learning").rglob("*.py"):
        nodes = list(ast.walk(ast.parse(file.read_text(encoding="utf-8"))))
        calls = [(node, ast.unparse(node.func)) for node in nodes if isinstance(node, ast.Call)]
        said = [call.args[SAYS[name]] for call, name in calls if name in SAYS]
        names = {text.id for text in said if isinstance(text, ast.Name)}
        for node in nodes:
            match node:
                case ast.Assign([ast.Name(name)], value) if name in names:
                    said.append(value)
                case ast.Assign([ast.Tuple(targets)], ast.Tuple(values)):
                    said += [value for name, value in zip(targets, values, strict=True) if ast.unparse(name) in names]
        yield from (text.value for text in said if isinstance(text, ast.Constant) and isinstance(text.value, str))


def has_words(text: str) -> bool:
    return bool(re.search("[A-Za-z]{2}", re.sub(r"{\w+}", "", text)))


@functools.cache
def english() -> set[str]:
    return set(filter(has_words, (*of_python(), *of_page(), *of_data(), *of_lessons(), *of_checks())))


def parts(text: str) -> set[str]:
    return set(re.findall(r"{\w+}", text))


@pytest.mark.parametrize("language", TRANSLATIONS)
def test_each_text_has_a_translation_with_the_same_parts(language):
    translations = TRANSLATIONS[language]
    missing = english() - translations.keys()
    entries = "\n".join(str(polib.POEntry(msgid=text)) for text in sorted(missing))
    assert not missing, f"add to raftlab/base/texts/{language}.po:\n{entries}"
    assert not translations.keys() - english(), "no code uses these texts: remove them"
    assert [text for text, other in translations.items() if parts(text) != parts(other)] == []


@pytest.mark.parametrize("language", TRANSLATIONS)
def test_no_text_is_translated_twice(language):
    entries = polib.pofile(str(texts.FOLDER / f"{language}.po"))
    assert len(entries) == len(TRANSLATIONS[language])


def test_t_string_numbers_each_expression_once_and_formats_its_parts():
    leader, time_s, value = "n1", 0.5, "{0}"
    text = Text(t"{leader} read {value!r} at {time_s:.2f} s, and {leader} waited {2 * time_s} s.")
    assert text == "n1 read '{0}' at 0.50 s, and n1 waited 1 s."
    assert text.template == "{0} read {1} at {2} s, and {0} waited {3} s."


def test_parts_are_translated():
    text = Text("A Raft rule was violated: {what}", what=Text("{server}:", server="n1"))
    assert text == "A Raft rule was violated: n1:"
    assert translate(text, "en") == text
    assert translate(text, "es") == "Se ha roto una regla de Raft: n1:"
    assert translate("Again", "es") == "Otra vez"
    assert translate("None", "es") == "None"  # a value in Python, and not the word "none"
    assert translate("no such text {x}", "es") == "no such text {x}"


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ({}, "en"),
        ({"LANG": "es_MX.UTF-8"}, "es"),
        ({"LANG": "fr_FR.UTF-8"}, "en"),
        ({"LANG": "es_ES.UTF-8", "LC_ALL": "C.UTF-8"}, "en"),
        ({"LANG": "fr_FR.UTF-8", "LANGUAGE": "fr:es:en"}, "es"),
        ({"LANG": "es_ES.UTF-8", "LANGUAGE": "en"}, "en"),
        ({"LANGUAGE": "es"}, "en"),
    ],
)
def test_terminal_decides_the_language(variables, expected, monkeypatch):
    for name in ("LANGUAGE", "LC_ALL", "LC_MESSAGES", "LANG"):
        monkeypatch.delenv(name, raising=False)
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    assert language_of_terminal() == expected
