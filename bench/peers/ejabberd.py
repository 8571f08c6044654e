"""Debian's ejabberd with its accounts, rooms, message archive and offline store on PostgreSQL.

It loads only the modules that the load needs. Erlang's distribution is off, so there is no epmd, and the only listener
is the one for clients.
"""

import contextlib
import json
import os
import pathlib
from collections.abc import Iterator

import postgres
from subprocesses import Failure, Figures, output_of, serving
from pyharness.addresses import free_port

SCHEMA = pathlib.Path("/usr/share/ejabberd/sql/pg.sql")

# By default, idle schedulers spin for a while, which would count as the CPU time of messages.
ERLANG_FLAGS = ["+sbwt", "none", "+sbwtdcpu", "none", "+sbwtdio", "none"]

# Like the store of bench_realistic, the archive has a message and a reply in each direct chat. ejabberd keeps a copy of
# each message for both users. xmpp_client.cc knows the names and the password of the accounts.
FILL = """
INSERT INTO users (username, password) SELECT 'u' || n, 'bench' FROM generate_series(0, {users} - 1) AS n;
CREATE TEMPORARY TABLE chats (a integer, b integer);
COPY chats FROM STDIN;
{chats}
\\.
WITH messages AS MATERIALIZED (
  SELECT 'u' || sender AS sender, 'u' || recipient AS recipient, row_number() OVER () AS number,
         left(md5(random()::text) || md5(random()::text) || md5(random()::text) || md5(random()::text), 100) AS body
  FROM chats, LATERAL (VALUES (a, b), (b, a)) AS directions (sender, recipient))
INSERT INTO archive (username, timestamp, peer, bare_peer, xml, txt, kind, nick)
SELECT owner, (extract(epoch FROM now() - interval '1 day') * 1e6)::bigint + number, peer || '@localhost', peer || '@localhost',
       format('<message to="%s@localhost" from="%s@localhost/r" type="chat" id="%s" xmlns="jabber:client"><body>%s</body></message>',
              recipient, sender, number, body),
       body, 'chat', ''
FROM messages, LATERAL (VALUES (sender, recipient), (recipient, sender)) AS copies (owner, peer);
VACUUM ANALYZE;
SELECT max(id) FROM archive;
"""

COUNT_ARCHIVED = """
SELECT count(*) FILTER (WHERE kind = 'chat' AND txt <> ''), count(*) FILTER (WHERE kind = 'groupchat'),
       count(*) FILTER (WHERE xml LIKE '%<displayed %')
FROM archive WHERE id > {filled_id};
"""


def configuration(port: int, database: postgres.Postgres, users: int) -> str:
    """Returns JSON, which is also YAML."""
    return json.dumps({
        "hosts": ["localhost"],
        "loglevel": "warning",
        "listen": [{"ip": "127.0.0.1", "port": port, "module": "ejabberd_c2s", "backlog": 1024}],
        "acme": {"auto": False},
        "s2s_access": "none",
        "sql_type": "pgsql",
        "sql_server": "127.0.0.1",
        "sql_port": database.port,
        "sql_database": postgres.DATABASE,
        "sql_username": postgres.USER,
        "sql_password": database.password,
        "auth_method": "sql",
        "cache_size": 2 * users,  # With the default of 1,000, most messages would query accounts and preferences.
        "shaper_rules": {"max_user_offline_messages": 1_000_000},
        "modules": {
            "mod_mam": {"db_type": "sql", "default": "always"},
            "mod_offline": {"db_type": "sql", "store_empty_body": False},
            "mod_muc": {
                "db_type": "sql",
                "history_size": 0,
                "default_room_options": {"mam": True, "persistent": True, "presence_broadcast": ["moderator"]},
            },
            "mod_stream_mgmt": {},
        },
    }, indent=2)


class Ejabberd:
    """One run on new data. `population` is the output of `bench_peers population`."""

    def __init__(self, population: Figures) -> None:
        self.port = free_port()
        self._population = population
        self._database = postgres.Postgres()
        self._filled_id = 0

    @contextlib.contextmanager
    def serve(self, folder: pathlib.Path) -> Iterator[dict[str, int]]:
        """Yields the process ID of each program."""
        with self._database.serve(folder / "postgres") as database_pid:
            chats = "\n".join(f"{a}\t{b}" for a, b in self._population["direct_chats"])
            self._filled_id = int(self._database.run(SCHEMA.read_text() + FILL.format(users=self._population["users"], chats=chats)))
            output_of(["sync", "--file-system", folder])  # The fill's writeback must not delay the measured commits.
            with self._serve_xmpp(folder / "ejabberd") as pid:
                yield {"ejabberd": pid, "postgresql": database_pid}

    def verify_archive(self, sent: Figures, has_read_markers: bool) -> int:
        """Checks the archive against the generator's report, and returns the number of new rows."""
        found = [int(count) for count in self._database.run(COUNT_ARCHIVED.format(filled_id=self._filled_id)).split("|")]
        expected = [2 * sent["direct_messages_sent"], sent["group_messages_sent"], 2 * sent["read_markers_sent"] * has_read_markers]
        if found != expected:
            raise Failure(f"ejabberd archived {found} rows of direct messages, group messages and read markers, instead of {expected}")
        return sum(found)

    def _serve_xmpp(self, home: pathlib.Path) -> contextlib.AbstractContextManager[int]:
        home.mkdir(mode=0o700)
        (home / "ejabberd.yml").write_text(configuration(self.port, self._database, self._population["users"]))
        [application] = [line for line in output_of(["dpkg-query", "--listfiles", "ejabberd"]).split() if line.endswith("/ejabberd.app")]
        environment = {
            "PATH": os.defpath,
            "HOME": str(home),
            "ERL_LIBS": str(pathlib.Path(application).parents[2]),
            "ERL_CRASH_DUMP_BYTES": "0",
            "EJABBERD_CONFIG_PATH": str(home / "ejabberd.yml"),
            "EJABBERD_LOG_PATH": str(home / "ejabberd.log"),
        }
        command = ["erl", *ERLANG_FLAGS, "-noinput", "-mnesia", "dir", '"mnesia"', "-s", "ejabberd"]
        return serving(command, self.port, home / "erlang.log", env=environment)
