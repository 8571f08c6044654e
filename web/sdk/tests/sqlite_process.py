"""sqlite_process.py FILE: runs one SQL statement for each line of JSON, so that a test can kill SQLite in mid-transaction."""

import base64
import json
import sqlite3
import sys

database = sqlite3.connect(sys.argv[1], isolation_level=None)
database.row_factory = sqlite3.Row
for line in sys.stdin:
    sql, parameters = json.loads(line, object_hook=lambda blob: base64.b64decode(blob["base64"]))
    response: dict[str, object]
    try:
        response = {"rows": [dict(row) for row in database.execute(sql, parameters)]}
    except sqlite3.Error as error:
        response = {"error": str(error)}
    print(json.dumps(response, default=lambda blob: {"base64": base64.b64encode(blob).decode()}), flush=True)
