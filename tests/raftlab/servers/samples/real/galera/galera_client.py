"""One line of JSON in, one line out. With `ready NODE`, it succeeds if the node is synced with at least two others."""

import json
import sys

import pymysql
from pymysql.constants import CLIENT

NOT_READY, CONFLICT = 1047, 1213
links = {}


def connect(node):
    host, port = node.rsplit(":", 1)
    return pymysql.connect(host=host, port=int(port), user="lab", autocommit=True, client_flag=CLIENT.FOUND_ROWS)


def execute(sql, op, key, value=None, expected=None):
    if op == "get":
        sql.execute("SELECT v FROM lab.kv WHERE k=%s", [key])
        row = sql.fetchone()
        return {"ok": True, "value": row and row[0]}
    if op == "cas":
        if expected is None:
            return {"ok": True, "swapped": sql.execute("INSERT IGNORE lab.kv VALUES (%s,%s)", [key, value]) == 1}
        return {
            "ok": True,
            "swapped": sql.execute("UPDATE lab.kv SET v=%s WHERE k=%s AND v=%s", [value, key, expected]) == 1,
        }
    change = {
        "put": "VALUES(v)",
        "append": "CONCAT(v, VALUES(v))",
        "incr": "CAST(v AS SIGNED) + CAST(VALUES(v) AS SIGNED)",
    }[op]
    sql.execute(f"INSERT lab.kv VALUES (%s,%s) ON DUPLICATE KEY UPDATE v={change}", [key, str(value)])
    return {"ok": True}


def answer(node, **request):
    try:
        if node not in links:
            links[node] = connect(node)
    except pymysql.Error:
        return {"ok": False, "refused": True}
    try:
        return execute(links[node].cursor(), **request)
    except pymysql.Error as error:
        if error.args[0] in (NOT_READY, CONFLICT):
            return {"ok": False}
        links.pop(node)
        return {"error": str(error)}


if sys.argv[1:2] == ["ready"]:
    cursor = connect(sys.argv[2]).cursor()
    cursor.execute("SHOW STATUS LIKE 'wsrep_%'")
    status = dict(cursor.fetchall())
    sys.exit(not (status["wsrep_local_state_comment"] == "Synced" and int(status["wsrep_cluster_size"]) >= 3))
for line in sys.stdin:
    print(json.dumps(answer(**json.loads(line))), flush=True)
