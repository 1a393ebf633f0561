"""Decide whether a Java program may run in a JVM that earlier servers have used.

A new class loader erases the program's static fields, but not the state of the JDK. So the program must use only parts
of the JDK in which no server can notice another. Any other program gets a new JVM for each server.
"""

import re
from pathlib import Path

LAUNCHER_SOURCE = Path(__file__).with_name("ReusedJvm.java")
LAUNCHER_PACKAGE = "raftlab_launcher"
LAUNCHER_CLASS = f"{LAUNCHER_PACKAGE}.{LAUNCHER_SOURCE.stem}"

# A class file has the names of all classes and methods that it uses as plain text.
JDK_CLASS = re.compile(rb"(?:javax?|jdk|sun)/[\w/]+")
HARMLESS_CLASS = re.compile(
    rb"""java/(
        lang/(Object|Record|Enum|Class|System|Thread|ThreadLocal|Math|String(Builder|Buffer)?|CharSequence|Character)
        | lang/(Boolean|Byte|Short|Integer|Long|Float|Double|Number|Void|Throwable|\w*Exception|\w*Error)
        | lang/(Comparable|Iterable|Runnable|Cloneable|AutoCloseable|Deprecated|FunctionalInterface|SafeVarargs)
        | lang/(invoke|runtime)/\w+  # the compiler uses them for lambdas and records
        | io/(Buffered|Print|String|InputStream|OutputStream)?(Reader|Writer|Stream|InputStream|OutputStream)
        | io/(IOException|UncheckedIOException|Serializable)
        | (math|time|nio/charset|util|util/(function|stream|regex|concurrent|concurrent/atomic|concurrent/locks))/\w+
    )""",
    re.VERBOSE,
)
USES_JVM_STATE = re.compile(
    rb"""[gs]etProperties | setProperty | clearProperty | setDefault | setUncaughtExceptionHandler
    # Identity hash codes are the same in each new JVM. They can decide the order in a hash table with other keys.
    | identityHashCode | (Map|Set|Hashtable)<L(?!java/lang/(String|Integer|Long);) | IdentityHashMap""",
    re.VERBOSE,
)
# A table that no variable holds, as in a stream, escapes that search. Its order must not depend on earlier servers.
CONSTANT_HASH_CODES = ("-XX:+UnlockExperimentalVMOptions", "-XX:hashCode=2")
CLASSIC_MAIN = re.compile(r"\bpublic static void main\(\s*(final )?String\b")


def can_reuse_jvm(source_text: str, classes: Path) -> bool:
    """`classes` is the folder with the compiled program."""
    files = [file for file in classes.rglob("*.class") if file.parent.name != LAUNCHER_PACKAGE]
    code = b"\0".join(file.read_bytes() for file in files)
    is_harmless = all(HARMLESS_CLASS.fullmatch(name) for name in JDK_CLASS.findall(code))
    return is_harmless and not USES_JVM_STATE.search(code) and bool(CLASSIC_MAIN.search(source_text))
